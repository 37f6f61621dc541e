/**
 * A WebSocket at /uring. A command is an object with one field, its name. `Select` sets the
 * protocol to which names belong, and `As` sets it for one command. Answers contain the code, the
 * `rid` and the data. Commands are executed one after another. Invalid ones are answered, and the
 * socket stays open. Clients that do not read are disconnected. `rid` only labels an answer: two
 * commands with the same one are both executed.
 */
import type { Socket } from 'node:net';
import type { RawData, WebSocket } from 'ws';
import { MIN_BANDWIDTH } from '../../../core/src/index.ts';
import type { KvValue } from '../../../kv/src/index.ts';
import { waitForDrain } from '../backpressure.ts';
import { parseJson } from '../json-value.ts';
import { ownEntry } from '../own-entry.ts';
import { type Access, mayDo, type ProtocolContext } from '../protocol.ts';
import { CHANNELS, type Channel, subscribe } from './channels.ts';
import type { UringCommands } from './commands.ts';
import { badRequest, type Outcome, outcome } from './outcome.ts';
import { uringStatus } from './status.ts';

type Fields = { readonly [name: string]: KvValue };

const PROTOCOLS = ['KV', 'MRing', 'URing', 'Version', 'Status'] as const;
type UringProtocol = (typeof PROTOCOLS)[number];

/** With this many commands waiting, the socket is not read. */
const MAX_WAITING = 64;

export interface UringSocketOptions {
  readonly context: ProtocolContext;
  readonly commands: UringCommands;
  readonly token: string;
}

export class UringSocket {
  readonly #socket: WebSocket;
  /** The TCP connection under the WebSocket. */
  readonly #tcp: Socket;
  readonly #context: ProtocolContext;
  readonly #commands: UringCommands;
  readonly #token: string;
  readonly #address: string;
  readonly #subscriptions = new Map<Channel, () => void>();
  #selected: UringProtocol | null = null;
  #waiting: string[] = [];
  #isBusy = false;
  #isDraining = false;
  /**
   * The unanswered ping: when it was sent, how many bytes may be queued ahead of it, and how many
   * bytes had been read from the client at that time.
   */
  #ping: { readonly at: number; readonly ahead: number; readonly read: number } | null = null;
  #writtenAtPing = 0;

