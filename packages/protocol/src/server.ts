/** Joins a member to its disk, its links, and the connections that it accepts. */

import type { Socket } from 'node:net';
import type { ProtocolMessage } from '../../../sim/src/index.ts';
import { CLIENT_IDS, frozen, lossLimitOf, roleOf, tooLarge } from '../../../sim/src/index.ts';
import { decode, encode } from '../../codec/src/index.ts';
import { connectionLimit, type Listener, listen, turnAway } from '../../node/src/index.ts';
import { LogThrottle } from '../../server/src/index.ts';
import { encodeRefusal, type PeerRefusal } from '../../wire/src/index.ts';
import { Connection, type Endpoint, endpointOf, type Hello } from './connection.ts';
import { type Disk, writeFailure } from './disk.ts';
import { Ids } from './ids.ts';
import type { ProtocolNode } from './index.ts';
import { Link } from './link.ts';
import { Member } from './member.ts';
import type { Settings } from './options.ts';
import { encodePacket, type Packet } from './packets.ts';
import { OpenRequests } from './requests.ts';

const MAX_CONNECTIONS = 4096;

export class Server implements ProtocolNode {
  readonly #settings: Settings;
  readonly #disk: Disk;
  readonly #member: Member;
  readonly #endpoint: Endpoint;
  readonly #ids: Ids;
  readonly #requests = new OpenRequests();
  readonly #links = new Map<string, Link>();
  readonly #accepted = new Set<Connection>();
  readonly #throttle = new LogThrottle();
  #introduced: Promise<unknown> = Promise.resolve();
  #listener: Listener | null = null;
  readonly #stopped = Promise.withResolvers<Error | null>();
  readonly stopped = this.#stopped.promise;
  isStopping = false;

