/**
 * Tracks each effect of a simulated run from its commit to its completion. This plays the external
 * system when a member runs an effect, and checks rule S30.
 */

import type { Randomness, Stream } from '../../../../../sim/src/index.ts';
import {
  type Backlog,
  BrokenRule,
  MachineFailure,
  type MachineHost,
  msg,
  ref,
  shown,
} from '../../../../../sim/src/index.ts';
import { hash64 } from '../../../../codec/src/index.ts';
import {
  abandonmentOf,
  answerOf,
  BuiltInAnswer,
  decodeKey,
  decodeStored,
  decodeWritten,
  EffectError,
  type EffectRow,
  type EffectSpec,
  type EffectsRequest,
  type Ending,
  layoutOf,
  type Outcome,
  type Owner,
  Rejection,
  type Run,
  type Task,
} from '../../../../machine/src/index.ts';
import type { Checker } from '../checks/checker.ts';
import { fixedDraw } from '../inputs/inputs.ts';
import type { Progress } from '../progress.ts';
import { effectLabel, showEffect, showReturned } from '../view.ts';
import { abandonmentIn, Terms } from './abandonment.ts';
import { checkEmission } from './emission.ts';
import { planFailure, planFaultyRun, planQuickRun, type RunPlan } from './endings.ts';
import { type HarshEffects, REFUSED_RESULT } from './harsh-effects.ts';
import { discardsResult } from './step-effects.ts';
import { isBuiltIn } from './tasks.ts';
import type { Version } from './version.ts';

interface Effect {
  readonly key: string;
  readonly name: string;
  readonly input: unknown;
  readonly owner: Owner;
  readonly isOfEarlier: boolean;
  readonly emittedAt: number;
  /** The log indexes at which the effect was emitted and completed. */
  readonly from: number;
  until: number;
  dueAt: number;
  readonly runs: DrawnRun[];
  /** This is set once the effect can be abandoned. */
  terms?: Terms;
  /** Whether all its attempts fail, until it reaches a bound. */
  isDoomed?: boolean;
  /** The log index at which a command took the outcome, or 0, and how often that command failed. */
  resultAt: number;
  failedResults: number;
  hasEndedAbandoned?: boolean;
}

interface DrawnRun extends RunPlan {
  readonly effect: Effect;
  readonly host: MachineHost;
  readonly hasCommand: boolean;
  hasEnded: boolean;
  end(): void;
}

/** A member, and the index and date of the last entry that changed its rows. */
export interface Place {
  readonly host: MachineHost;
  readonly version: Version;
  readonly index: number;
  readonly date: number;
}

interface Parts {
  readonly randomness: Randomness;
  readonly checker: Checker;
  readonly progress: Progress;
  readonly harsh: HarshEffects | undefined;
  /** The date of the last entry, and the ms from there to the next timer. */
  date(): number;
  untilTimer(): number;
}

const ROWS = layoutOf('$effects').rows;
/** Each seed picks one of these probabilities, in ppm, for a run to be late or to fail. */
const TROUBLE = [50_000, 200_000, 500_000];
/** After this many runs an effect always succeeds, since each failure doubles the backoff. */
const MAX_TROUBLED_RUNS = 4;
/** In `share` ppm of seeds, effects pause after up to `after` emits, for up to `length` ms. */
const PAUSE = { share: 250_000, after: 30, length: 500 };
/** An upper bound on the difference between the members' clocks, in ms. */
const SKEW = 5000;

const REASONS = {
  timeout: 'the run timed out after it had reached the external system',
  failed: 'the run threw after it had reached the external system',
};

export class Effects {
  /** The number of effect runs that were checked. */
  checks = 0;
  readonly #parts: Parts;
  readonly #all = new Map<string, Effect>();
  readonly #unfinished = new Set<Effect>();
  readonly #running = new Set<DrawnRun>();
  readonly #pauses: { readonly from: number; until: number }[] = [];
  readonly #trouble: number;
  readonly #pauseAfter: number;
  /** How long an operator takes to resume the effects, in ms. */
  readonly pauseLength: number;
  #isHealed = false;

  constructor(parts: Parts) {
    const draw = parts.randomness.draw('effects', 0);
    this.#parts = parts;
    this.#trouble = draw.pick('trouble', TROUBLE);
    const hasPause = draw.chance('has pause', PAUSE.share) && parts.harsh === undefined;
    this.#pauseAfter = hasPause ? draw.between('pause', 1, PAUSE.after) : Infinity;
    this.pauseLength = draw.between('resume', 1, PAUSE.length);
  }