  constructor(socket: WebSocket, tcp: Socket, { context, commands, token }: UringSocketOptions) {
    this.#socket = socket;
    this.#tcp = tcp;
    this.#context = context;
    this.#commands = commands;
    this.#token = token;
    this.#address = tcp.remoteAddress ?? '';

    socket.on('message', (data: RawData, isBinary: boolean) => this.#onMessage(data, isBinary));
    socket.on('pong', () => {
      this.#ping = null;
    });
    // A message was too large or invalid; `ws` has already sent a close code.
    socket.on('error', () => {});
    socket.on('close', () => this.#onClosed());
  }

  /**
   * Called at intervals. Disconnects a client that has not answered the last ping, unless data
   * queued ahead of the ping or the pong explains the delay.
   */
  probe(): void {
    const { bytesRead, bytesWritten } = this.#tcp;
    const now = performance.now();
    const ping = this.#ping;
    if (ping === null) {
      const { maxPushedBytes } = this.#context.limits;
      const ahead = Math.min(bytesWritten - this.#writtenAtPing, 2 * maxPushedBytes);
      this.#ping = { at: now, ahead, read: bytesRead };
      this.#writtenAtPing = bytesWritten;
      this.#socket.ping();
      return;
    }
    // The socket is paused while too many commands wait, so the pong could not have been read.
    if (this.#socket.isPaused) return;
    const explained = (ping.ahead + bytesRead - ping.read) / MIN_BANDWIDTH;
    if (now - ping.at > 2 * explained) this.#socket.terminate();
  }

  drain(): void {
    this.#isDraining = true;
    if (!this.#isBusy) this.#socket.close(1001, 'this member is stopping: use another one');
  }

  terminate(): void {
    this.#socket.terminate();
  }

  #onClosed(): void {
    for (const end of this.#subscriptions.values()) end();
    this.#subscriptions.clear();
    this.#waiting = [];
  }

  #onMessage(data: RawData, isBinary: boolean): void {
    if (this.#isDraining) return;
    this.#waiting.push(isBinary ? '' : data.toString());
    if (this.#waiting.length >= MAX_WAITING) this.#socket.pause();
    if (!this.#isBusy) void this.#work();
  }

  async #work(): Promise<void> {
    this.#isBusy = true;
    for (let text = this.#waiting.shift(); text !== undefined; text = this.#waiting.shift()) {
      try {
        await this.#execute(text);
      } catch (thrown) {
        this.#send(null, badRequest(String(thrown), 'INTERNAL', 500));
      }
      await waitForDrain(this.#tcp, this.#context.limits);
      if (this.#waiting.length < MAX_WAITING / 2) this.#resume();
    }
    this.#isBusy = false;
    if (this.#isDraining) this.#socket.close(1001, 'this member is stopping: use another one');
  }

  /** Resumes reading after a pause because of waiting commands or unread answers. */
  #resume(): void {
    if (this.#socket.readyState !== this.#socket.OPEN) return;
    if (this.#socket.isPaused) this.#socket.resume();
    else if (this.#tcp.isPaused()) this.#tcp.resume();
  }

  async #execute(text: string): Promise<void> {
    if (!this.#context.gate.admit(this.#address)) {
      this.#send(null, badRequest('Too many commands per second: send fewer.', 'OVERLOADED', 429));
      return;
    }

    const parsed = parseJson(text);
    if (!parsed.ok) {
      this.#send(ridOf(parsed.readable), badRequest(parsed.message, parsed.code));
      return;
    }
    const named = nameAndFields(parsed.value);
    if (named === null) {
      this.#send(
        null,
        badRequest('A command must be an object with one field, its name: {"Get":{...}}.'),
      );
      return;
    }

    const [name, fields] = named;
    const rid = fields.rid ?? null;
    if (name === 'Select') this.#select(rid, fields.protocol);
    else if (name === 'As') await this.#as(rid, fields);
    else if (name === 'Subscribe' || name === 'Unsubscribe') this.#subscribe(name, rid, fields);
    else if (this.#selected === null) {
      this.#send(rid, badRequest('Select a protocol first: {"Select":{"rid":1,"protocol":"KV"}}.'));
    } else this.#send(rid, await this.#answer(this.#selected, name, fields));
  }

  #select(rid: KvValue, protocol: KvValue | undefined): void {
    const known = PROTOCOLS.find((one) => one === protocol);
    if (known === undefined) {
      this.#send(rid, badRequest(`"protocol" must be one of ${PROTOCOLS.join(', ')}.`));
      return;
    }
    this.#selected = known;
    this.#push({ Selected: { rid, protocol: known } });
  }

  async #as(rid: KvValue, { protocol, cmd }: Fields): Promise<void> {
    const known = PROTOCOLS.find((one) => one === protocol);
    const named = nameAndFields(cmd);
    if (known === undefined || named === null) {
      const message = `As needs a "protocol" (${PROTOCOLS.join(', ')}) and a "cmd" such as {"Get":{...}}.`;
      this.#send(rid, badRequest(message));
      return;
    }
    const [name, fields] = named;
    this.#send(fields.rid ?? rid, await this.#answer(known, name, fields));
  }

  #subscribe(name: 'Subscribe' | 'Unsubscribe', rid: KvValue, fields: Fields): void {
    const channel = CHANNELS.find((one) => one === fields.channel);
    if (channel === undefined) {
      this.#send(rid, badRequest(`"channel" must be one of ${CHANNELS.join(', ')}.`));
      return;
    }
    if (!this.#mayDo('read')) {
      this.#send(rid, UNAUTHORIZED);
      return;
    }

    this.#subscriptions.get(channel)?.();
    this.#subscriptions.delete(channel);
    if (name === 'Subscribe') {
      const push = (msg: unknown): void => {
        if (this.#mayDo('read')) this.#push({ Msg: { channel, msg } });
        else
          this.#socket.close(
            1008,
            'the member no longer accepts this token: connect with another token',
          );
      };
      this.#subscriptions.set(channel, subscribe(this.#context.gateway, channel, push));
    }
    if (rid !== null) this.#send(rid, outcome(200, channel));
  }

  async #answer(protocol: UringProtocol, name: string, fields: Fields): Promise<Outcome> {
    const command = ownEntry(COMMANDS[protocol], name) ?? COMMANDS[protocol]['*'];
    if (command === undefined) {
      const known = Object.keys(COMMANDS[protocol]).join(', ');
      return badRequest(`${protocol} has no command ${name.slice(0, 50)}. Use one of: ${known}.`);
    }
    if (!this.#mayDo(command.needs)) return UNAUTHORIZED;
    return await command.run(fields, this.#commands, this.#context);
  }

  /** The role is looked up each time, since the member may have reloaded its tokens. */
  #mayDo(needed: Access): boolean {
    return mayDo(this.#context.access(this.#token), needed);
  }

  #send(rid: KvValue, { code, data }: Outcome): void {
    this.#push({ code, rid, data });
  }

  /** Sends a message. Must not throw, because it is also called while an entry is applied. */
  #push(message: unknown): void {
    if (this.#socket.readyState !== this.#socket.OPEN) return;
    if (this.#socket.bufferedAmount > this.#context.limits.maxPushedBytes) {
      this.#socket.terminate();
      return;
    }
    this.#socket.send(JSON.stringify(message), () => {});
  }
}

const UNAUTHORIZED = badRequest(
  'The token of this connection does not allow this command.',
  'UNAUTHORIZED',
  401,
);

/** Parses `{"Name":{...}}`, or just `"Name"` for a command without fields. */
function nameAndFields(value: KvValue | undefined): readonly [name: string, fields: Fields] | null {
  if (typeof value === 'string') return [value, {}];
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return null;
  const [first, ...more] = Object.entries(value as Fields);
  if (first === undefined || more.length > 0) return null;
  const [name, fields] = first;
  if (fields === null) return [name, {}];
  if (typeof fields !== 'object' || Array.isArray(fields)) return null;
  return [name, fields as Fields];
}

/** The `rid` of a command that was not executed, if it can be read exactly. */
function ridOf(value: KvValue | undefined): KvValue {
  const [name, fields] = nameAndFields(value) ?? [];
  const inner = name === 'As' ? ridOf(fields?.cmd) : null;
  const rid = inner ?? fields?.rid;
  const isReadable = Number.isSafeInteger(rid) || typeof rid === 'string';
  return isReadable ? (rid as KvValue) : null;
}

interface Command {
  readonly needs: Access;
  run(fields: Fields, commands: UringCommands, context: ProtocolContext): Promise<Outcome>;
}

/** Defines a command on a key. `operand` names a further required field. */
function onKey(
  needs: Access,
  operand: string | null,
  run: (key: string, fields: Fields, commands: UringCommands) => Promise<Outcome>,
): Command {
  return {
    needs,
    run: async (fields, commands) => {
      if (typeof fields.key !== 'string') return badRequest('"key" must be a string.');
      if (operand !== null && fields[operand] === undefined)
        return badRequest(`The command needs a "${operand}".`);
      return await run(fields.key, fields, commands);
    },
  };
}

function onMember(
  needs: Access,
  run: (id: number, commands: UringCommands) => Promise<Outcome>,
): Command {
  return {
    needs,
    run: async ({ id, node }, commands) => {
      const member = Number(id ?? node);
      if (!Number.isSafeInteger(member) || member < 1)
        return badRequest('"id" must be the id of a member.');
      return await run(member, commands);
    },
  };
}

const isMember = onMember('read', async (id, commands) => outcome(200, commands.isMember(id)));
const addMember = onMember('admin', (id, commands) => commands.addMember(id));
const removeMember = onMember('admin', (id, commands) => commands.removeMember(id));
const status: Command = {
  needs: 'read',
  run: async (_, __, context) => outcome(200, uringStatus(context.gateway.status())),
};
const version: Command = {
  needs: 'read',
  run: async (_, __, context) => outcome(200, context.gateway.status().version),
};

const COMMANDS: Readonly<Record<UringProtocol, Readonly<Record<string, Command>>>> = {
  KV: {
    Get: onKey('read', null, (key, _, commands) => commands.get(key)),
    Put: onKey('write', 'store', (key, { store }, commands) => commands.put(key, store!)),
    Delete: onKey('write', null, (key, _, commands) => commands.delete(key)),
    Cas: onKey('write', 'store', (key, { check, store }, commands) =>
      commands.cas(key, check, store!),
    ),
  },
  MRing: {
    SetSize: {
      needs: 'write',
      run: ({ size, strategy }, commands) => commands.setRingSize(size, strategy),
    },
    GetSize: { needs: 'read', run: (_, commands) => commands.ringSize() },
    GetNodes: { needs: 'read', run: (_, commands) => commands.ringNodes() },
    AddNode: { needs: 'write', run: ({ node }, commands) => commands.addRingNode(node) },
    RemoveNode: { needs: 'write', run: ({ node }, commands) => commands.removeRingNode(node) },
  },
  URing: {
    Get: isMember,
    GetNode: isMember,
    Add: addMember,
    AddNode: addMember,
    Remove: removeMember,
    RemoveNode: removeMember,
  },
  Version: { '*': version },
  Status: { '*': status },
};
