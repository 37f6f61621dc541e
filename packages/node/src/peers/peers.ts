/**
 * All peers of a member, and the rules for whom to accept.
 *
 * Each pair of members has two connections, one per direction, so nothing needs deciding when both
 * dial at once. A message reaches the member together with the incarnation that its connection
 * proved. Only a peer's newest incoming connection counts. The number of unauthenticated
 * connections is limited.
 */
import type { Socket } from 'node:net';
import type { Configuration, MemberId } from '../../../core/src/index.ts';
import type { About, MachineIdentity, MemberMessage } from '../../../replica/src/index.ts';
import {
  type AddressUpdate,
  describeTooOld,
  type Handshake,
  isTooOld,
  PeerEncoder,
  type PeerRefusal,
} from '../../../wire/src/index.ts';
import { isReachableFrom } from '../net/address.ts';
import type { SocketContext, TlsMaterial } from '../net/frame-socket.ts';
import type { Clock } from '../runtime/clock.ts';
import type { EventLog } from '../runtime/events.ts';
import type { Problems } from '../runtime/problems.ts';
import type { NodeLimits } from '../settings/options.ts';
import { IncomingPeer } from './incoming-peer.ts';
import { whyOtherBeginning, whyOtherMachine } from './mismatch.ts';
import type { OwnIdentity, Prover } from './peer-handshake.ts';
import { type LinkHealth, PeerLink } from './peer-link.ts';
import { successorsAt } from './succession.ts';

/** Shared by all connections to peers. */
export interface PeerContext {
  readonly own: OwnIdentity;
  readonly prover: Prover;
  readonly limits: NodeLimits;
  /** For how many ms a peer may be silent, in addition to the round-trip time of its link. */
  readonly silence: number;
  readonly clock: Clock;
  readonly socketContext: SocketContext;
  readonly metrics: PeerMetrics;
  readonly encoder: PeerEncoder;
  readonly log: EventLog;
  tls(): TlsMaterial | null;
  readonly problems: Problems;
  /** What this member announces to another one. */
  about(to: MemberId): About;
  /** Called when an outgoing connection has opened. */
  opened(): void;
  /** Possible addresses of a member, beginning with the one in the log. */
  addressesOf(id: MemberId): readonly string[];
  down(id: MemberId): void;
  /** Returns why the peer is refused, or null if it is accepted. */
  refusalFor(peer: Handshake): PeerRefusal | null;
  refused(
    id: MemberId,
    address: string,
    by: 'us' | 'them',
    refusal: PeerRefusal,
    proven: boolean,
  ): void;
}

export interface PeerMetrics {
  messagesSent: number;
  messagesReceived: number;
  /** Messages to peers that could not be reached. */
  messagesDropped: number;
  /** Number of disconnections of peers that did not read. */
  slowPeers: number;
  badFrames: number;
  refusals: number;
}

/** What the peer connections need from their member. */
export interface PeerHost {
  /** The newest configuration in the log, and the newest committed one. */
  configuration(): { readonly latest: Configuration; readonly committed: Configuration };
  receive(incarnation: string, message: MemberMessage): void;
  /** Reports that the first `bytes` bytes of a peer's next message have arrived. */
  arriving(incarnation: string, from: MemberId, bytes: number): void;
  /** What this member announces to another one. */
  about(to: MemberId): About;
  /** Whether this is an initial member that has not met all others yet. */
  isBootstrapping(): boolean;
  /** A peer has a new incoming connection. */
  onConnected(id: MemberId): void;
  /** A peer's current incoming connection has closed. */
  onLeft(id: MemberId): void;
  /** The connection to a peer broke, and nothing listens at its address any more. */
  onDown(id: MemberId): void;
  /** An authenticated peer refused this member permanently. */
  onRefused(by: MemberId, refusal: PeerRefusal): void;
}

/** How long a process has to answer when another one claims its identity, plus round trips. */
const PROBE_TIMEOUT_MS = 1000;
/** An identical refusal of the same peer is logged again after this time. */
const RELOG_AFTER_MS = 60_000;

