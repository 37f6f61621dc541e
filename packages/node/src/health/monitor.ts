/** Periodic work of a member: correcting addresses in the log, and reporting problems. */
import type { MemberId } from 'seedraft/core';
import type { ClientReply, ClientRequest, Replica } from 'seedraft/replica';
import { doubtfulAddresses, newPlaceOf } from '../join/advertised-addresses.ts';
import { keepCorrect, type Seen } from '../join/moved-members.ts';
import type { NodeEnvironment } from '../node-environment.ts';
import type { Peers } from '../peers/peers.ts';
import type { Cancel } from '../runtime/clock.ts';
import type { NodeEvent } from '../runtime/events.ts';
import { CommitMemory, describeDropped } from '../storage/commit-memory.ts';
import { expiringCertificate } from './certificate-expiry.ts';
import { Leaderless } from './leaderless.ts';
import { describeTooOld } from './upgrade.ts';

export interface MonitorContext {
  readonly environment: NodeEnvironment;
  readonly replica: Replica;
  readonly peers: Peers;
  /** The address that it announces to others. */
  readonly peerAddress: string;
  readonly incarnation: string;
  readonly request: (request: ClientRequest) => Promise<ClientReply>;
}

export class Monitor {
  readonly #context: MonitorContext;
  readonly #commits: CommitMemory;
  readonly #stop: Cancel;
  /**
   * The address of a member without others, which only its settings can change; '': as in the log.
   */
  readonly #aloneAt: string;
  /** Index of the configuration in force. */
  #configurationAt = 0;
  /** Describes committed entries that were dropped since this start. */
  #dropped: string | null = null;

  constructor(context: MonitorContext) {
    this.#context = context;
    const { environment, replica, peerAddress, request, incarnation } = context;
    const { problems, clock, settings, options } = environment;
    const { raft } = replica;
    this.#aloneAt = newPlaceOf(options, peerAddress, raft.configuration);
    this.#commits = new CommitMemory(options.directory, incarnation, raft.log.lastIndex);
    const leaderless = new Leaderless(settings.raft.electionTimeoutMax);
    problems.watch('COMMITTED_DROPPED', () => this.#look());
    problems.watch('NO_LEADER', () => leaderless.look(this.#seenOfLeader()));
    problems.watch('ADDRESS_DOUBTFUL', () => doubtfulAddresses(raft.configuration));
    problems.watch('MEMBER_TOO_OLD', () => describeTooOld(replica));
    problems.watch('CERTIFICATE_ENDS', () => expiringCertificate(settings.credentials));
    this.#stop = keepCorrect(clock, {
      configuration: () => (raft.role === 'leader' ? raft.configuration : null),
      seen: (id) => this.#seen(id),
      change: async (changes) => {
        await request({ type: 'ChangeMembership', changes, mode: 'single' });
        this.#look();
      },
    });
  }

  /** Receives each event of the core. */
  heard(event: Extract<NodeEvent, { type: 'Raft' }>['event']): void {
    if (event.type === 'ConfigurationInForce') this.#configurationAt = event.index;
    if (event.type !== 'Truncated') return;
    const last = this.#commits.drop(event.fromIndex);
    if (last !== 0) this.#dropped = describeDropped(event.fromIndex, last);
  }

  stop(): void {
    this.#stop();
    this.#look();
  }

  /** Called about once a second, which is often enough for a hint. */
  #look(): string | null {
    const { raft, peers } = this.#context.replica;
    this.#commits.note(raft.commitIndex);
    if (raft.commitIndex >= this.#configurationAt) peers.recorded();
    return this.#dropped;
  }

  #seenOfLeader(): Parameters<Leaderless['look']>[0] {
    const { environment, replica, peers } = this.#context;
    const { leader, configuration } = replica.raft;
    const connected = new Set(peers.status().flatMap((one) => (one.connected ? [one.id] : [])));
    return { now: environment.clock.now(), id: replica.raft.id, leader, configuration, connected };
  }

  #seen(id: MemberId): Seen | undefined {
    const { replica, peers } = this.#context;
    const { raft } = replica;
    const facts = id === raft.id ? replica.peers.introduction(id) : replica.peers.get(id);
    const isAlone = raft.configuration.members.length === 1;
    return facts && { facts, movedTo: isAlone ? this.#aloneAt : peers.movedTo(id) };
  }
}
