/**
 * S23.wake-up: after each input, work that could run has run, or has a timer. In a busy simulation
 * the next event hides a lost wake-up, whereas in a quiet cluster the request would time out.
 *
 * What waits, and for what, is derived from the member's inputs and outputs. Its own queues are not
 * consulted, since the bug may be that something is missing from them.
 */

import type { Effects, Index, Message, Reply } from '../../../../packages/core/src/index.ts';
import {
  type AskedRequest,
  FLOOR_LEVEL,
  type ReadMode,
  type Replica,
} from '../../../../packages/replica/src/index.ts';
import type { Submission } from '../../clients/connection.ts';
import type { HostedMachine } from '../../machine/application.ts';
import { BOUNDS } from '../../violations/bounds.ts';
import { msg, ref } from '../../violations/text.ts';
import { violated } from '../../violations/violation.ts';
import type { Order, SimMember } from '../member.ts';
import type { MemberHost } from '../member-host.ts';
import { CoreWork } from './core-work.ts';
import type { GuardedChanges } from './guarded-changes.ts';

interface OpenRead {
  readonly asked: Submission | Order;
  readonly isBackup: boolean;
  readonly mode: ReadMode;
  /** The index that it waits for. It is Infinity until the core has found one. */
  index: Index;
}

/** These requests may wait for running effects. */
const HANDOVERS: readonly string[] = ['TransferLeadership', 'ChangeMembership'];

/** Checks one boot. Times are on the member's clock. */
export class WakeUps {
  readonly #member: SimMember;
  readonly #replica: Replica;
  /** Both are null unless the machine has tables. */
  readonly #host: MemberHost | null;
  readonly #tables: Partial<HostedMachine> | null;
  readonly #core: CoreWork;
  readonly #changes: GuardedChanges;
  /** The open requests, by their ids. */
  readonly #reads = new Map<number, OpenRead>();
  readonly #switches = new Set<number>();
  readonly #writes = new Map<number, AskedRequest['request']>();
  readonly #snapshots = new Set<number>();
  /** The reads of this input that have not reached the core. They do so in order. */
  readonly #unasked = new Set<number>();
  readonly #readsInCore = new Map<number, readonly OpenRead[]>();
  /** The indexes of the proposals that the core has answered, until they are applied. */
  #committed: Index[] = [];
  #lastTick: Index = 0;
  /** When a tick was last refused, or could have been. A leader then waits before the next. */
  #tickRefusedAt = -Infinity;
  #tickProposedAt = -Infinity;
  #appliedAt = Infinity;
  #hasChunks = false;

  constructor(member: SimMember, host: MemberHost | null, changes: GuardedChanges) {
    this.#changes = changes;
    this.#member = member;
    this.#replica = member.replica!;
    this.#host = host;
    this.#tables = host && (member.machine as Partial<HostedMachine>);
    this.#core = new CoreWork(this.#replica.raft);
  }