  /** Simulated clusters are never restored, so some runs fake a restore to test the pause. */
  get seemsRestored(): boolean {
    return this.#all.size >= this.#pauseAfter && this.#pauses.length === 0 && !this.#isHealed;
  }

  isPausedAt(index: number): boolean {
    return this.#pauses.some(({ from, until }) => from <= index && index < until);
  }

  /** Call this when a transaction is applied. `text` describes the transaction. */
  follow(task: Task, kept: Outcome, place: Place, text: () => string): void {
    const { index } = place;
    if (task.kind === 'bookkeeping' && task.name === 'pause' && !this.isPausedAt(index))
      this.#pauses.push({ from: index, until: Infinity });
    const isResumed = (task.subject as Partial<EffectsRequest>)?.effects?.[0] === 'resume';
    if (isResumed && kept.failure === null && this.isPausedAt(index))
      this.#pauses.at(-1)!.until = index;
    const ofResult = this.#all.get(task.call?.effect ?? '');
    if (ofResult !== undefined) this.#onResult(ofResult, task, kept, place);
    this.#parts.harsh?.follow(task, this.#unfinished, place.version.spec, index);

    for (const [name, bytes] of kept.writes) {
      if (!name.startsWith(ROWS)) continue;
      const key = decodeKey(name, ROWS.length) as string;
      const known = this.#all.get(key);
      const row = bytes && (decodeWritten(decodeStored(bytes).value) as EffectRow);
      if (row === null) this.#onEnd(known!, index);
      else this.#onWrite(known ?? this.#add(key, row, task, place, text), row, task, place, text);
    }
  }

