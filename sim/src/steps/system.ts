/**
 * A Raft cluster in steps without time, as a system for a run: executes the steps of a schedule one
 * after another with real members. A step without an effect (no such message, a member that is
 * down) does not count as an event.
 */

import type { MemberChange } from '../../../packages/core/src/index.ts';
import type { ClientRequest } from '../../../packages/replica/src/index.ts';
import { type PlayOptions, rangeOf } from '../engine/result.ts';
import { countIfFault } from '../engine/scheduled-faults.ts';
import { inconclusive, outcomeOfError, PASS, type RunOutcome } from '../engine/stop-reason.ts';
import type { Phase, System, Wait } from '../engine/system.ts';
import type { Observer } from '../plan/observer.ts';
import type { Plan } from '../plan/plan.ts';
import { assertHistory } from '../properties/history.ts';
import { Rulebook } from '../properties/rulebook.ts';
import { memberEntry } from '../raft/bootstrap.ts';
import type { SimMember } from '../raft/member.ts';
import { Trace } from '../raft/trace.ts';
import { Violation } from '../violations/violation.ts';
import { kvSubject } from '../workloads/kv.ts';
import { ScheduleClients } from './clients.ts';
import { ClockReadings } from './clocks.ts';
import { EXPECTED_STEP, parseStep } from './parse.ts';
import type { ScheduledChange, ScheduleStep } from './step.ts';
import { ScheduleWorld } from './world.ts';

/** Rules that a stale read violates. */
const STALE_READ_RULES: ReadonlySet<string> = new Set(['S16', 'LIN']);
const BEYOND_BOUND =
  'a read under a lease was stale, but the clock values in this schedule exceed the drift bound that leases assume';

export class StepsSystem implements System {
  readonly world: ScheduleWorld;
  readonly clients: ScheduleClients;
  readonly trace: Trace | null;
  readonly #readings = new ClockReadings();
  readonly #rulebook: Rulebook;
  readonly #choose: (() => void) | undefined;
  readonly #faults: Record<string, number> = {};
  /** Number of executed steps. */
  #taken = 0;

  /**
   * `plan` must have a schedule (a list of steps). A search also passes `choose`, a callback that
   * picks and executes steps while the run is in progress.
   */
  constructor(plan: Plan, { record, rules, machine }: PlayOptions, choose?: () => void) {
    this.#choose = choose;
    this.world = new ScheduleWorld({
      plan,
      machine: machine ?? kvSubject.machine,
      keepChoices: record?.choices === true,
      answered: (submitted) => this.clients.answered(submitted),
    });
    this.clients = new ScheduleClients(this.world);
    this.#rulebook = new Rulebook(this.world, rules && { only: rules });
    const range = rangeOf(record?.trace);
    this.trace = range && new Trace(this.world, range);
  }

