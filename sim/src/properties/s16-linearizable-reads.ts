/**
 * S16, linearizable reads in true time (dissertation 6.4): a read is served from a state that
 * contains every commit acknowledged to any client before the read was invoked. Only a simulator
 * knows this global order.
 *
 * The rule also checks the means, even where no stale read resulted. A lease relies on followers'
 * promises to vote for nobody else; without one, a quorum must have confirmed the leader since the
 * read arrived. Lease reads are skipped while clocks exceed the drift bound (plan/drift.ts).
 * Counted: reads served within two election timeouts of a leader change, after something was
 * acknowledged.
 */

import type {
  AppendEntriesReply,
  Index,
  Message,
  PeerMessage,
  Term,
} from '../../../packages/core/src/index.ts';
import type { ReadMode } from '../../../packages/replica/src/index.ts';
import type { ClientOperation } from '../plan/observer.ts';
import { longestTimeout } from '../plan/settings.ts';
import type { Micros } from '../time/clock.ts';
import { msg, ref } from '../violations/text.ts';
import { violated } from '../violations/violation.ts';
import type { Ledger } from './ledger.ts';
import { type Holds, isQuorum } from './quorum.ts';
import { type ReadKey, Rounds } from './rounds.ts';
import { type CoreStep, type Hooks, Rule, type RuleDefinition, seconds } from './rule.ts';
import type { MemberShadow } from './shadow.ts';

export class LinearizableReads extends Rule implements Hooks {
  static override readonly definition: RuleDefinition = {
    id: 'S16',
    name: 'Linearizable reads in true time',
    definition:
      'A linearizable read sees every commit that was acknowledged before it began. A leader serves it only under a lease or after a quorum has confirmed its leadership, and followers keep the promises on which a lease relies.',
    antecedent: 'reads served within two election timeouts of a leader change',
    catches: [
      'RECEIPT-CONFIRMS',
      'RECEIPT-PROMISES',
      'M14',
      'M24',
      'M25',
      'M26',
      'M27',
      'OLD-ROUND',
      'LEASE-RESTART',
      'NEGATIVE-CLOCK',
      'LEASE-TRANSFER',
      'LEASE-ROUNDING',
      'LEASE-BOUND',
      'LEASE-SETTINGS',
      'LEASE-RECALL',
      'LEASE-ALARM',
      'ROUND-GOES-BACK',
      'ROUND-OF-OLD-TERM',
      'SOLE-VOTER-READ',
    ],
  };
  readonly steps = ['leader'] as const;
  readonly sends = ['AppendEntries', 'AppendEntriesReply', 'ReadIndexReply', 'TimeoutNow'] as const;
  readonly receives = [
    'AppendEntries',
    'InstallSnapshot',
    'AppendEntriesReply',
    'InstallSnapshotReply',
  ] as const;
  readonly #rounds = new Rounds();
  /** True if a leader received an answer to a newer round in this step. */
  #hasNewAnswer = false;
  /** Reads that a leader has answered in this step. */
  readonly #ended: ReadKey[] = [];
  readonly #hasLeases: boolean;
  readonly #recent: Micros;
  /** By member: the time and term of its last message from a leader. */
  readonly #lastContact: ({ readonly at: Micros; readonly term: Term } | undefined)[] = [];
  /** By member: the highest round that the leader of its newest term has sent it. */
  readonly #received: { term: Term; round: number }[] = [];
  /** By member: until when it has promised to vote for nobody else. */
  readonly #promisedUntil: Micros[] = [];
  /** By operation: the highest acknowledged index when it was invoked. */
  readonly #floors = new Map<number, Index>();

  constructor(ledger: Ledger) {
    super(ledger);
    const { plan } = ledger.world;
    this.#recent = 2 * longestTimeout(plan) * 1000;
    // Steps have no true time.
    const isTimed = !plan.beyondDriftBound && plan.schedule === undefined;
    this.#hasLeases = plan.raft.leaseReads && isTimed;
  }

  /**
   * Forgets the member's last contact with its leader. Its earlier promises not to vote stay valid,
   * but restarting with a longer election timeout must not extend them.
   */
  onBoot({ id }: MemberShadow): void {
    this.#lastContact[id] = undefined;
  }