export class Peers {
  readonly #context: PeerContext;
  readonly #host: PeerHost;
  readonly #links = new Map<MemberId, PeerLink>();
  readonly #incoming = new Map<MemberId, IncomingPeer>();
  readonly #handshaking = new Set<IncomingPeer>();
  /** Addresses that members announced about themselves. */
  readonly #announcedAddresses = new Map<MemberId, string>();
  /** Addresses from other members, or from the settings of this one. */
  readonly #relayedAddresses: Map<MemberId, string>;
  readonly #loggedAt = new Map<string, number>();
  /** The address at which others reached this member, and its logged address at that time. */
  #ownMove = { from: '', to: '' };
  readonly #limits: NodeLimits;
  readonly #machine: MachineIdentity;
  /** The peers whose last announcement named another state machine, or another beginning. */
  readonly #mismatched = new Set<MemberId>();
  readonly metrics: PeerMetrics = {
    messagesSent: 0,
    messagesReceived: 0,
    messagesDropped: 0,
    slowPeers: 0,
    badFrames: 0,
    refusals: 0,
  };

  constructor(
    parts: Pick<
      PeerContext,
      | 'own'
      | 'prover'
      | 'limits'
      | 'silence'
      | 'clock'
      | 'socketContext'
      | 'log'
      | 'tls'
      | 'problems'
    > & {
      /** Current addresses of members, in case the log is outdated. */
      readonly addresses: ReadonlyMap<MemberId, string>;
      readonly machine: MachineIdentity;
    },
    host: PeerHost,
  ) {
    this.#host = host;
    this.#limits = parts.limits;
    this.#machine = parts.machine;
    this.#relayedAddresses = new Map(parts.addresses);
    this.#context = {
      ...parts,
      metrics: this.metrics,
      encoder: new PeerEncoder(),
      about: (to) => this.#host.about(to),
      opened: () => this.#shareMovedAddresses(),
      addressesOf: (id) => this.#addressesOf(id),
      down: (id) => this.#host.onDown(id),
      refusalFor: (peer) => this.#refusalFor(peer),
      refused: (id, address, by, refusal, proven) =>
        this.#onRefused(id, address, by, refusal, proven),
    };
  }

  /** Connects to all members of the configuration. Removed members are refused and disconnected. */
  reconfigure(): void {
    const { latest, committed } = this.#host.configuration();
    const named = new Set([...latest.members, ...committed.members].map(({ id }) => id));
    named.delete(this.#context.own.id);
    for (const { id, peerAddress } of latest.members) {
      if (this.#isTaken(id, peerAddress)) named.delete(id);
    }

    for (const id of named) this.#linkTo(id).connect();
    for (const id of this.#links.keys()) if (!named.has(id) && named.size > 0) this.#dropLink(id);
    for (const incoming of this.#incoming.values()) incoming.reauthorize();
  }

  send(message: MemberMessage): void {
    // The message is for a temporary peer that has disconnected, and whose address is unknown.
    if (!this.#links.has(message.to) && this.#addressesOf(message.to).length === 0) {
      this.metrics.messagesDropped += 1;
      return;
    }
    this.#linkTo(message.to).send(message);
  }

  discard(): void {
    for (const link of this.#links.values()) link.discard();
  }

  healthOf(id: MemberId): LinkHealth {
    return this.#links.get(id)?.health ?? null;
  }

  /** Accepts an incoming connection. */
  accept(socket: Socket): void {
    const incoming = new IncomingPeer(socket, this.#context, this);
    if (this.#handshaking.size >= this.#limits.maxHandshakes) {
      incoming.drop('too many connections have not finished their handshake');
      return;
    }
    this.#handshaking.add(incoming);
  }

  status(): readonly {
    readonly id: MemberId;
    readonly connected: boolean;
    readonly waitingBytes: number;
    readonly refusal: PeerRefusal | null;
  }[] {
    return [...this.#links.values()].map((link) => ({
      id: link.id,
      connected: link.isOpen,
      waitingBytes: link.waitingBytes,
      refusal: link.refusal,
    }));
  }

  /** See `PeerLink.movedTo`. For this member's own id, the address at which others reached it. */
  movedTo(id: MemberId): string {
    if (id !== this.#context.own.id) return this.#links.get(id)?.movedTo ?? '';
    const { from, to } = this.#ownMove;
    return from === this.#loggedAddressOf(id) ? to : '';
  }

  /** Whether member `id` has an open connection to this one, and so is alive. */
  isConnected(id: MemberId): boolean {
    return this.#incoming.has(id);
  }

  stop(): void {
    for (const link of this.#links.values()) link.stop();
    for (const incoming of this.#incoming.values()) incoming.close();
    for (const incoming of this.#handshaking) incoming.close();
  }

  // --- incoming connections

  /**
   * Handles an authenticated peer. `about` is its announcement, or null if that is still to come.
   */
  introduced(incoming: IncomingPeer, peer: Handshake, about: About | null): void {
    incoming.process = about?.process ?? '';
    const before = this.#incoming.get(peer.id);
    if (about === null) {
      // A connection makes this member dial back at once, so two that refuse each other would spin.
      if (!before?.process && !this.#mismatched.has(peer.id)) this.#establish(incoming, peer, null);
      return;
    }

    // Several releases share a version of the peer protocol, so the handshake has let this one in.
    if (isTooOld(about.version)) {
      const sentence = describeTooOld(`member ${peer.id}`, about.version);
      if (this.#links.has(peer.id)) this.#context.problems.raise(...oldRelease(peer.id), sentence);
      incoming.refuse({ code: 'VERSION', sentence });
      return;
    }
    this.#context.problems.clear(...oldRelease(peer.id));

    const refusal = this.#refusalOfMismatch(about);
    if (refusal !== null) {
      this.#mismatched.add(peer.id);
      if (this.#links.has(peer.id))
        this.#context.problems.raise(...mismatch(peer.id), refusal.sentence);
      incoming.refuse(refusal);
      return;
    }
    if (this.#mismatched.delete(peer.id)) this.#context.problems.clear(...mismatch(peer.id));

    const isOther = before !== undefined && before !== incoming && before.process !== about.process;
    if (isOther && before.process !== '') {
      this.#resolveDuplicate(before, incoming, () => this.#establish(incoming, peer, about));
    } else this.#establish(incoming, peer, about);
  }

  #refusalOfMismatch(about: About): PeerRefusal | null {
    const ofMachine = whyOtherMachine(this.#machine, about);
    if (ofMachine !== null) return { code: 'WRONG_MACHINE', sentence: ofMachine };
    if (!this.#host.isBootstrapping()) return null;
    const sentence = whyOtherBeginning(this.#host.about(about.from), about);
    return sentence === null ? null : { code: 'WRONG_BEGINNING', sentence };
  }

  /**
   * Handles two processes with the same identity. Either the data directory was copied, or the
   * earlier process died with its host, which closes no connections. If the earlier one still
   * answers, the later one is refused.
   */
  #resolveDuplicate(before: IncomingPeer, later: IncomingPeer, accept: () => void): void {
    const id = later.peer?.id ?? 0;
    let hasAnswered = false;
    before.onProbeAnswered = () => {
      hasAnswered = true;
    };
    const link = this.#links.get(id);
    link?.sendAddressUpdate({ asks: true, moved: [] });

    // A killed process's host still delivers its buffered data, but then closes the connection.
    this.#context.clock.after(PROBE_TIMEOUT_MS + (link?.handshakeTime ?? 0), () => {
      before.onProbeAnswered = null;
      if (later.isClosed) return;
      if (!hasAnswered || before.isClosed) {
        accept();
        return;
      }
      const message = `two processes run as member ${id}; was its data directory copied? Stop one of them, and start it again with an empty directory and --join`;
      later.refuse({ code: 'TWO_PROCESSES', sentence: message });
    });
  }

  #establish(incoming: IncomingPeer, peer: Handshake, about: About | null): void {
    if (about !== null) this.#host.receive(peer.incarnation, about);

    this.#handshaking.delete(incoming);
    const before = this.#incoming.get(peer.id);
    if (before === incoming) return;
    before?.close();
    this.#incoming.set(peer.id, incoming);
    incoming.establish();
    this.#host.onConnected(peer.id);

    if (isReachableFrom(peer.address, incoming.from))
      this.#announcedAddresses.set(peer.id, peer.address);
    this.#linkTo(peer.id).onPeerConnected();
  }

  received(incoming: IncomingPeer, peer: Handshake, message: MemberMessage): void {
    if (message.type === 'Meet' && this.#bootstrappedWithout(peer.id)) {
      incoming.refuse(this.#tooLate(peer.id));
      return;
    }
    this.metrics.messagesReceived += 1;
    this.#links.get(peer.id)?.onMessage(message);
    this.#host.receive(peer.incarnation, message);
  }

  arriving({ incarnation, id }: Handshake, bytes: number): void {
    this.#host.arriving(incarnation, id, bytes);
  }

  /**
   * Whether the sender was added to the list of initial members after the cluster had bootstrapped.
   */
  #bootstrappedWithout(id: MemberId): boolean {
    const { latest, committed } = this.#host.configuration();
    const hasBootstrapped = (find(latest, this.#context.own.id)?.incarnation ?? '') !== '';
    return hasBootstrapped && find(latest, id) === undefined && find(committed, id) === undefined;
  }

  #tooLate(id: MemberId): PeerRefusal {
    const { members } = this.#host.configuration().latest;
    const at = members.find(({ clientAddress }) => clientAddress !== '')?.clientAddress;
    const message = `this cluster began without member ${id}: to let it join, start it with --join ${at ?? 'ADDRESS'} instead of --bootstrap, --cluster, --members and --id`;
    return { code: 'UNKNOWN_MEMBER', sentence: message };
  }

  onAddressUpdate(incoming: IncomingPeer, { asks, moved }: AddressUpdate): void {
    for (const { id, address } of moved) {
      if (!isReachableFrom(address, incoming.from)) continue;
      if (id !== this.#context.own.id) this.#relayedAddresses.set(id, address);
      else this.#ownMove = { from: this.#loggedAddressOf(id), to: address };
    }
    if (asks)
      this.#links.get(incoming.peer?.id ?? 0)?.sendAddressUpdate({ asks: false, moved: [] });
  }

  /** Shares new addresses. After all members have moved, each knows only those that reached it. */
  #shareMovedAddresses(): void {
    const links = [...this.#links.values()];
    const moved = links.flatMap(({ id, movedTo }) =>
      movedTo === '' ? [] : [{ id, address: movedTo }],
    );
    if (moved.length === 0) return;
    for (const link of links) link.sendAddressUpdate({ asks: false, moved });
  }

  closed(incoming: IncomingPeer): void {
    this.#handshaking.delete(incoming);
    const { peer } = incoming;
    if (peer === null || this.#incoming.get(peer.id) !== incoming) return;
    this.#incoming.delete(peer.id);
    this.#host.onLeft(peer.id);
    this.#forgetIfUnknown(peer.id);
  }

  /**
   * Forgets a disconnected peer that is in no configuration, which would otherwise be dialled for
   * ever.
   */
  #forgetIfUnknown(id: MemberId): void {
    const { latest, committed } = this.#host.configuration();
    if (find(latest, id) !== undefined || find(committed, id) !== undefined) return;
    this.#announcedAddresses.delete(id);
    this.#dropLink(id);
  }

  #dropLink(id: MemberId): void {
    this.#links.get(id)?.stop();
    this.#links.delete(id);
    this.#context.problems.clear(...oldRelease(id));
    this.#context.problems.clear(...mismatch(id));
  }

  // --- whom to accept

  #linkTo(id: MemberId): PeerLink {
    let link = this.#links.get(id);
    if (link === undefined) {
      link = new PeerLink(id, this.#context);
      this.#links.set(id, link);
    }
    return link;
  }

  #loggedAddressOf(id: MemberId): string {
    const { latest, committed } = this.#host.configuration();
    return (find(latest, id) ?? find(committed, id))?.peerAddress ?? '';
  }

  #addressesOf(id: MemberId): readonly string[] {
    const others = [this.#announcedAddresses, this.#relayedAddresses].map(
      (addresses) => addresses.get(id) ?? '',
    );
    const all = [this.#loggedAddressOf(id), ...others];
    return [...new Set(all)].filter((address) => address !== '' && !this.#isTaken(id, address));
  }

  /**
   * Whether a newer member has taken over this address. It has not if a different member answers
   * there: then the newer one announced a wrong address.
   */
  #isTaken(id: MemberId, address: string): boolean {
    const { latest } = this.#host.configuration();
    const answersThere = (successor: MemberId): boolean =>
      successor === this.#context.own.id || !this.#links.get(successor)?.refusal;
    return successorsAt(latest, id, address).some((successor) => answersThere(successor.id));
  }

  /**
   * Returns why a peer is refused, or null. An assigned id that is in neither the latest nor the
   * committed configuration was removed. An id above all known ones may belong to a member that is
   * newer than this log.
   */
  #refusalFor(peer: Handshake): PeerRefusal | null {
    const { latest, committed } = this.#host.configuration();
    const member = find(latest, peer.id) ?? find(committed, peer.id);
    const { own } = this.#context;

    if (peer.id === own.id) {
      const message = `both ends of this connection have the member id ${own.id}: two data directories must not share an id. Give each member its own id, and check the addresses`;
      return { code: 'MEMBER_WIPED', sentence: message };
    }

    if (member !== undefined && member.incarnation !== '') {
      if (member.incarnation === peer.incarnation) return null;
      return {
        code: 'MEMBER_WIPED',
        sentence:
          `id ${peer.id} belongs to another data directory (incarnation ${member.incarnation}, not ${peer.incarnation}): ` +
          'entries that this member had acknowledged are lost, so it must not vote under the old id. Start it with an empty directory and --join, followed by the client addresses of other members. If it keeps its peer address, it replaces the old member. But if it belongs to another cluster of the same name, keep its data, and give it another address',
      };
    }

    if (member === undefined && peer.id <= committed.highestId) {
      return {
        code: 'UNKNOWN_MEMBER',
        sentence: `member ${peer.id} was removed from the cluster: stop it, or start it with an empty directory and --join to add it as a new member`,
      };
    }
    return null;
  }

  #onRefused(
    id: MemberId,
    address: string,
    by: 'us' | 'them',
    refusal: PeerRefusal,
    proven: boolean,
  ): void {
    this.metrics.refusals += 1;
    const now = this.#context.clock.now();
    const key = `${id} ${by} ${refusal.code}`;
    const loggedAt = this.#loggedAt.get(key);
    if (loggedAt === undefined || now - loggedAt >= RELOG_AFTER_MS) {
      if (this.#loggedAt.size > 1024) this.#loggedAt.clear();
      this.#loggedAt.set(key, now);
      this.#context.log({ type: 'PeerRefused', id, address, by, ...refusal });
    }
    if (by === 'them' && proven) this.#host.onRefused(id, refusal);
  }
}

/** The problem of a peer that is too old. Its link may work, and clears the subject that is its id. */
const oldRelease = (id: MemberId) => ['PEER_REFUSED', `release of ${id}`] as const;
const mismatch = (id: MemberId) => ['PEER_REFUSED', `settings of ${id}`] as const;

function find(configuration: Configuration, id: MemberId) {
  return configuration.members.find((member) => member.id === id);
}