  asked(requestId: number, asked: Submission | Order): void {
    const request = asked.request as AskedRequest['request'];
    if ('switches' in request) this.#switches.add(requestId);
    if (request.type === 'Query' || request.type === 'Capture') {
      const isStale = request.mode === 'stale';
      const isBackup = request.type === 'Capture';
      this.#reads.set(requestId, {
        asked,
        isBackup,
        mode: request.mode,
        index: isStale ? 0 : Infinity,
      });
      if (!isStale) this.#unasked.add(requestId);
    } else if (request.type === 'Snapshot') this.#snapshots.add(requestId);
    else this.#writes.set(requestId, request);
  }

  answered(requestId: number): void {
    this.#switches.delete(requestId);
    if (this.#reads.delete(requestId)) this.#unasked.delete(requestId);
    else if (!this.#writes.delete(requestId)) this.#snapshots.delete(requestId);
  }

  onStep(message: Message, effects: Effects): void {
    this.#core.onStep(message, effects);
    if (message.type === 'Read' && this.#unasked.size > 0) {
      this.#readsInCore.set(message.id, this.#takeUnasked());
    } else if (message.type === 'Applied') this.#appliedAt = message.at;
    else if (message.type === 'Propose' && this.#openTicks() > 0) this.#tickProposedAt = message.at;
    if (effects.snapshotChunk !== null) this.#hasChunks = true;
    for (const reply of effects.replies) this.#onReply(reply, message.at);
  }

  /** Consecutive reads of one input and one mode share a request to the core. */
  #takeUnasked(): OpenRead[] {
    const reads: OpenRead[] = [];
    for (const requestId of this.#unasked) {
      const read = this.#reads.get(requestId)!;
      if (reads.length > 0 && read.mode !== reads[0]!.mode) break;
      this.#unasked.delete(requestId);
      reads.push(read);
    }
    return reads;
  }

  #onReply({ id, result }: Reply, at: number): void {
    const reads = this.#readsInCore.get(id);
    if (reads !== undefined) {
      this.#readsInCore.delete(id);
      for (const read of reads) read.index = result.outcome === 'ready' ? result.index : 0;
    } else if (this.#core.proposals.get(id)?.isTick) {
      if (result.outcome === 'committed') this.#lastTick = Math.max(this.#lastTick, result.index);
      else this.#tickRefusedAt = at;
    } else if (result.outcome === 'committed') this.#committed.push(result.index);
    this.#core.answered(id);
  }

  /** Call this after each input. `isInstalling` means that a received snapshot is not durable. */
  check(now: number, isInstalling: boolean): void {
    const work = this.#core.runnable() ?? this.#withoutTimer(now, isInstalling);
    if (work === null) return;
    throw violated(
      'S23.wake-up',
      msg`${this.#member} leaves ${work} waiting at index ${ref.index(this.#replica.appliedIndex)}, although nothing holds it up, and no timer is set for it`,
    );
  }

  #withoutTimer(now: number, isInstalling: boolean): string | null {
    const isPaused = isInstalling || this.#host?.time.mayPause === true;
    const isFree = !isPaused && !this.#awaitsDisk();
    if (!isFree) this.#tickRefusedAt = now;
    if (isPaused) return null;
    const work = isFree ? (this.#ofState() ?? this.#ofClients(now)) : this.#besideDisk();
    const allowed = this.#host === null ? 0 : BOUNDS.wakeUpDelay;
    return work !== null && this.#replica.deadline > now + allowed ? work : null;
  }

  /** Writes of the log do not count, since the core delivers only durable entries. */
  #awaitsDisk(): boolean {
    const { rows, store, diskFaults } = this.#member;
    if (store!.isReading) return true;
    if (rows === null) return false;
    // An empty state on disk takes the chunks of a snapshot as they arrive.
    const isFilling = rows.isUsed && this.#hasChunks && this.#replica.raft.lastApplied === 0;
    return rows.isBusy || diskFaults === 'hindered' || (isFilling && !this.#replica.raft.snapshot);
  }

  /**
   * A state that is up to date serves queries while its rows are written, or a snapshot is sent.
   */
  #besideDisk(): string | null {
    const { raft, appliedIndex } = this.#replica;
    const isCurrent = appliedIndex > 0 && appliedIndex === raft.deliveredIndex;
    if (!isCurrent || this.#member.rows?.isReading || this.#host !== null) return null;
    return this.#ofReads(this.#isTicking(), true);
  }

  #isTicking(): boolean {
    return this.#lastTick > this.#replica.appliedIndex || this.#openTicks() > 0;
  }

  #ofState(): string | null {
    const { raft, appliedIndex } = this.#replica;
    if (appliedIndex < raft.deliveredIndex) return 'a committed entry';
    if (raft.lastApplied < raft.deliveredIndex) return "the core's notice of an applied entry";
    const isIdle = this.#snapshots.size > 0 && !this.#member.store!.isWritingSnapshot;
    return isIdle ? 'a request for a snapshot' : null;
  }

  #ofClients(now: number): string | null {
    const { raft, appliedIndex, whyNoQueries } = this.#replica;
    const isLeader = raft.role === 'leader';
    const own = this.#tables?.runnable?.(appliedIndex, whyNoQueries === null) ?? null;
    if (isLeader && !this.#mayAppend()) {
      this.#tickRefusedAt = now;
      return own;
    }
    const isTicking = this.#isTicking();
    const request = this.#ofWrites(now) ?? this.#ofReads(isTicking, false);
    return own ?? request ?? (isLeader ? this.#ofLeader(now, isTicking) : null);
  }

  /**
   * Proposals wait until the level has reached the floor. With tables, they also wait until the
   * leader has the current rows and a majority's date, and has applied each pause or resume.
   */
  #mayAppend(): boolean {
    if (this.#replica.level < Math.min(FLOOR_LEVEL, this.#member.level)) return false;
    if (this.#host === null) return true;
    const { raft, appliedIndex } = this.#replica;
    return (
      raft.log.termAt(appliedIndex) === raft.currentTerm &&
      this.#switches.size === 0 &&
      this.#host.hasHeardMajority() &&
      this.#tables!.mayEvaluate?.(appliedIndex === raft.log.lastIndex) === true
    );
  }

  #openTicks(): number {
    let ticks = 0;
    const { proposals } = this.#core;
    if (proposals.size > 0) for (const { isTick } of proposals.values()) if (isTick) ticks += 1;
    return ticks;
  }

  #ofWrites(now: number): string | null {
    const { appliedIndex } = this.#replica;
    if (this.#committed.length > 0)
      this.#committed = this.#committed.filter((index) => index > appliedIndex);
    const { proposals, transfers } = this.#core;
    const underWay = proposals.size - this.#openTicks() + transfers.size + this.#committed.length;
    if (this.#writes.size <= underWay) return null;
    // A change of members waits for the answers to a heartbeat.
    const isTimed = this.#replica.deadline <= now + this.#member.settings.heartbeatInterval;
    if (isTimed && this.#writes.size <= underWay + this.#changes.held) return null;
    if (this.#tables?.isFinishingEffects?.()) {
      const others = [...this.#writes.values()].filter(({ type }) => !HANDOVERS.includes(type));
      if (others.length <= underWay) return null;
    }
    const { raft } = this.#replica;
    const isBusy = underWay > 0 || (raft.role === 'leader' && raft.log.lastIndex > appliedIndex);
    return isBusy && this.#member.checks.mayLackMemory(this.#writes.values())
      ? null
      : "a write or an operator's request";
  }

  #ofReads(isTicking: boolean, awaitsDisk: boolean): string | null {
    if (this.#reads.size === 0) return null;
    for (const { asked, isBackup, mode, index } of this.#reads.values()) {
      // A backup waits until the rows are saved, and a read of the time waits for a tick.
      const mayWait = isBackup ? awaitsDisk : isTicking && mode !== 'stale';
      if (mayWait || index > this.#replica.appliedIndex) continue;
      if (!this.#member.checks.readWork.mayDefer(asked)) return isBackup ? 'a backup' : 'a read';
    }
    return this.#unasked.size > 0 ? 'a new read' : null;
  }

  #ofLeader(now: number, isTicking: boolean): string | null {
    const { raft, appliedIndex, clusterTime } = this.#replica;
    const { machine, settings } = this.#member;
    const since = now - settings.heartbeatInterval;
    const mayTick =
      !isTicking && appliedIndex === raft.log.lastIndex && this.#tickRefusedAt < since;
    if (this.#tables !== null) return this.#tables.runnableAsLeader!(mayTick);
    if (!mayTick || this.#tickProposedAt >= since || !machine!.isKeyValueStore) return null;
    const time = clusterTime + now - this.#appliedAt;
    return machine!.nextDeadline!() <= time ? 'the expiry of a key' : null;
  }
}