  onReceive({ shadow, raft, term }: CoreStep, message: PeerMessage): void {
    if (message.term !== term) return;
    if (message.type === 'AppendEntries' || message.type === 'InstallSnapshot') {
      const received = this.#received[shadow.id];
      if (received?.term !== term) this.#received[shadow.id] = { term, round: message.round };
      else if (message.round > received.round) received.round = message.round;
      if (message.type === 'InstallSnapshot') return;
      if (message.from === raft.leader)
        this.#lastContact[shadow.id] = { at: this.ledger.now, term };
      // The answer may also end the leadership, if the leader is being removed.
    } else if (shadow.role === 'leader' && 'round' in message) {
      this.#hasNewAnswer = this.#rounds.answered(shadow.id, term, message.from, message.round);
    }
  }

  onSend(step: CoreStep, message: PeerMessage): void {
    const { id } = step.shadow;
    if (message.type === 'AppendEntriesReply') this.#checkRoundEcho(step.shadow, message);
    if (message.type === 'AppendEntries') this.#rounds.sent(id, message.term, message.round);
    else if (message.type === 'TimeoutNow') this.#rounds.handedOver(id, message.term);
    else if (message.type === 'ReadIndexReply') {
      const read = `${message.to}:${message.id}`;
      if (message.refusal === null) this.#checkRounds(step, read);
      if (step.role === 'leader') this.#ended.push(read);
    } else if (message.type === 'AppendEntriesReply' && this.#hasLeases && message.promise > 0) {
      const lastContact = this.#lastContact[id];
      // The leader of an older term steps down when it gets the answer.
      if (lastContact?.term !== message.term) return;
      const until = lastContact.at + message.promise * 1000;
      this.#promisedUntil[id] = Math.max(until, this.#promisedUntil[id] ?? 0);
    }
  }

