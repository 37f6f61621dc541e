/** A Raft cluster as a system for a run. */

import type { MemberId } from '../../../packages/core/src/index.ts';
import { unwrapped } from '../../../packages/replica/src/index.ts';
import { Clients } from '../clients/clients.ts';
import { hasBandwidth } from '../clients/flows.ts';
import { type PlayOptions, rangeOf } from '../engine/result.ts';
import { inconclusive, outcomeOfError, PASS, type RunOutcome } from '../engine/stop-reason.ts';
import type { Phase, System, Wait } from '../engine/system.ts';
import { faultNamed } from '../faults/index.ts';
import { checkedRunOf } from '../machine/checked-run.ts';
import { CLASS_COUNTS } from '../machine/class-counts.ts';
import { FinalReplay } from '../machine/final-replay.ts';
import { SampledStates } from '../machine/sampled-states.ts';
import { SpacedStates } from '../machine/spaced-states.ts';
import {
  type AnsweredQuery,
  type AppliedCommand,
  type CheckedRun,
  runUserCode,
  type Sampling,
  type UserSystem,
} from '../machine/system.ts';
import type { Observer } from '../plan/observer.ts';
import type { Plan } from '../plan/plan.ts';
import { Rulebook } from '../properties/rulebook.ts';
import { identityOf } from '../violations/identity.ts';
import { BrokenMachine } from '../violations/machine.ts';
import { upToLastAnswer } from '../workloads/history.ts';
import type { Subject } from '../workloads/kv.ts';
import { checkLargeSnapshot } from '../workloads/large-snapshot.ts';
import { subjectOf } from '../workloads/subject.ts';
import { checkWrongShapes } from '../workloads/wrong-shapes.ts';
import { Archive } from './archive/archive.ts';
import { ApplicationEnd } from './checkers/application-end.ts';
import { DisputeRules } from './checkers/dispute-rules.ts';
import { MajorityService } from './checkers/majority-service.ts';
import { OverloadRules } from './checkers/overload-rules.ts';
import { SlowLinkRules } from './checkers/slow-link-rules.ts';
import { Drill } from './drill/drill.ts';
import { WorkBounds } from './drill/work.ts';
import { isLivenessRule, livenessPhase } from './liveness.ts';
import { LivenessImpossible } from './liveness-core.ts';
import { Nemesis } from './nemesis.ts';
import { REPLAYED_ROLLOUT, Rollout, TABLES_ROLLOUT } from './rollout.ts';
import { SteadyRun } from './steady/steady-run.ts';
import { Trace } from './trace.ts';
import { World } from './world.ts';

/** Sampled checks are about a user's machine, so they leave out the rules about Raft. */
const SAMPLED_RULES = ['S18', 'S20'];

export class RaftSystem implements System {
  readonly world: World;
  readonly clients: Clients;
  readonly trace: Trace | null;
  readonly #subject: Subject;
  readonly #user: UserSystem | null;
  readonly #run: CheckedRun | null;
  readonly #nemesis: Nemesis;
  readonly #rulebook: Rulebook;
  readonly #states: SampledStates | null = null;
  /** Null unless the run has a drill. */
  readonly #work: WorkBounds | null;
  readonly #archive: Archive | null;
  /** Null unless the plan has `steady`. */
  readonly #steady: SteadyRun | null;
  #checked = 0;
  /** What the test of a class's large state adds to the counts of situations. */
  #ofLargeState: Readonly<Record<string, number>> = {};
  /** The commands of the newest entry that any member has begun to apply. */
  #latestAnswers: AppliedCommand[] = [];
  #latestQuery: AnsweredQuery | undefined;
  /** Counts of the checks after everything was healed. */
  #live: Readonly<Record<string, number>> = {};

