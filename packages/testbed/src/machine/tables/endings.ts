/** Picks a random outcome for each run of an effect. The effect's real handler is never called. */

import type { Stream } from '../../../../../sim/src/index.ts';
import { FIRST_DATE, isRecord, withSubstitutes } from '../../../../../sim/src/index.ts';
import {
  type EffectErrorOptions,
  type Operation,
  parseInput,
  type Run,
  type Schema,
  type Spec,
} from '../../../../machine/src/index.ts';
import type { Checker } from '../checks/checker.ts';
import type { Draw, Sources } from '../inputs/dice.ts';
import { type Inputs, inputsOf } from '../inputs/inputs.ts';
import { showEffect } from '../view.ts';
import type { Abandoned } from './abandonment.ts';
import { clocksAt, seeded } from './seeded.ts';
import { mayUseKey } from './uses-key.ts';

export interface RunPlan {
  /** `unreached` throws before the external system gets the request, and `failed` afterwards. */
  readonly ending: 'result' | 'unreached' | 'failed' | 'timeout';
  /** The duration of the run, in ms. */
  readonly delay: number;
  /** The run throws an `EffectError` with these options. */
  readonly error?: EffectErrorOptions;
  /** The run returns what the schema of its result command refuses. */
  readonly isRefused?: true;
}

/** The longest durations of a normal, a failing and a slow run, in ms. */
const QUICK = 20;
const FAILURE = 100;
const SLOW = 1500;
const RETRY_AFTER = 3000;
/** Many attempts may be needed, since which results are valid can depend on the effect's input. */
const RESULT_ATTEMPTS = 1000;

export const planQuickRun = (stream: Stream, timeout: number): RunPlan => ({
  ending: 'result',
  delay: stream.below(Math.min(QUICK, timeout)),
});

export const planFailure = (stream: Stream, timeout: number): RunPlan => ({
  ending: stream.below(2) === 0 ? 'unreached' : 'failed',
  delay: stream.below(Math.min(FAILURE, timeout)),
});

/** `untilTimer` gives the ms until the next timer of the machine is due, or Infinity. */
export function planFaultyRun(stream: Stream, timeout: number, untilTimer: () => number): RunPlan {
  const after = (delay: number, ending: RunPlan['ending'] = 'result'): RunPlan =>
    delay < timeout ? { ending, delay } : { ending: 'timeout', delay: timeout };
  const afterTimer = (): RunPlan => {
    const wait = Math.max(0, Math.ceil(untilTimer()));
    return wait < timeout ? after(wait + stream.between(1, wait + FAILURE)) : slow();
  };
  const slow = (): RunPlan => after(stream.below(SLOW));
  const plans = [
    () => after(stream.below(FAILURE), 'unreached'),
    () => after(stream.below(FAILURE), 'failed'),
    slow,
    slow,
    afterTimer,
    () => after(stream.below(2 * timeout)),
  ];
  return plans[stream.below(plans.length)]!();
}

const withFixedValues = <T>(run: () => T): T =>
  withSubstitutes(
    seeded([0, 0], () => clocksAt(FIRST_DATE)),
    run,
  );

/**
 * The schemas of an effect and of its result may use the clock and randomness. Outside of a
 * transaction, the simulator only asks whether they accept an input, so fixed values serve.
 */
export function seededSchema(schema: Schema | undefined): Schema | undefined {
  if (schema === undefined) return undefined;
  const standard = schema['~standard'];
  const validate: typeof standard.validate = (input) =>
    withFixedValues(() => standard.validate(input));
  return Object.create(schema, {
    '~standard': { value: Object.create(standard, { validate: { value: validate } }) },
  });
}

const prepared = new WeakMap<Operation, Inputs>();

/** The inputs of an `onResult` command. */
export function resultInputsFor(path: string, command: Operation): Inputs {
  if (!prepared.has(command))
    prepared.set(command, inputsOf(path, { ...command, input: seededSchema(command.input) }));
  return prepared.get(command)!;
}

/** The effects of one version, as the simulator runs them. */
export class DrawnEffects {
  readonly #spec: Spec;
  readonly #prefix: string;
  /** The input generator of each `onResult` command, by the command's name. */
  readonly #inputs = new Map<string, Inputs>();
  readonly #mayRepeat = new Set<string>();

  /** `prefix` names the version. */
  constructor(spec: Spec, prefix: string) {
    this.#spec = spec;
    this.#prefix = prefix;
    for (const [name, { isIdempotent, run }] of spec.effects)
      if (isIdempotent || mayUseKey(run)) this.#mayRepeat.add(name);
  }