  start(earlyObservers: readonly Observer[], observers: readonly Observer[]): void {
    const trace = this.trace === null ? [] : [this.trace];
    const before = [this.clients, this.#readings, ...trace, ...earlyObservers];
    this.world.start([...before, this.#rulebook, ...observers]);
  }

  /** Executes the steps; there is no time to wait for. */
  advance({ isMet }: Wait): boolean {
    const { schedule = [] } = this.world.plan;
    while (this.#taken < schedule.length) {
      const text = schedule[this.#taken]!;
      this.#taken += 1;
      const step = parseStep(text);
      if (step === null) throw new Error(`${text}: ${EXPECTED_STEP}`);
      this.take(step);
      if (isMet?.()) return true;
    }
    this.#choose?.();
    return false;
  }

  take(step: ScheduleStep): void {
    this.world.step(() => {
      const isPerformed = this.#perform(step);
      if (isPerformed) countIfFault(this.#faults, step.step);
      return isPerformed;
    });
  }

  /** Nothing happens without a step here, so liveness cannot be checked. */
  // biome-ignore lint/correctness/useYield: it waits for nothing.
  *heal(): Phase<RunOutcome> {
    return PASS;
  }

  checkHistory(): RunOutcome {
    const verdict = assertHistory(this.clients.history(), { blackBox: false });
    return verdict.outcome === 'inconclusive' ? inconclusive(verdict.reason) : PASS;
  }

  /** Clocks move freely here, but leases guarantee nothing if clocks drift more than assumed. */
  outcomeOfError(thrown: unknown): RunOutcome {
    const isStale = thrown instanceof Violation && STALE_READ_RULES.has(thrown.rule);
    const { hasLeaseReads } = this.#readings;
    return isStale &&
      hasLeaseReads &&
      !this.#readings.isPossible(this.world.plan.raft.clockDriftBound)
      ? inconclusive(BEYOND_BOUND)
      : outcomeOfError(thrown);
  }

  supports(): boolean {
    return false;
  }

  counts(): ReturnType<System['counts']> {
    return {
      faults: {},
      strikes: this.#faults,
      rules: this.#rulebook.checks(),
      messages: { ...this.world.delivered },
      sometimes: this.#rulebook.sometimes(),
    };
  }

  #perform(step: ScheduleStep): boolean {
    const { world } = this;
    if ('ordinal' in step) {
      const [from, to] = [this.#named(step.from).id, this.#named(step.to).id];
      if (step.step === 'drop') return world.drop(from, to, step.type, step.ordinal);
      return world.deliver(from, to, step.type, step.ordinal, step.step === 'duplicate');
    }

    if (step.step === 'spawn') return world.spawn(step.member);
    const member = this.#named(step.member);
    switch (step.step) {
      case 'tick':
        return world.tick(member);
      case 'clock':
        world.moveClock(member, step.shows);
        return true;
      case 'persisted':
        return world.persisted(member);
      case 'crash':
        return world.crash(member, step.kept > 0 ? 'kept' : 'dropped', step.kept);
      case 'tear':
        return world.crash(member, 'torn', 0);
      case 'restart':
        return member.replica === null && world.roster.boot(member);
      case 'propose':
        return this.clients.propose(member);
      case 'session':
        return this.clients.openSession(step.client, step.timeout, member);
      case 'put':
      case 'get':
      case 'lease-get':
        return this.clients.operate(
          step.client,
          step.operation,
          { type: step.step, key: step.key },
          member,
        );
      case 'expire': {
        const { client, operation, key, ttl } = step;
        return this.clients.operate(client, operation, { type: 'put', key, ttl }, member);
      }
      case 'add':
      case 'remove': {
        const { step: change, subject } = step;
        return this.#change(member, [{ change, subject }], 'single');
      }
      case 'change':
        return this.#change(member, step.changes, step.mode);
      case 'transfer':
        return this.#sendOperatorRequest(member, {
          type: 'TransferLeadership',
          target: this.#named(step.subject).id,
        });
      case 'snapshot':
        return this.#sendOperatorRequest(member, { type: 'Snapshot' });
      case 'campaign':
        return world.campaign(member);
      case 'peer-down':
        return world.peerDown(member, this.#named(step.subject));
      case 'wipe':
        return world.wipe(member);
      case 'bit-rot':
      case 'record-rot':
      case 'state-rot':
      case 'memory-rot':
      case 'misdirected-write':
      case 'stale-read':
      case 'short-read':
      case 'read-error':
      case 'write-error':
      case 'fsync-failure':
        return world.spoil(member, step.step);
    }
  }

  #change(
    member: SimMember,
    changes: readonly ScheduledChange[],
    mode: 'single' | 'joint' | 'explicit',
  ): boolean {
    return this.#sendOperatorRequest(member, {
      type: 'ChangeMembership',
      changes: changes.map((change) => this.#changeOf(change)),
      mode,
      // A step takes effect at once, and does not wait for the voters' answers.
      force: true,
    });
  }

  #changeOf({ change, subject }: ScheduledChange): MemberChange {
    const { id, name, incarnation } = this.#named(subject);
    if (change === 'promote' || change === 'demote' || change === 'remove')
      return { type: change, id };
    const role = change === 'add' ? 'voter' : 'learner';
    return { type: 'add', member: memberEntry(id, name, incarnation, role) };
  }

  /** Sends an operator's request, and ignores the answer. */
  #sendOperatorRequest(member: SimMember, request: ClientRequest): boolean {
    return this.world.request(member, { request, answer: () => {} });
  }

  #named(name: string): SimMember {
    return this.world.member(Number(name.slice(1)));
  }
}