  /**
   * A follower may confirm only rounds of the current term: a restarted leader counts from the
   * beginning, so an old number may still be in its future.
   */
  #checkRoundEcho({ id }: MemberShadow, { term, round, to }: AppendEntriesReply): void {
    const received = this.#received[id];
    if (round === 0 || (received?.term === term && round <= received.round)) return;
    throw this.violation(
      msg`${ref.member(id)} confirms heartbeat round ${round} of term ${ref.term(term)} to ${ref.member(to)}, but has received no such round in this term`,
    );
  }

  onStep(step: CoreStep): void {
    this.#onLeader(step);
    this.#hasNewAnswer = false;
    this.#rounds.endStep();
  }

  #onLeader(step: CoreStep): void {
    const { message, term, shadow, effects } = step;
    const rounds = this.#rounds;
    const read = readOf(message);
    if (read !== null) {
      rounds.asked(shadow.id, term, read, shadow.claimed.termAt(shadow.commit) === term);
    }

    const isAlone = read !== null && rounds.waitsIdly(shadow.id, term, read);
    // A leader without followers sends its rounds to nobody, until it appends a configuration.
    const isUsual = message.type === 'Tick' || effects.persist !== null;
    if (!isUsual && rounds.beginsIdly(shadow.id, term)) {
      throw violated(
        'S16.round',
        msg`${shadow} begins an extra heartbeat round in term ${ref.term(term)}, although no read waits for one`,
      );
    }

    for (let n = 0; n < effects.replies.length; n += 1) {
      const { type, id, result } = effects.replies[n]!;
      if (type !== 'ReadReply') continue;
      this.#ended.push(id);
      if (result.outcome === 'ready' && !this.#isLeased(step, id)) this.#checkRounds(step, id);
    }

    while (this.#ended.length > 0) rounds.ended(shadow.id, term, this.#ended.pop()!);
    if (isAlone && step.role === 'leader' && rounds.waitsIdly(shadow.id, term, read)) {
      throw violated(
        'S16.round',
        msg`${shadow} begins no heartbeat round in term ${ref.term(term)}, although a read waits for one`,
      );
    }
    if (this.#hasNewAnswer && step.role === 'leader') this.#checkDelay(step);
  }

  /**
   * Whether a lease allows answering the read at once. In runs where leases cannot be checked, the
   * member is trusted.
   */
  #isLeased(step: CoreStep, read: number): boolean {
    const { message, shadow, term } = step;
    if (message.type !== 'Read' || message.id !== read || message.mode !== 'lease') return false;
    if (this.#rounds.hasHandedOver(shadow.id, term)) return false;
    if (!this.#hasLeases) return true;
    const { now } = this.ledger;
    return this.#hasQuorum(step, (id) => id === shadow.id || now < (this.#promisedUntil[id] ?? 0));
  }

  #hasQuorum({ shadow, effects }: CoreStep, holds: Holds): boolean {
    if (isQuorum(shadow.configurations.latest!.configuration, holds)) return true;
    // Also try the previous configuration: the leader may have answered the read and then appended
    // a new configuration in the same step.
    const before = effects.persist === null ? null : this.ledger.configurationBefore;
    return before !== null && isQuorum(before, holds);
  }

  #checkDelay({ shadow, term, effects }: CoreStep): void {
    const read = this.#rounds.oldest(shadow.id, term);
    // The answer may have been counted in the configuration before the one that this step appends.
    if (read === undefined || effects.persist !== null) return;
    const { configuration } = shadow.configurations.latest!;
    if (!isQuorum(configuration, this.#rounds.confirming(shadow.id, term, read)!)) return;
    throw violated(
      'S16.round',
      msg`${shadow} lets a read wait in term ${ref.term(term)}, although a quorum has confirmed since the read arrived that it still leads`,
    );
  }

  #checkRounds(step: CoreStep, read: ReadKey): void {
    const { shadow, term } = step;
    const confirms = this.#rounds.confirming(shadow.id, term, read);
    if (confirms === null || this.#hasQuorum(step, confirms)) return;
    const { configuration } = shadow.configurations.latest!;
    throw this.violation(
      msg`${shadow} serves a read in term ${ref.term(term)}, but no quorum of ${ref.configuration(configuration)} has confirmed since the read arrived that it still leads`,
    );
  }

  onTransition({ shadow, vote, term, message }: CoreStep): void {
    const until = this.#promisedUntil[shadow.id] ?? 0;
    const isVote = vote !== 0 && (vote !== shadow.vote || term !== shadow.term);
    if (!isVote || this.ledger.now >= until || isExempt(message)) return;
    throw this.violation(
      msg`${shadow} votes for ${ref.member(vote)} in term ${ref.term(term)}, but has promised a leader to vote for nobody else until ${seconds(until)}`,
    );
  }

  onInvoke(operation: ClientOperation): void {
    if (!operation.readOnly || !this.ledger.promises(operation.mode, operation.invokedAt)) return;
    this.#floors.set(operation.id, this.ledger.acknowledged);
  }

  onRead(
    shadow: MemberShadow,
    operation: ClientOperation | null,
    mode: ReadMode,
    readIndex: Index,
    appliedIndex: Index,
  ): void {
    if (operation === null || !this.ledger.promises(mode, operation.invokedAt)) return;
    const floor = this.#floors.get(operation.id);
    if (floor === undefined) return;
    const { now, leaderChangedAt } = this.ledger;
    if (floor > 0 && now - leaderChangedAt <= this.#recent) this.checks += 1;
    // Check the read index only for lease reads, which depend on clocks. For other reads, rule S17
    // checks that the read index covers all that was committed when the read arrived.
    if (appliedIndex >= floor && (mode !== 'lease' || readIndex >= floor)) return;
    const at =
      appliedIndex < floor
        ? msg`index ${ref.index(appliedIndex)}`
        : msg`read index ${ref.index(readIndex)}`;
    throw this.violation(
      msg`${shadow} served a ${mode} ${ref.operation(operation.id, 'read')} of client ${operation.client} at ${at}, but index ${ref.index(floor)} had been acknowledged to a client before the read began at ${seconds(operation.invokedAt)}`,
    );
  }

  onComplete(operation: ClientOperation): void {
    this.#floors.delete(operation.id);
  }
}

/** Returns a key for the read that arrives in this step, or null if none does. */
function readOf(message: Message): ReadKey | null {
  if (message.type === 'Read') return message.id;
  if (message.type !== 'Receive' || message.rpc.type !== 'ReadIndex') return null;
  return `${message.rpc.from}:${message.rpc.id}`;
}

/**
 * Whether a vote is exempt from the promise: a transfer releases the followers, and a repair
 * records a vote for the leader itself.
 */
function isExempt(message: Message): boolean {
  if (message.type !== 'Receive') return false;
  const { rpc } = message;
  return rpc.type === 'RequestVote' ? rpc.transfer : rpc.type !== 'PreVoteReply';
}