  constructor(settings: Settings, disk: Disk) {
    const { roster, name, security } = settings;
    const { identity, ids, at } = disk.metadata;
    this.#settings = settings;
    this.#disk = disk;
    this.#endpoint = endpointOf(security, identity, (hello) => this.#admit(hello));
    this.#ids = new Ids(roster.members.indexOf(name), ids, (ids) => disk.write({ ids }));
    this.#member = new Member(
      settings,
      {
        send: (to, message) =>
          this.#links.get(to)!.send(encodePacket({ type: 'message', message: encode(message) })),
        onOversizeMessage: (to, type, bytes) =>
          this.#warn('message', `dropped a message to ${to}: ${tooLarge(type, bytes)}`),
        onOversizeOutput: (request, bytes) =>
          this.#requests.fail(request, tooLarge('the output', bytes)),
        onLostToSelf: (type) =>
          this.#warn(
            'message',
            `dropped ${type}, which this member sent to itself: add sendsToSelf: true to the protocol`,
          ),
        persist: (records, at, onDurable) =>
          void disk.write({ at }, records).then(onDurable, this.#onWriteFailed),
        reply: (reply) => this.#requests.reply(reply),
        fail: (error, request) => {
          // A client that retried this request would stop one member after another.
          if (request !== undefined) this.#requests.fail(request, error.message);
          this.#end(error);
        },
      },
      at,
    );
  }

  /** Rejects with the error of the operating system if it cannot listen. */
  async start(records: ReadonlyMap<string, unknown>): Promise<void> {
    const { addresses, log } = this.#settings;
    const material = this.#endpoint.tls;
    const refuse = (socket: Socket, sentence: string): void => {
      this.#warn('connection', `refused ${socket.remoteAddress}: ${sentence}`);
      turnAway(socket, encodeRefusal({ code: 'UNAUTHENTICATED', sentence }));
    };
    const tls = material && {
      material,
      onPlain: (socket: Socket) =>
        refuse(socket, 'only one end uses TLS: give all members and clients certificates'),
      onUntrusted: (socket: Socket, reason: string) =>
        refuse(
          socket,
          `the certificate is not trusted (${reason}): give all members and clients certificates of the same CA`,
        ),
    };
    this.#listener = await listen(this.#settings.listen, tls, MAX_CONNECTIONS, (socket) =>
      this.#accept(socket),
    );
    for (const [name, address] of addresses) {
      if (name !== this.#settings.name)
        this.#links.set(name, new Link(this.#endpoint, { name, address }, log));
    }
    // A member that has lost its disk must hear of that before it answers from an empty state.
    this.#introduced = Promise.all(Array.from(this.#links.values(), ({ tried }) => tried));
    this.#member.start(records);
  }

  state(): unknown {
    return this.#member.state();
  }

  async stop(): Promise<void> {
    this.#end(null);
    await this.stopped;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  #end(cause: Error | null): void {
    if (this.isStopping) return;
    this.isStopping = true;
    this.#member.stop();
    this.#listener?.close();
    for (const one of [...this.#links.values(), ...this.#accepted]) one.close();
    this.#disk.close().then(
      () => this.#stopped.resolve(cause),
      (error: Error) => this.#stopped.resolve(cause ?? error),
    );
    if (cause !== null) this.#settings.log('error', `stopped: ${cause.message}`);
  }

  readonly #onWriteFailed = (cause: Error): void =>
    this.#end(new Error(writeFailure(this.#settings.data, cause), { cause }));

  #warn(kind: 'connection' | 'message', message: string): void {
    if (this.#throttle.admit(kind, performance.now(), 3) !== null)
      this.#settings.log('warn', message);
  }

  #admit({ from, cluster, incarnation }: Hello): PeerRefusal | null {
    if (from === '') return null;
    const { identity, peers } = this.#disk.metadata;
    if (cluster !== identity.cluster || !this.#links.has(from)) {
      const sentence = `${from} of ${cluster} is no peer of ${identity.from} of ${identity.cluster}: give all members the same protocol and list of members, and give each member its own name`;
      return { code: 'WRONG_CLUSTER', sentence };
    }
    if (peers[from] === incarnation) return null;
    const { protocol, roster } = this.#settings;
    if (Object.hasOwn(peers, from) && !lossLimitOf(protocol, roleOf(roster, from))) {
      const sentence = `${identity.from} knows ${from} with another data directory: start ${from} on its old directory, or set mayLose if the protocol survives a lost disk`;
      return { code: 'MEMBER_WIPED', sentence };
    }
    // Writes keep their order, so this one is durable before any that its messages cause.
    this.#disk.write({ peers: { ...peers, [from]: incarnation } }).catch(this.#onWriteFailed);
    return null;
  }

  #accept(socket: Socket): void {
    // A TLS handshake may end after the listener has closed.
    if (this.isStopping) socket.destroy();
    if (this.isStopping || !connectionLimit().admit(socket)) return;
    const host = socket.remoteAddress;
    const connection: Connection = new Connection(this.#endpoint, socket, {
      onPacket: (packet, from) => {
        if (packet.type === 'message' && from !== '') this.#receive(from, packet.message);
        else if (packet.type === 'request') this.#request(connection, packet);
        else if (packet.type === 'reserve') this.#reserve(connection, packet);
        else
          connection.refuseFrame(
            `a member received an unexpected ${packet.type} packet on this connection`,
          );
      },
      onClosed: ({ reason, isRefusal }) => {
        this.#accepted.delete(connection);
        this.#requests.forget(connection);
        if (isRefusal) this.#warn('connection', `refused ${host}: ${reason}`);
      },
    });
    this.#accepted.add(connection);
  }

  #receive(from: string, bytes: Uint8Array): void {
    const decoded = decode(bytes);
    const message = decoded.ok ? (frozen(decoded.value) as ProtocolMessage | null) : null;
    if (message !== null && this.#settings.protocol.messages.includes(message.type))
      this.#member.step({ type: 'Receive', from, message });
    else
      this.#warn(
        'message',
        `dropped a message of an unknown type from ${from}: does it run other code?`,
      );
  }

  #request(connection: Connection, { tag, operation, client, f, input }: Packet<'request'>): void {
    const decoded = decode(input);
    if (!decoded.ok) {
      connection.refuseFrame(decoded.reason);
      return;
    }
    Promise.all([this.#ids.take(1), this.#introduced]).then(([id]) => {
      this.#requests.open(id, connection, tag);
      const request = { id, operation, client, f, input: frozen(decoded.value) };
      const refused = [...this.#links.values()].find((link) => link.objection)?.objection;
      if (refused === undefined) this.#member.step({ type: 'Request', request });
      else this.#requests.reply({ request: id, refused });
    }, this.#onWriteFailed);
  }

  #reserve(connection: Connection, { tag, after }: Packet<'reserve'>): void {
    if (!this.#ids.isPlausible(after)) {
      const reason =
        "the client's request ids, which derive from a member's clock, are over a year ahead of this member's clock: check the dates of all members";
      connection.send(encodePacket({ type: 'refused', tag, reason, ask: '' }));
      return;
    }
    this.#ids
      .take(CLIENT_IDS, after)
      .then(
        (first) => connection.send(encodePacket({ type: 'reserved', tag, first })),
        this.#onWriteFailed,
      );
  }
}