  #onWrite(effect: Effect, row: EffectRow, task: Task, place: Place, text: () => string): void {
    const { index, host, version } = place;
    effect.dueAt = row.dueAt;
    this.#parts.harsh?.checkWrite(effect, row, index);
    if (row.attempts === undefined) return;
    // A later version may bound an effect that an earlier one has emitted without bounds.
    effect.terms ??= new Terms(
      showEffect(effect),
      version.spec.effects.get(row.name)!,
      row.emittedAt,
    );
    if (row.abandoned !== undefined && effect.terms.abandonedAt === Infinity) {
      const [label, { reason }] = [effectLabel(effect.key), abandonmentOf(row)!];
      host.note(label, () =>
        reason === 'cancelled'
          ? `${text()} commits, and cancels the effect ${label}`
          : `the effect ${label} has ${reason === 'final' ? 'failed for good' : `reached its ${reason}`}, and is abandoned`,
      );
    }
    effect.terms.follow(row, index, task.time, !isBuiltIn(task), hasFinalRun(effect));
  }

  #add(key: string, row: EffectRow, task: Task, place: Place, text: () => string): Effect {
    const { index, version, host } = place;
    const { name, dueAt } = row;
    const input = decodeWritten(row.input);
    const spec = version.spec.effects.get(name)!;
    const inherited = this.#all.get(task.call?.effect ?? '')?.owner;
    const show = (): string => showEffect({ key, name, input });
    const owner = checkEmission(row, { spec, task, inherited, index }, show);
    const effect: Effect = {
      key,
      name,
      input,
      owner,
      isOfEarlier: version.isEarlier,
      emittedAt: task.time,
      from: index,
      until: Infinity,
      dueAt,
      runs: [],
      resultAt: 0,
      failedResults: 0,
    };
    if (spec.onAbandoned !== undefined) effect.terms = new Terms(show(), spec, task.time);
    this.#all.set(key, effect);
    this.#unfinished.add(effect);
    this.#parts.progress.emitted(name, version.isEarlier);
    host.note(effectLabel(key), () => `${text()} commits, and emits ${showEffect(effect)}`);
    return effect;
  }

  #onResult(effect: Effect, task: Task, kept: Outcome, place: Place): void {
    const { name, call } = task;
    const { host, index, version } = place;
    const { returned, failure } = kept;
    const abandoned = effect.terms ? abandonmentIn(call!.call) : null;
    const outcome = abandoned ? 'the abandonment' : 'a result';
    const label = effectLabel(effect.key);
    const note = (fate: string): void =>
      host.note(label, () => `${outcome} of the effect ${label} ${fate} at index ${index}`);
    if (failure !== null) {
      effect.failedResults += 1;
      note('makes its command fail');
      if (abandoned && !version.isEarlier)
        version.effects.checkAbandonment(this.#parts.checker, effect, abandoned);
      // Other failures are findings at once.
      if (answerOf(kept)[1] === 'DUPLICATE_KEY') this.#onDuplicateKey(effect, task, place);
    } else if (returned instanceof BuiltInAnswer) note('is ignored');
    else {
      const how = returned instanceof Rejection ? showReturned(returned) : 'it changes nothing';
      note(discardsResult(task, kept) ? `is discarded by ${name} (${how})` : 'takes effect');
      if (effect.resultAt > 0) {
        const places = msg`at index ${ref.index(effect.resultAt)}, and another at ${ref.index(index)}`;
        throw new BrokenRule(
          'S30.result',
          msg`${showEffect(effect)}, has had one outcome ${places}`,
        );
      }
      effect.resultAt = index;
      effect.hasEndedAbandoned = abandoned !== null;
      if (abandoned) effect.terms!.checkDelivery(abandoned, effect.runs.length, index);
    }
  }

  /** It is a finding once the clients have ended, if nothing else could remove the row. */
  #onDuplicateKey(effect: Effect, { name }: Task, { index, version }: Place): void {
    const { maxAttempts, maxAge } = version.spec.effects.get(effect.name) ?? {};
    const mayEnd =
      (maxAttempts ?? maxAge) !== undefined ||
      this.#unfinished.values().some(({ failedResults }) => failedResults === 0);
    const problem = `command ${name} fails with DUPLICATE_KEY when it receives a result, so the effect ${effect.name} is retried for as long as the conflicting row exists.`;
    const advice = 'Check for that row in the command, and return or reject instead of writing';
    if (this.#isHealed && !mayEnd && !version.isEarlier) {
      const finding = { problem: `The ${problem}`, advice: `${advice}.`, effect: effect.name };
      if (version.spec.timers.size === 0 || this.#parts.untilTimer() === Infinity)
        throw new MachineFailure(index, 'MACHINE.effect', { ...finding, operation: name });
      // A timer may remove the row after the end of the run.
      this.#parts.progress.leftOpen(
        effect.key,
        `result of ${effect.name}`,
        `a run ended while the ${problem} ${advice}`,
      );
    }
    this.#parts.checker.watch.warn(`result ${name}`, () => `the ${problem} ${advice}`);
  }

  #onEnd(effect: Effect, index: number): void {
    effect.until = index;
    this.#unfinished.delete(effect);
    this.#parts.progress.closed(effect.key);
    if (effect.hasEndedAbandoned || (effect.terms === undefined && hasFinalRun(effect))) return;
    const succeeded = effect.runs.filter(({ ending, hasEnded }) => hasEnded && ending === 'result');
    if (succeeded.some(({ hasCommand }) => !hasCommand || effect.resultAt > 0)) return;
    const lack =
      succeeded.length === 0
        ? 'no run has succeeded'
        : 'its onResult command has received no result';
    throw new BrokenRule(
      'S30.result',
      msg`${showEffect(effect)}, ends at index ${ref.index(index)}, although ${lack}`,
    );
  }

  /** Takes the place of the handler of an effect. Returns the function that aborts the run. */
  perform(given: Run, place: Place, done: (ending: Ending) => void): () => void {
    const { host, version, index } = place;
    const effect = this.#checkStart(given, place);
    const { name, key, input, runs } = effect;
    effect.terms?.checkStart(given, host, index, place.date);
    const stream = this.#parts.randomness.own('effect', hash64(key).lo >>> 0, runs.length);
    const { result, misfit } = version.effects.resultOf(name, input, () =>
      fixedDraw(stream.between(1, 0xffff)),
    );
    const plan = misfit === null ? this.#plan(effect, place, stream) : UNFIT;
    const isReached = plan.ending !== 'unreached';
    const label = effectLabel(key);
    host.note(label, () => {
      const how = isReached ? ', and reaches the external system' : '';
      return `${host.name} runs the effect ${label}${runs.length > 0 ? ' again' : ''}${how}`;
    });

    const earlier = isReached ? runs.findLast(({ ending }) => ending !== 'unreached') : undefined;
    if (!version.isEarlier) {
      this.#parts.checker.index = index;
      this.#parts.checker.call('onEffect', {
        name,
        operation: () => showEffect(effect),
        misfit,
        isOfEarlier: effect.isOfEarlier,
        repeat: earlier === undefined ? null : explainRepeat(earlier, host),
        mayRepeat: version.effects.mayRepeat(name),
      });
    }

    const ending =
      plan.ending === 'result' ? { result: plan.isRefused ? REFUSED_RESULT : result } : null;
    const run: DrawnRun = {
      ...plan,
      effect,
      host,
      hasCommand: version.spec.effects.get(name)?.onResult !== undefined,
      hasEnded: false,
      end: () => {
        if (!this.#running.delete(run)) return;
        run.hasEnded = true;
        const how = (): string =>
          ending ? `returns ${shown(ending.result)}` : FAILURES[plan.ending];
        host.note(label, () => `the run of the effect ${label} on ${host.name} ${how()}`);
        const message = ending ? '' : `the simulated run ${how()}`;
        done(ending ?? { thrown: plan.error ? new EffectError(message, plan.error) : message });
      },
    };
    runs.push(run);
    this.#running.add(run);
    host.after(plan.delay, run.end);
    return () => {
      this.#running.delete(run);
      host.note(label, () => `the run of the effect ${label} on ${host.name} is aborted`);
    };
  }

  /** Call this after a member has applied an entry. */
  checkAborts({ host, index }: Place): void {
    for (const { host: where, effect } of this.#running) {
      if (where !== host || effect.terms?.abandonedAt !== index) continue;
      throw new BrokenRule(
        'S30.bound',
        msg`${host} goes on running ${showEffect(effect)}, after it was abandoned at index ${ref.index(index)}`,
      );
    }
  }

  #plan(effect: Effect, { host, version }: Place, stream: Stream): RunPlan {
    const { harsh } = this.#parts;
    const spec = version.spec.effects.get(effect.name)!;
    harsh?.checkStart(effect);
    if (harsh && !this.#isHealed) return harsh.plan(effect, spec, host.effectGrace!, stream);
    const plan = this.#usualPlan(effect, spec.timeout, stream);
    if (plan.ending === 'result' || plan.ending === 'timeout') return plan;
    const error = version.effects.errorOf(effect.name, effect.input, stream);
    return error ? { ...plan, error } : plan;
  }

  #usualPlan(effect: Effect, timeout: number, stream: Stream): RunPlan {
    const { runs, terms } = effect;
    if (!this.#isHealed && terms?.isNear(this.#parts.date()))
      effect.isDoomed ??= stream.chance(this.#trouble / 2);
    if (effect.isDoomed) return planFailure(stream, timeout);
    const mayBeTroubled = !this.#isHealed && runs.length < MAX_TROUBLED_RUNS;
    return mayBeTroubled && stream.chance(this.#trouble)
      ? planFaultyRun(stream, timeout, this.#parts.untilTimer)
      : planQuickRun(stream, timeout);
  }

  #checkStart({ name, key, input }: Run, { host, version, index }: Place): Effect {
    this.checks += 1;
    const effect = this.#all.get(key);
    const starts = msg`${host} runs ${showEffect({ key, name, input })}, at index ${ref.index(index)}`;
    if (effect === undefined || index < effect.from)
      throw new BrokenRule(
        'S30.commit',
        msg`${starts}, although no effect with its key is committed`,
      );
    if (index >= effect.until)
      throw new BrokenRule(
        'S30.commit',
        msg`${starts}, after its end at ${ref.index(effect.until)}`,
      );
    if (name !== effect.name || shown(input, Infinity) !== shown(effect.input, Infinity))
      throw new BrokenRule('S30.commit', msg`${starts}, where the log has ${showEffect(effect)}`);
    if (this.isPausedAt(index))
      throw new BrokenRule('S30.paused', msg`${starts}, although effects are paused`);

    for (const run of this.#running) if (!run.host.isUp) this.#running.delete(run);
    const running = [...this.#running].flatMap((one) => (one.host === host ? one.effect : []));
    if (running.includes(effect))
      throw new BrokenRule('S30.concurrency', msg`${starts}, while its earlier run goes on`);
    const spec = version.spec.effects.get(name);
    // Slots are taken with the grants, so the runs of spare slots may begin before the usual ones.
    const excess =
      spec &&
      whyNoSlot(effect, running, {
        ...spec,
        concurrency: spec.concurrency + spec.spareSlots,
        spareSlots: 0,
      });
    if (excess) throw new BrokenRule('S30.concurrency', msg`${starts}, while ${excess}`);
    return effect;
  }

  /** Whether a command has refused a result of the effect, which its bound may then end. */
  mayLoseResult(key: string): boolean {
    const { failedResults, terms } = this.#all.get(key)!;
    return failedResults > 0 && terms?.isBounded === true;
  }

  /**
   * The earliest date at which a member could start or abandon an effect. `active` are the keys of
   * its runs, and `isExpiring` tells whether it waits for an expiry that it has proposed. While it
   * `isHeld` for a handover, it starts nothing.
   */
  firstDueAt(
    { index, version }: Place,
    active: ReadonlySet<string>,
    { isExpiring, isHeld }: { isExpiring: boolean; isHeld: boolean },
  ): number {
    if (this.isPausedAt(index)) return Infinity;
    const running = Array.from(active, (key) => this.#all.get(key)!);
    let first = Infinity;
    for (const effect of this.#unfinished) {
      const { key, name, from, dueAt, terms } = effect;
      if (terms && from <= index && !isExpiring) first = Math.min(first, terms.expiresAt);
      if (isHeld || from > index || dueAt >= first || active.has(key)) continue;
      if (whyNoSlot(effect, running, version.spec.effects.get(name)) === null) first = dueAt;
    }
    return first;
  }

  heal(): void {
    this.#isHealed = true;
    for (const { host, end } of this.#running) if (host.isUp) host.after(0, end);
  }

  get areWaiting(): boolean {
    return this.backlog().left() > 0;
  }

  /**
   * An effect whose `onResult` command fails counts as done, since the cluster has done its part.
   */
  backlog(): Backlog {
    let waiting = Array.from(this.#all.values(), (effect) => ({
      effect,
      failed: effect.failedResults,
    }));
    const left = (): number => {
      waiting = waiting.filter(
        ({ effect, failed }) => effect.until === Infinity && effect.failedResults === failed,
      );
      return waiting.length;
    };
    const wait = (): number => {
      const dueAt = waiting.reduce((first, { effect }) => Math.min(first, effect.dueAt), Infinity);
      // A failure that is not committed yet may add one more backoff.
      return Math.max(0, dueAt - this.#parts.date()) + MAX_BACKOFF + PAUSE.length + SKEW;
    };
    return { left, wait, describe: () => `${showEffect(waiting[0]!.effect)}, still waits` };
  }
}

function whyNoSlot(
  { name, owner }: Effect,
  running: readonly Effect[],
  spec: Pick<EffectSpec, 'concurrency' | 'concurrencyPerOwner' | 'spareSlots'> | undefined,
): string | null {
  const { concurrency = 1, concurrencyPerOwner = 1, spareSlots = 0 } = spec ?? {};
  const others = running.filter((one) => one.name === name);
  const own = others.filter((one) => one.owner === owner).length;
  if (own >= concurrencyPerOwner) return `${own} other runs of its owner go on, which is the most`;
  if (others.length < concurrency + (own === 0 ? spareSlots : 0)) return null;
  return `${others.length} other runs go on, although its concurrency is ${concurrency}`;
}

const hasFinalRun = ({ runs }: Effect): boolean =>
  runs.some(({ error, hasEnded }) => hasEnded && error?.final);

/** The longest backoff of an effect that the manual allows, in ms. */
const MAX_BACKOFF = 300_000;

/** The outcome on an earlier version that cannot run the effect, which then awaits the upgrade. */
const UNFIT: RunPlan = { ending: 'unreached', delay: 0 };

const FAILURES = {
  result: '',
  unreached: 'throws before it has reached the outside',
  failed: 'throws',
  timeout: 'times out',
};

/** Explains why an effect ran again after it had already reached the external system. */
function explainRepeat({ host, ending, hasEnded, effect }: DrawnRun, next: MachineHost): string {
  const { name } = host;
  const hasFailed = hasEnded && (ending === 'timeout' || ending === 'failed');
  const cause = host.isUp ? 'ceased to lead' : 'went down';
  const lost =
    effect.failedResults > 0
      ? 'the command for its result failed'
      : `${name} ${cause} before the outcome was committed`;
  return `${name} ran it, ${hasFailed ? REASONS[ending] : lost}, and ${next.name} ran it again`;
}