  /** Call this before `resultOf`. Throws UsageError if no result can be generated for an effect. */
  assertDrawable(): void {
    for (const { onResult } of this.#spec.effects.values()) {
      if (onResult === undefined) continue;
      const path = `${this.#prefix}commands.${onResult}`;
      const command = this.#spec.commands.get(onResult)!;
      this.#inputs.set(onResult, resultInputsFor(path, command));
    }
  }

  mayRepeat(name: string): boolean {
    return this.#mayRepeat.has(name);
  }

  /**
   * Draws the options of an `EffectError` for a failed run, or none. Only a definition that shows
   * signs of throwing one gets it: in the source of `run`, or by listing the reason `final`.
   */
  errorOf(
    name: string,
    input: unknown,
    draw: Pick<Stream, 'below'>,
  ): EffectErrorOptions | undefined {
    const effect = this.#spec.effects.get(name);
    if (effect === undefined) return undefined;
    const { run, onAbandoned } = effect;
    const accepts = (reason: string): boolean => this.#acceptsReason(name, input, reason);
    const source = String(run).includes('EffectError') ? String(run) : '';
    const isMentioned = /\bfinal\b(?!: *false)/.test(source);
    const mayBeFinal =
      onAbandoned === undefined
        ? isMentioned
        : accepts('final') && (isMentioned || !accepts('other'));
    if (mayBeFinal && draw.below(3) === 0) return { final: true };
    const mayAdvise = mayBeFinal || source !== '';
    return mayAdvise && draw.below(2) === 0
      ? { retryAfter: 1 + draw.below(RETRY_AFTER) }
      : undefined;
  }

  /** As on a member, a schema that does not know the reason `final` gets `maxAttempts`. */
  asDelivered(name: string, input: unknown, abandoned: Abandoned): Abandoned {
    const isKnown = abandoned.reason !== 'final' || this.#acceptsReason(name, input, 'final');
    return isKnown ? abandoned : { ...abandoned, reason: 'maxAttempts' };
  }

  #acceptsReason(name: string, input: unknown, reason: string): boolean {
    const command = this.#spec.commands.get(this.#spec.effects.get(name)?.onAbandoned ?? '');
    return refusalOf(name, command?.input, { input, reason, mayHaveRun: true }) === null;
  }

  /** Returns why this version cannot run an effect or accept this result, or null if it can. */
  misfitOf(name: string, input: unknown, result: unknown): string | null {
    const onResult = this.#spec.effects.get(name)?.onResult;
    const misfit = this.#misfitOfInput(name, input);
    if (misfit !== null || onResult === undefined) return misfit;
    return refusalOf(onResult, this.#spec.commands.get(onResult)!.input, { input, result });
  }

  /** Reports it if the current version cannot take an abandonment, so that the effect never ends. */
  checkAbandonment(
    checker: Checker,
    effect: Pick<Run, 'key' | 'name' | 'input'> & { readonly isOfEarlier: boolean },
    abandoned: Abandoned,
  ): void {
    const { name, input, isOfEarlier } = effect;
    const command = this.#spec.effects.get(name)?.onAbandoned;
    const misfit =
      command === undefined
        ? `this version has no effects.${name}.onAbandoned`
        : refusalOf(command, this.#spec.commands.get(command)!.input, { input, ...abandoned });
    const operation = (): string => showEffect(effect);
    const rest = { isOfEarlier, isAbandoned: true, repeat: null, mayRepeat: true };
    checker.call('onEffect', { name, operation, misfit, ...rest });
  }

  #misfitOfInput(name: string, input: unknown): string | null {
    const effect = this.#spec.effects.get(name);
    return effect ? refusalOf(name, effect.input, input) : `this version has no effect ${name}`;
  }

  /** Generates a result that `onResult` accepts. If none is found, `misfit` gives the reason. */
  resultOf(
    name: string,
    input: unknown,
    createDraw: () => Draw,
    sources?: Sources,
  ): { result: unknown; misfit: string | null } {
    const onResult = this.#spec.effects.get(name)?.onResult;
    const ofInput = this.#misfitOfInput(name, input);
    if (ofInput !== null || onResult === undefined) return { result: undefined, misfit: ofInput };

    const draw = createDraw();
    for (let left = RESULT_ATTEMPTS; ; left -= 1) {
      const drawn = this.#inputs.get(onResult)!(draw, sources);
      const result = isRecord(drawn) ? drawn.result : undefined;
      const misfit = refusalOf(onResult, this.#spec.commands.get(onResult)!.input, {
        input,
        result,
      });
      if (misfit === null || left === 0) return { result, misfit };
    }
  }
}

function refusalOf(name: string, schema: Schema | undefined, input: unknown): string | null {
  const parsed = withFixedValues(() => parseInput(schema, input));
  return parsed.ok ? null : `the schema of ${name} refuses it (${parsed.message})`;
}
