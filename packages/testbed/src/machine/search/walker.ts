/**
 * The walker holds the current state of a search. It generates and takes each step that the search
 * asks for, remembers the path to this state, and reports each outcome to the guide.
 */

import type { Plan } from '../../../../../sim/src/index.ts';
import { type ChoiceLog, EventKind, TIMER_HORIZON } from '../../../../../sim/src/index.ts';
import { parseInput } from '../../../../machine/src/index.ts';
import { isValidCaller, listedCallers } from '../callers.ts';
import { ALL_CHECKS, Runner } from '../runner/runner.ts';
import type { Session } from '../runner/session.ts';
import {
  type CallStep,
  type EffectStep,
  hasWritten,
  type RunnerStep,
  type Taken,
  type WaitingEffect,
  type WaitStep,
} from '../runner/steps.ts';
import type { Version } from '../tables/version.ts';
import { isValidInput, operationNames } from '../workload.ts';
import type { Accepted, Burst } from './burst.ts';
import { Clients, type SavedClients } from './clients.ts';
import type { Features } from './features.ts';
import type { DrawnCall, Guide, Situation } from './guide.ts';
import { idOfCaller, Known } from './known.ts';
import { drawMix, drawOperation, drawWait, type Mix } from './mix.ts';
import type { Random } from './random.ts';
import { ReadSet, type Trace, traceOf } from './trace.ts';

/** A linked list of the steps that changed the state, from newest to oldest. */
interface Path {
  readonly step: RunnerStep;
  readonly previous: Path | undefined;
  /** The length excludes waits during which no timer ran. */
  readonly length: number;
  readonly trace: Trace;
}

export interface Checkpoint {
  readonly runner: Runner;
  readonly known: Known;
  readonly handlers: ReadonlySet<string>;
  readonly path: Path | undefined;
  /** The step that has led here. It may have been rejected. */
  readonly last: Trace | undefined;
  readonly clients: SavedClients | undefined;
}

interface Parts {
  readonly session: Session;
  readonly plan: Plan;
  readonly log: ChoiceLog;
  readonly random: Random;
  readonly guide: Guide;
  readonly features: Features;
}

/**
 * An operation's first calls are all checked for lookups and module state; later ones are sampled.
 */
const WATCHED_CALLS = 20;
/** If a wait causes more than `most` timer runs, later waits are limited to about `usual` runs. */
const RUNS_IN_WAIT = { usual: 30, most: 1500 };
/** The search fails an effect up to its `maxAttempts` only if that takes at most this many steps. */
const MAX_FAILURES = 30;
/** Copying this many rows costs about one operation. */
const COPIED_ROWS = 200;
/** An initial state with more rows is written only once, and then copied. */
const FEW_ROWS = 50;

/**
 * Clock skews in ms. Any step may run on a new leader, whose clocks differ from the old leader's.
 */
const SKEWS = [-30_000, -1_500, -200, 200, 1_500, 30_000];
const SKEWED_SHARE = 0.25;