  constructor(plan: Plan, own: UserSystem | undefined, options: PlayOptions) {
    const isSampled = plan.checks === 'sampled' && own !== undefined && !own.hasTables;
    const { record, rules = isSampled ? SAMPLED_RULES : undefined, machine } = options;
    const sampling: Sampling | undefined = isSampled
      ? { beforeRestore: (restoring) => this.#states!.beforeRestore(restoring) }
      : undefined;
    this.#user = own ?? null;
    const isUpgraded = (): boolean => this.world.roster.rollout?.isComplete ?? true;
    const latestDate = (): number => this.world.roster.wallClocks.latest();
    const { calls, clients } = plan.workload;
    const written = calls && { calls, clients };
    const setting = {
      isUpgraded,
      sampling,
      spacing: () => this.world.spacedStates,
      root: plan.root,
      latestDate,
      limits: plan.tables,
      written,
      onApplied: (applied: AppliedCommand): void => {
        if (this.#latestAnswers[0]?.index !== applied.index) this.#latestAnswers = [];
        this.#latestAnswers.push(applied);
      },
      onQueried: (answered: AnsweredQuery): void => {
        this.#latestQuery = answered;
      },
    };
    const checked = this.#user && checkedRunOf(this.#user, setting);
    this.#run = checked;
    this.#subject = subjectOf(plan, own && { ...own, ...checked }, machine, isSampled);
    this.world = new World({
      plan,
      machine: this.#subject.machine,
      keepChoices: record?.choices === true,
      digests: record?.digests,
    });
    this.world.rules = rules;
    if (checked?.before !== undefined) {
      const kind = own!.hasTables ? TABLES_ROLLOUT : REPLAYED_ROLLOUT;
      this.world.roster.rollout = new Rollout(checked.before, kind);
    }
    if (isSampled) this.#states = new SampledStates(this.world, checked!.replay!);
    this.clients = new Clients(this.world, this.#subject);
    this.#nemesis = new Nemesis(this.world, this.clients, faultNamed);
    this.#rulebook = new Rulebook(this.world, rules && { only: rules });
    // A state on disk has no digest while it is being replaced, and an archive needs every digest.
    const isReplayed = own !== undefined && !own.hasTables;
    if (isReplayed && rules === undefined && plan.state === undefined && !plan.archive) {
      const { onFewerChecks } = options;
      const onOmitting = (): void => {
        // Those so far cannot be compared with later ones, which leave out the machine.
        this.#rulebook.ledger.digests.length = 0;
        onFewerChecks!();
      };
      const replay = own.forRun === undefined ? null : new FinalReplay(checked!.replay!);
      this.world.spacedStates = new SpacedStates(this.world, onFewerChecks && onOmitting, replay);
    }
    this.#archive = plan.archive
      ? new Archive(this.world, plan.archive, this.#nemesis, this.#rulebook.ledger)
      : null;
    this.world.roster.archive = this.#archive;

    this.#work = plan.liveness && plan.drill ? new WorkBounds(plan) : null;
    this.#steady = plan.steady ? new SteadyRun(this.world, this.#nemesis, this.clients) : null;
    const range = rangeOf(record?.trace);
    this.trace = range && new Trace(this.world, range);
    this.world.network.trace = this.trace;
    this.world.clients = this.clients;
  }

  start(earlyObservers: readonly Observer[], observers: readonly Observer[]): void {
    const trace = this.trace === null ? [] : [this.trace];
    const overload = hasBandwidth(this.world.plan) ? new OverloadRules(this.world) : null;
    const service = [
      SlowLinkRules.of(this.world),
      MajorityService.of(this.world),
      DisputeRules.of(this.world),
      overload,
    ];
    const states = this.#states ?? this.world.spacedStates;
    const rules = [this.#rulebook, states, this.#work, this.#archive, ...service].filter(
      (one) => one !== null,
    );
    const steady = this.#steady === null ? [] : [this.#steady, this.#steady.health];
    const all = [...rules, ...steady];
    this.world.start([this.clients, ...trace, ...earlyObservers, ...all, ...observers]);
    this.#nemesis.schedule();
    this.world.roster.rollout?.schedule(this.#nemesis, this.world.randomness.draw('rollout', 0));
    this.#archive?.start();
    this.clients.start();
  }

  advance(wait: Wait): boolean | null {
    return this.world.advance(wait);
  }

  *work(isMet: Wait['isMet']): Phase<boolean> {
    if (this.#steady !== null) return yield* this.#steady.run(isMet);
    return yield { until: this.world.plan.duration, isMet };
  }

  *heal(): Phase<RunOutcome> {
    if (!this.world.plan.liveness) return PASS;
    const application = this.#run?.application;
    application?.heal();
    this.world.roster.wallClocks.heal();
    const verdict = yield* livenessPhase(this.#nemesis, this.#rulebook.ledger);
    if (verdict.outcome === 'inconclusive') return inconclusive(verdict.reason);
    this.#live = verdict.checks;
    const end = application && new ApplicationEnd(this.world, this.clients, application, verdict);
    if (end !== undefined) {
      yield* end.finishLiveQueries();
      yield* end.finishEffects();
    }
    if (this.#user?.settled !== undefined) yield* this.#settle(this.#user, verdict.core, end);
    if (this.#archive !== null) yield* this.#archive.finish(verdict.core);
    // The disks are audited before the drill, since its restarts could clean them up.
    this.#auditDisks(verdict.core);
    return this.#work === null ? PASS : yield* this.#drill(this.#work);
  }

  *#drill(work: WorkBounds): Phase<RunOutcome> {
    const timerRuns = (): number =>
      (this.#run?.observed().handlers ?? [])
        .filter(({ kind }) => kind === 'timer')
        .reduce((sum, { accepted }) => sum + accepted, 0);
    try {
      const checks = yield* new Drill(this.world, this.#nemesis, this.clients, timerRuns).run(work);
      this.#live = { ...this.#live, ...checks };
      return PASS;
    } catch (thrown) {
      if (thrown instanceof LivenessImpossible) return inconclusive(thrown.message);
      throw thrown;
    }
  }

  #auditDisks(settled: readonly number[] = []): void {
    for (const member of this.world.members) member.checks.auditDisk(settled.includes(member.id));
  }

  /**
   * Runs the user's `settled` check on the machine that has applied most. The others are equal, or
   * another rule is broken.
   */
  *#settle(own: UserSystem, core: readonly MemberId[], end?: ApplicationEnd): Phase<void> {
    yield { until: this.world.now + (own.settles ?? 0) * 1_000, isMet: null };
    // Timers may have emitted further ones meanwhile.
    if (end !== undefined) yield* end.finishEffects();
    const appliedBy = (id: MemberId): number => this.world.member(id).replica?.appliedIndex ?? 0;
    const latest = core.reduce((best, id) => (appliedBy(id) > appliedBy(best) ? id : best));
    const { machine } = this.world.member(latest);
    this.#live = { ...this.#live, settled: 1 };
    runUserCode('settled', () => own.settled?.(unwrapped(machine!)));
  }

  checkHistory(): RunOutcome {
    this.#auditDisks();
    const { changes } = this.#rulebook.ledger;
    for (const member of this.world.members) member.checks.checkWatches(changes);
    this.clients.checkWatches(changes);
    const { check } = this.#subject;
    if (check === null) return PASS;
    const history = this.clients.history();
    this.#checked = history.length;
    const verdict = check(history, this.world.plan.blackBox);
    if (verdict.outcome === 'inconclusive') return inconclusive(verdict.reason);
    // A scenario with written calls tests only those.
    const isClass = this.#user !== null && this.#user.forRun === undefined;
    if (isClass && this.world.plan.workload.calls === undefined) this.#checkClassAlone(this.#user!);
    return PASS;
  }

  #checkClassAlone(user: UserSystem): void {
    if (checkLargeSnapshot(user) > 1) this.#ofLargeState = { [CLASS_COUNTS.moreChunks]: 1 };
    if (this.#run!.inputSchemas!() === undefined) return;
    checkWrongShapes(
      user,
      this.clients.commands(),
      this.world.randomness.own('wrong shapes', 0, 0),
    );
  }

  checkHistorySoFar(): RunOutcome {
    const history = upToLastAnswer(this.clients.history(this.#latestAnswers, this.#latestQuery));
    const verdict = this.#subject.check?.(history, false);
    return verdict?.outcome === 'inconclusive' ? inconclusive(verdict.reason) : PASS;
  }

  finalChecks(): Record<string, boolean> {
    return this.#user?.settled ? { settled: 'settled' in this.#live } : {};
  }

  outcomeOfError(thrown: unknown): RunOutcome {
    const outcome = outcomeOfError(thrown, isLivenessRule);
    // If a state machine class has failed, look up the operation's name in the clients' history.
    // The stack cannot tell it, since such a class handles all commands in one method.
    const { cause } = Object(thrown) as Error;
    const operation = cause instanceof BrokenMachine ? this.clients.nameOf(cause.request) : null;
    if (operation === null || outcome.identity === undefined) return outcome;
    return { ...outcome, identity: identityOf({ ...outcome.identity, operation }) };
  }

  close(): void {
    this.#run?.close?.();
  }

  supports(): boolean {
    return true;
  }

  counts(): ReturnType<System['counts']> {
    const { handlers, warnings = [] } = this.#run?.observed() ?? {};
    return {
      faults: Object.fromEntries(this.#nemesis.counts),
      strikes: this.#nemesis.strikes,
      missedFaults: this.#nemesis.missedFaults,
      rules: {
        ...this.#rulebook.checks(),
        ...this.#run?.application?.checks(),
        ...(this.#archive && { S34: this.#archive.checks }),
        ...this.#live,
        ...(this.#steady && { L10: this.#steady.checks }),
        LIN: this.#checked,
      },
      messages: this.world.deliveredByType(),
      sometimes: { ...this.#rulebook.sometimes(), ...this.#ofLargeState, ...this.#run?.counts },
      ...(handlers !== undefined && { handlers }),
      ...(warnings.length > 0 && { warnings }),
    };
  }
}
