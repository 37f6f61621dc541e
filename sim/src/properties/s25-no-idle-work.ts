/**
 * S25, work makes progress: the part that concerns replication. The other checks of S25 sit beside
 * the code that they observe; violations/checks.ts lists them all.
 *
 * A leader repeats entries or parts of a snapshot only after a loss, which it notices at a
 * heartbeat or an election timeout. Without this rule, two members could keep their disks and the
 * network busy for ever and lose nothing. Counted: snapshot transfers that began.
 */

import type {
  AppendEntriesReply,
  Index,
  MemberId,
  PeerMessage,
} from '../../../packages/core/src/index.ts';
import { longestTimeout } from '../plan/settings.ts';
import type { Micros } from '../time/clock.ts';
import { BOUNDS } from '../violations/bounds.ts';
import { msg, ref } from '../violations/text.ts';
import { violated } from '../violations/violation.ts';
import { CatchUps } from './catch-ups.ts';
import type { Ledger } from './ledger.ts';
import { type CoreStep, type Hooks, Rule, type RuleDefinition, seconds } from './rule.ts';
import type { MemberShadow } from './shadow.ts';

/** The entries, or the snapshot, that a leader sent to one follower last. */
interface Sending {
  readonly index: Index;
  readonly since: Micros;
  /**
   * The time `since`, as the leader's own clock showed it. It is used only in a run that follows a
   * schedule (an explicit list of steps).
   */
  readonly shown: Micros;
  /** How often it repeated what it had already sent. */
  times: number;
  /** Offset of the last chunk of a snapshot. */
  offset: number;
}

export class NoIdleWork extends Rule implements Hooks {
  static override readonly definition: RuleDefinition = {
    id: 'S25',
    name: 'Work makes progress',
    definition: 'Members and clients do no needless work, and do not wait without a reason.',
    antecedent: 'snapshots that a leader began to send',
    catches: [
      'SLOW-LEADER-STAYS',
      'QUEUE-UNBOUNDED',
      'IDLE-SESSION',
      'SNAPSHOT-LOOP',
      'SENT-SNAPSHOT-DROPPED',
      'UNREADABLE-AGAIN',
      'LATE-ANSWER',
      'NEWEST-SNAPSHOT',
      'LOG-GONE-MEANWHILE',
      'SNAPSHOT-EACH-ENTRY',
      'WINDOW-AGAIN',
      'PING-PONG',
      'ROWS-SAVED-AGAIN',
      'HASTY-HEARTBEAT',
      'UNACKNOWLEDGED-AGAIN',
      'RESTART-IN-SNAPSHOT',
      'SESSION-GAP',
      'NO-CREDIT-TO-PROBE',
    ],
  };
  readonly steps = ['SnapshotUnavailable', 'Compact'] as const;
  readonly sends = ['AppendEntries', 'InstallSnapshot'] as const;
  readonly receives = ['AppendEntries', 'AppendEntriesReply'] as const;
  /** By member: its last answer in this boot that confirmed only a round. */
  readonly #rounds: (AppendEntriesReply | undefined)[] = [];
  /** The members that could not read a snapshot, and have taken no new one since. */
  readonly #unreadable = new Set<MemberId>();
  readonly #catchUps = new CatchUps(this.ledger);
  readonly #entries: Sendings;
  readonly #snapshots: Sendings;
  readonly #isSchedule: boolean;

  constructor(ledger: Ledger) {
    super(ledger);
    const { plan } = ledger.world;
    this.#entries = new Sendings(plan.raft.heartbeatInterval * 1000);
    this.#snapshots = new Sendings(longestTimeout(plan) * 1000);
    this.#isSchedule = plan.schedule !== undefined;
  }

  onBoot({ id }: MemberShadow): void {
    this.#rounds[id] = undefined;
    this.#catchUps.forget(id);
    // A restart discards a partial snapshot, so the leader has to send it again.
    this.#snapshots.forget(id);
  }

  /** The snapshot that replaces an unreadable one is new data, although it may have its index. */
  onStep({ shadow: { id }, message }: CoreStep): void {
    if (message.type === 'SnapshotUnavailable') this.#unreadable.add(id);
    else if (this.#unreadable.delete(id)) this.#snapshots.forgetSender(id);
  }

  onReceive(step: CoreStep, message: PeerMessage): void {
    const { shadow, effects } = step;
    if (message.type === 'AppendEntriesReply') this.#catchUps.onAnswer(step, message);
    if (message.type !== 'AppendEntries' || effects.messages.length === 0) return;
    const last = message.prevLogIndex + message.entries.length;
    for (const reply of effects.messages) {
      if (reply.type !== 'AppendEntriesReply' || !reply.success || reply.matchIndex >= last)
        continue;
      const known = this.#rounds[shadow.id];
      this.#rounds[shadow.id] = reply;
      if (known?.term !== reply.term || known.round < reply.round) continue;
      throw violated(
        'S25.reply',
        msg`${shadow} confirms heartbeat round ${reply.round} to ${ref.member(reply.to)} again, before the entries up to ${ref.index(last)} are durable`,
      );
    }
  }

  onSend(step: CoreStep, message: PeerMessage): void {
    const { shadow } = step;
    if (message.type === 'AppendEntries') {
      if (message.entries.length === 0) return;
      const first = message.prevLogIndex + 1;
      this.#count(shadow, message.to, this.#entries, first);
    } else if (message.type === 'InstallSnapshot') {
      const { snapshot, offset } = message;
      if (offset === 0) {
        this.checks += 1;
        this.#catchUps.onFirstChunk(step, message);
      }
      const last = snapshot.lastIncludedIndex;
      this.#count(shadow, message.to, this.#snapshots, last, offset);
    }
  }

  /** Copies, late answers and restarts cause a few repetitions, so the bound is above one. */
  #count(shadow: MemberShadow, to: MemberId, all: Sendings, index: Index, offset = 0): void {
    // In a run that follows an explicit list of steps, one step can move the leader's clock by a
    // whole timeout, which justifies a resend. So that clock is taken into account too.
    const shown = this.#isSchedule ? shadow.view.clock() * 1000 : 0;
    const { times, since } = all.count(shadow.id, to, index, offset, this.ledger.now, shown);
    if (times <= BOUNDS.resends) return;

    const what =
      all === this.#entries
        ? msg`the entries from ${ref.index(index)} on`
        : msg`the snapshot up to ${ref.index(index)}`;
    throw violated(
      'S25.resend',
      msg`${shadow} sends ${ref.member(to)} ${what} ${times} times since ${seconds(since)}, which is too often`,
    );
  }
}

class Sendings {
  /** What was sent last, by leader and then by follower. */
  readonly #last: (Sending | undefined)[][] = [];
  readonly #period: Micros;

  constructor(period: Micros) {
    this.#period = period;
  }

  forget(follower: MemberId): void {
    for (const sendings of this.#last) if (sendings !== undefined) sendings[follower] = undefined;
  }

  forgetSender(leader: MemberId): void {
    this.#last[leader] = [];
  }

  count(
    leader: MemberId,
    follower: MemberId,
    index: Index,
    offset: number,
    now: Micros,
    shown: Micros,
  ): Sending {
    this.#last[leader] ??= [];
    const sendings = this.#last[leader];
    let sending = sendings[follower];
    if (
      sending?.index !== index ||
      Math.max(now - sending.since, shown - sending.shown) >= this.#period
    ) {
      sending = { index, since: now, shown, times: 0, offset };
      sendings[follower] = sending;
    }
    if (offset <= sending.offset) sending.times += 1;
    sending.offset = offset;
    return sending;
  }
}