export class Walker implements Situation {
  runner!: Runner;
  known!: Known;
  mix!: Mix;
  /** The drawn calls that have changed rows since `begin`, which a burst can repeat. */
  accepted: Accepted[] = [];
  longest = 0;
  /** The last step in which a handler has run. */
  last: Trace | undefined;
  readonly #parts: Parts;
  readonly #largeStarts = new Map<Version, Checkpoint>();
  #path: Path | undefined;
  /** The step that has begun, and is not on the path yet. */
  #running: RunnerStep | undefined;
  #clients: Clients | undefined;
  #burst: Burst | undefined;
  #listed: readonly unknown[] | null | undefined;
  /** A wait may end at most this many ms after the next timer's deadline. */
  #maxDelay = TIMER_HORIZON;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  get spec(): Situation['spec'] {
    return this.runner.version.spec;
  }

  get time(): number {
    return this.runner.time;
  }

  callers(): readonly unknown[] | null {
    this.#listed ??= listedCallers(this.#parts.session.application, this.runner);
    return this.#listed;
  }

  get length(): number {
    return this.#path?.length ?? 0;
  }

  /** The last step that has changed the state. */
  get lastChange(): Trace | undefined {
    return this.#path?.trace;
  }

  get steps(): RunnerStep[] {
    const steps: RunnerStep[] = this.#running ? [this.#running] : [];
    for (let at = this.#path; at !== undefined; at = at.previous) steps.push(at.step);
    const isUpgrading = this.#running !== undefined && 'upgrade' in this.#running;
    // A final upgrade is added, since only a sequence with one replays on the earlier version.
    if (this.runner.version.isEarlier && !isUpgrading) steps.unshift({ upgrade: true });
    return steps.reverse();
  }

  /** Goes to a checkpoint, or else to the initial state of a version. */
  begin(start: Checkpoint | Version): void {
    const { session, plan, random, guide } = this.#parts;
    const from = 'runner' in start ? start : this.#largeStarts.get(start);
    this.runner = new Runner(session, from?.runner ?? (start as Version));
    this.known = new Known(from?.known ?? guide.sources);
    [this.#path, this.accepted, this.#listed] = [from?.path, [], undefined];
    this.last = from?.last;
    // Reset these, since a failure may have interrupted a step or a burst of calls.
    [this.#running, this.#burst] = [undefined, undefined];
    session.overhead += 0.1 + this.runner.rows.size / COPIED_ROWS;
    this.#clients =
      session.application.workload && new Clients(session, plan, random, from?.clients);
    if (from === undefined) this.#start(start as Version);
    this.changeMix();
  }

  #start(version: Version): void {
    this.#observe(this.runner.start(ALL_CHECKS));
    if (this.runner.rows.size > FEW_ROWS)
      this.#largeStarts.set(version, { ...this.checkpoint(), clients: undefined });
  }

  isAt({ path }: Checkpoint): boolean {
    return this.#path === path;
  }

  checkpoint(): Checkpoint {
    const { session } = this.#parts;
    session.overhead += this.runner.rows.size / COPIED_ROWS;
    const [runner, known] = [new Runner(session, this.runner), new Known(this.known)];
    return {
      runner,
      known,
      handlers: known.handlers,
      path: this.#path,
      last: this.last,
      clients: this.#clients?.saved,
    };
  }

  changeMix(): void {
    const { session, plan, random, guide } = this.#parts;
    this.mix = drawMix(random, this, session.application.spec, plan.workload.operations);
    guide.noise = this.mix.noise;
    guide.plainness = this.mix.plainness;
  }

  upgrade(): void {
    this.#take({ upgrade: true });
    this.accepted = [];
    this.changeMix();
  }

  get awaitsResult(): boolean {
    return this.runner.waiting.some(this.#hasCommand);
  }

  /** Effects with a command are preferred, since completing any other effect runs no user code. */
  readonly #hasCommand = ({ name, attempts }: WaitingEffect): boolean =>
    attempts !== undefined || this.spec.effects.get(name)?.onResult !== undefined;

  endEffect(): void {
    const [{ random, guide }, { waiting, version }] = [this.#parts, this.runner];
    const among =
      this.awaitsResult && random.chance(0.9) ? waiting.filter(this.#hasCommand) : waiting;
    const chosen = random.recent(among)!;
    if (chosen.attempts !== undefined && this.#mayAbandon(chosen)) return;
    const { key: effect, name, input } = chosen;
    const onResult = this.spec.effects.get(name)?.onResult;
    if (random.chance(onResult === undefined ? 0.3 : 0.03)) this.#fail(chosen);
    const sources =
      onResult !== undefined && random.chance(0.5) ? guide.sourcesFor(onResult, this) : undefined;
    const { result } = version.effects.resultOf(name, input, () => random, sources);
    this.#take({ effect, result });
  }

  #fail({ key: effect, name, input }: WaitingEffect): void {
    const error = this.runner.version.effects.errorOf(name, input, this.#parts.random);
    this.#take({ effect, fails: true, ...error });
  }

  /** Returns false if the effect is to get a result instead, which may win over an abandonment. */
  #mayAbandon(chosen: WaitingEffect): boolean {
    const { key: effect, abandoned, mayReturn, ...terms } = chosen;
    const { random } = this.#parts;
    if (abandoned !== undefined) {
      if (mayReturn && random.chance(0.3)) return false;
      this.#take({ effect, abandons: true });
      return true;
    }
    if (random.chance(0.5)) return false;

    const { attempts = 0, maxAttempts = Infinity, expiresAt } = terms;
    const left = maxAttempts - attempts;
    // A single failure leaves an effect that may have run, for a later cancellation.
    const failures = left <= MAX_FAILURES && random.chance(0.5) ? left : Number(random.chance(0.7));
    for (let n = 0; n < failures; n += 1) this.#fail(chosen);
    if (failures < left && expiresAt !== undefined && random.chance(0.5))
      this.wait({ wait: Math.max(0, expiresAt - this.time) });
    const isAbandoned = this.runner.waiting.some((one) => one.key === effect && one.abandoned);
    if (isAbandoned && random.chance(0.7)) this.#take({ effect, abandons: true });
    return true;
  }

  /** Takes an effect's step from another sequence, or else a drawn one if it does not fit here. */
  endEffectAs({ effect, result, abandons }: EffectStep): void {
    const { waiting, version } = this.runner;
    const own = waiting.find(({ key }) => key === effect);
    if (abandons && own?.abandoned) this.#take({ effect, abandons });
    else if (
      !abandons &&
      own?.mayReturn &&
      version.effects.misfitOf(own.name, own.input, result) === null
    )
      this.#take({ effect, result });
    else if (this.awaitsResult) this.endEffect();
  }

  wait(step: WaitStep = drawWait(this.#parts.random, this.runner, this.known)): void {
    const { runner } = this;
    const delay = runner.endOfWait(step) - runner.dueAt;
    if (delay > this.#maxDelay || !runner.mayWait(step)) return;
    const { transactions, dueAt } = this.#take(step);
    if (transactions.length <= RUNS_IN_WAIT.most || delay <= 0) return;
    const interval = Math.min(delay, runner.dueAt - dueAt) / transactions.length;
    this.#maxDelay = RUNS_IN_WAIT.usual * interval;
  }

  /** Invariants may scan all rows, so they are checked only at the end of a burst. */
  repeat(burst: Burst, maxCost: number): void {
    this.#burst = burst;
    while (!burst.isOver && this.#parts.session.cost < maxCost && this.call())
      burst.advance(this.accepted.at(-1)!.taken);
    this.#burst = undefined;
    this.runner.checkInvariants();
  }

  /** Returns whether a drawn call has changed rows. */
  call(f?: string): boolean {
    const clients = this.#clients;
    const drawn = clients
      ? clients.next(this, this.#burst !== undefined, this.#drawForWorkload)
      : this.#draw(f);
    if (drawn === undefined) {
      this.#parts.session.overhead += 1;
      return false;
    }
    return this.send(drawn);
  }

  /** Returns whether the call has changed rows. It must be valid. */
  send(drawn: DrawnCall): boolean {
    const clients = this.#clients;
    const taken = this.#take(drawn.call, drawn);
    if (taken.answer !== null) clients?.learn(drawn.call, taken.answer);
    if (!hasWritten(taken)) return false;
    if (this.mix.pace > 0) this.#take({ wait: this.mix.pace });
    if (clients?.hasHandedBack === false) return false;
    this.accepted.push({ call: drawn.call, free: drawn.free, taken });
    return true;
  }

  /** Returns undefined if a burst has no valid call left, or if clients can call nothing. */
  #draw(named?: string): DrawnCall | undefined {
    const { session, random, guide } = this.#parts;
    const next = this.#burst?.next();
    if (next !== undefined)
      return (named ?? next.call.f) === next.call.f && this.isValid(next.call) ? next : undefined;
    const f = named ?? drawOperation(random, this.mix, this.known, guide, session.parts.progress);
    return f === undefined ? undefined : guide.draw(f, this);
  }

  /** A workload gets calls of the current version, even while the earlier version is running. */
  readonly #drawForWorkload = (named?: string): DrawnCall => {
    const { session, random, guide } = this.#parts;
    const { spec } = session.application;
    const usual = this.runner.version.isEarlier ? undefined : this.#draw(named);
    const situation = { spec, known: this.known, time: this.time, callers: () => this.callers() };
    return usual ?? guide.draw(named ?? random.pick(operationNames(spec))!, situation);
  };

  /** A call that was altered, or drawn for another state, must be validated. */
  isValid(call: CallStep): boolean {
    const [{ caller }, { spec }] = [call, this.#parts.session.application];
    if (!isValidInput(this.spec, call)) return false;
    if (caller === undefined) return true;
    const known = this.known.callers.get(idOfCaller(caller));
    const listed = this.callers() ?? (known === undefined ? null : [known]);
    return (
      isValidCaller(spec, caller, listed) &&
      (listed !== null || parseInput(spec.caller!.schema, caller).ok)
    );
  }

  #take(unseeded: RunnerStep, drawn?: DrawnCall): Taken {
    const { session, random, log, guide, features } = this.#parts;
    const seed = random.seed();
    // A burst repeats the last few calls many times. Its calls get no clock skew, so that they stay
    // identical and can be printed as a loop.
    const maySkew = session.readsClocks && this.#burst === undefined;
    const skew = maySkew ? SKEWS[seed % (SKEWS.length / SKEWED_SHARE)] : undefined;
    const step = skew === undefined ? { seed, ...unseeded } : { seed, skew, ...unseeded };
    const { accepted = Infinity, rejected = 0 } =
      (drawn && session.parts.progress.countOf(drawn.call.f)) ?? {};
    const [isAlone, isEarly] = [this.#burst === undefined, accepted < WATCHED_CALLS];
    const repeats = isAlone && ((isEarly && rejected < WATCHED_CALLS) || random.chance(0.01));
    const isWatched = drawn !== undefined && isAlone && (isEarly || random.chance(0.1));
    const reads = new ReadSet();

    const { blockingCalls } = session;
    this.#running = step;
    const taken = this.runner.take(step, { invariants: isAlone, repeats }, reads.add);
    this.#running = undefined;
    if (drawn === undefined) session.overhead += 'effect' in step ? 1 : 0.1;
    else if (session.blockingCalls > blockingCalls) guide.profile(drawn.call.f).isSlow = true;
    if (isWatched) this.#learn(drawn, reads.sought, taken);
    const trace = traceOf(taken, reads, this.lastChange, drawn);
    this.#extendPath(taken, trace);
    if (drawn !== undefined || taken.transactions.length > 0) {
      this.last = trace;
      if (isAlone) features.observeReads(trace);
    }
    log.add(EventKind.ClientInvoke, 0, 0, this.runner.rows.size, seed);
    this.#observe(taken, drawn);
    return taken;
  }

  #extendPath(taken: Taken, trace: Trace): void {
    const { step, waited, transactions } = taken;
    // A model may change its state at a command that writes no row.
    const hasModel = this.#parts.session.application.config.model !== undefined;
    if ('f' in step && !hasWritten(taken) && !(hasModel && this.spec.commands.has(step.f))) return;
    const counts = 'f' in step ? hasWritten(taken) : waited === 0 || transactions.length > 0;
    this.#path = { step, previous: this.#path, length: this.length + Number(counts), trace };
    this.longest = Math.max(this.longest, this.length);
    this.#listed = undefined;
  }

  #learn(drawn: DrawnCall, names: readonly string[], { transactions, answer }: Taken): void {
    const [{ guide }, { f }] = [this.#parts, drawn.call];
    const { written = [] } = transactions.find(({ task }) => task.kind === 'command') ?? {};
    const hasSucceeded = this.spec.queries.has(f) ? answer?.[1] === undefined : written.length > 0;
    guide.learnLookups(drawn, names, this.known, hasSucceeded);
    if (written.length > 0) guide.profile(f).observeWrites(written);
  }

  #observe(taken: Taken, drawn?: DrawnCall): void {
    const [{ guide, features }, { transactions, emitted, answer }] = [this.#parts, taken];
    const call = answer !== null && answer[1] === undefined ? drawn?.call : undefined;
    const actor = call && guide.actorOf(call);
    if (call !== undefined) {
      const result = transactions.find(({ task }) => task.kind !== 'timer')?.outcome.returned;
      this.known.addCall(call, result, actor, hasWritten(taken));
    }
    for (const effect of emitted) this.known.addEffect(effect, actor);
    for (const one of transactions) features.observe(one, this.known, actor, drawn?.free ?? []);
  }
}
