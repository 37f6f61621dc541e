/**
 * L10, no temporary state lasts. A system passes the states that it sees in its healthy members,
 * several times per election timeout. The rule applies only while conditions stay the same, so
 * every change starts the measurement again.
 */

import type { MemberId, Raft, RaftConfig } from '../../../packages/core/src/index.ts';
import {
  type HeldState,
  StateAges,
  TEMPORARY_STATES,
} from '../../../packages/replica/src/index.ts';
import type { Micros } from '../time/clock.ts';
import { BOUNDS } from '../violations/bounds.ts';
import { msg, ref } from '../violations/text.ts';
import { Violation } from '../violations/violation.ts';

/** A state that is younger than this many election timeouts is normal under load. */
const ORDINARY_AGE = 3;
/** Nothing is pending once no state was older, and nobody was elected, for this many timeouts. */
const QUIET = 5;

export class LastingStates {
  /** The names of the states that were seen. */
  readonly held = new Set<string>();
  readonly #timeout: Micros;
  /** What the simulator sees, and what members report, are measured apart. */
  #ages = [new StateAges(), new StateAges()];
  #rounds = new Map<string, number>();
  #sampledAt: Micros = 0;
  #steadySince: Micros = 0;
  #busyAt: Micros = 0;
  #term = 0;
  #elections = 0;

  /** `timeout` is the longest election timeout. */
  constructor(timeout: Micros) {
    this.#timeout = timeout;
  }

  /** Whether nothing has been pending for a while. */
  get isQuiet(): boolean {
    // After an election, and even more after a second, the next one may take its time.
    const timeouts = [QUIET, 2 * QUIET][this.#elections] ?? BOUNDS.stateTimeouts;
    return this.#sampledAt - this.#busyAt >= timeouts * this.#timeout;
  }

  /** Whether conditions have stayed the same for long enough to tell. */
  get isJudged(): boolean {
    return (
      this.isQuiet || this.#sampledAt - this.#steadySince > BOUNDS.stateTimeouts * this.#timeout
    );
  }

  /** Called when a fault begins or ends, or the healthy members are others than before. */
  restart(now: Micros): void {
    this.#ages = [new StateAges(), new StateAges()];
    this.#rounds.clear();
    this.#sampledAt = now;
    this.#steadySince = now;
    this.#busyAt = now;
    this.#elections = 0;
  }

  /**
   * Describes a state that always returns under load, such as unapplied entries. It ends whenever
   * `index` reaches what `target` was when it began.
   */
  round(name: HeldState['name'], member: MemberId, index: number, target: number): HeldState {
    const key = `${name} ${member}`;
    if (index >= (this.#rounds.get(key) ?? 0)) this.#rounds.set(key, target);
    return { name, member, progress: this.#rounds.get(key)! };
  }

  /** The states of Raft cores. `leader` is one of the `healthy` ones. */
  *ofCores(leader: Raft, healthy: readonly Raft[], config: RaftConfig): Generator<HeldState> {
    const { configuration, commitIndex, currentTerm } = leader;
    const { followers, transferringTo } = leader.status();
    const isJoint = configuration.outgoing !== null;
    if (isJoint && configuration.autoLeave)
      yield { name: 'joint configuration', member: leader.id };
    if (transferringTo !== 0) yield { name: 'leadership transfer', member: leader.id };

    for (const { id, repairUntil, durableIndex, commitIndex: known } of healthy) {
      const entry = configuration.members.find((member) => member.id === id);
      const follower = followers.find((one) => one.id === id);
      if (entry === undefined || follower === undefined) continue;
      if (follower.state === 'snapshot') yield { name: 'sending a snapshot', member: id };
      // A member under repair acknowledges nothing, so only its own log shows how far it is.
      const index = Math.min(known, repairUntil > 0 ? durableIndex : follower.matchIndex);
      if (index < commitIndex) yield this.round('catch-up', id, index, commitIndex);
      if (repairUntil > leader.log.lastIndex) continue;
      if (repairUntil > 0) yield { name: 'repair', member: id };
      if (config.autoPromote && !isJoint && entry.role === 'learner' && !entry.demoted)
        yield { name: 'promotion', member: id };
      const own = configuration.members.find((member) => member.id === leader.id)?.priority ?? 0;
      if (entry.role === 'voter' && entry.priority > own)
        yield { name: 'preferred leader', member: id, progress: currentTerm };
    }
  }

  /** Counts an election if `term`, which has a leader, is a new one. */
  noteLeader(now: Micros, term: number): void {
    if (term <= this.#term) return;
    this.#term = term;
    this.#busyAt = now;
    this.#elections += 1;
    // Attempts that fail must back off, so their number grows only logarithmically.
    const timeouts = Math.ceil((now - this.#steadySince) / this.#timeout);
    if (this.#elections <= BOUNDS.steadyElections + (32 - Math.clz32(timeouts))) return;
    throw new Violation(
      'L10',
      msg`${this.#elections} leaders were elected within ${timeouts} election timeouts, the last in term ${ref.term(term)}, although nothing changed and a majority was healthy`,
    );
  }

  /** `seen` must end in time. `reported` are the members' own lists, which must make progress. */
  sample(now: Micros, seen: Iterable<HeldState>, reported: Iterable<HeldState> = []): void {
    const elapsed = now - this.#sampledAt;
    this.#sampledAt = now;
    const ages = [seen, reported].flatMap((all, at) => this.#ages[at]!.note(all, elapsed));
    for (const { held, stalledFor } of ages) {
      this.held.add(held.name);
      if (stalledFor >= ORDINARY_AGE * this.#timeout) this.#busyAt = now;
      if (stalledFor <= BOUNDS.stateTimeouts * this.#timeout) continue;
      throw new Violation(
        'L10',
        msg`the state "${held.name}" of ${ref.member(held.member)} has lasted for ${BOUNDS.stateTimeouts} election timeouts, although nothing changed and a majority was healthy; it should end when ${TEMPORARY_STATES[held.name].endsWhen}`,
      );
    }
  }
}
