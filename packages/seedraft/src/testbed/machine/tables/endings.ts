/** Draws how a run of an effect ends. Its handler is never called. */
import type { Stream } from 'seedraft/sim';
import { parseInput, type Schema, type Spec } from '#machine';
import { FIRST_DATE, isRecord, withSubstitutes } from '#simulator';
import { fixedDraw, type Inputs, inputsOf } from '../inputs/inputs.ts';
import { seeded } from './seeded.ts';
import { mayUseKey } from './uses-key.ts';

export interface Course {
  /** `unreached` throws before the outside has got the request, and `failed` after that. */
  readonly ending: 'result' | 'unreached' | 'failed' | 'timeout';
  /** In ms. */
  readonly delay: number;
}

/** The ms within which a usual run, a failure and a slow run end. */
const QUICK = 20;
const FAILURE = 100;
const SLOW = 1500;
/** A command may take other results for each input, so that few of the drawn ones fit. */
const RESULT_ATTEMPTS = 1000;

export const quickCourse = (stream: Stream, timeout: number): Course => ({
  ending: 'result',
  delay: stream.below(Math.min(QUICK, timeout)),
});

/** `untilTimer` gives the ms until the next timer of the machine is due, or Infinity. */
export function troubledCourse(stream: Stream, timeout: number, untilTimer: () => number): Course {
  const after = (delay: number, ending: Course['ending'] = 'result'): Course =>
    delay < timeout ? { ending, delay } : { ending: 'timeout', delay: timeout };
  const afterTimer = (): Course => {
    const wait = Math.max(0, Math.ceil(untilTimer()));
    return wait < timeout ? after(wait + stream.between(1, wait + FAILURE)) : slow();
  };
  const slow = (): Course => after(stream.below(SLOW));
  const courses = [
    () => after(stream.below(FAILURE), 'unreached'),
    () => after(stream.below(FAILURE), 'failed'),
    slow,
    slow,
    afterTimer,
    () => after(stream.below(2 * timeout)),
  ];
  return courses[stream.below(courses.length)]!();
}

/**
 * The schemas of an effect and of its result may use the clock and randomness. Outside of a
 * transaction, the simulator only asks whether they accept an input, so fixed values serve.
 */
export function seededSchema(schema: Schema | undefined): Schema | undefined {
  if (schema === undefined) return undefined;
  const standard = schema['~standard'];
  const validate: typeof standard.validate = (input) =>
    withSubstitutes(
      seeded([0, 0], () => FIRST_DATE),
      () => standard.validate(input),
    );
  return Object.create(schema, {
    '~standard': { value: Object.create(standard, { validate: { value: validate } }) },
  });
}

/** The effects of one version, as the simulator runs them. */
export class DrawnEffects {
  readonly #spec: Spec;
  /** By effect: the inputs of its command. */
  readonly #inputs = new Map<string, Inputs>();
  readonly #mayRepeat = new Set<string>();

  /** Throws UsageError if the results of one cannot be drawn. `prefix` names the version. */
  constructor(spec: Spec, prefix: string) {
    this.#spec = spec;
    for (const [name, { onResult, isIdempotent, run }] of spec.effects) {
      if (isIdempotent || mayUseKey(run)) this.#mayRepeat.add(name);
      if (onResult === undefined) continue;
      const path = `${prefix}commands.${onResult}`;
      const command = spec.commands.get(onResult)!;
      this.#inputs.set(name, inputsOf(path, { ...command, input: seededSchema(command.input) }));
    }
  }

  mayRepeat(name: string): boolean {
    return this.#mayRepeat.has(name);
  }

  /** A result that its command accepts, or why no run of this effect can end. */
  resultOf(name: string, input: unknown, stream: Stream): { result: unknown } | { misfit: string } {
    const effect = this.#spec.effects.get(name);
    if (effect === undefined) return { misfit: `this version has no effect ${name}` };
    const own = parseInput(seededSchema(effect.input), input);
    if (!own.ok) return { misfit: `the schema of ${name} refuses it (${own.message})` };
    if (effect.onResult === undefined) return { result: undefined };

    const schema = seededSchema(this.#spec.commands.get(effect.onResult)!.input);
    const draw = fixedDraw(stream.between(1, 0xffff));
    for (let left = RESULT_ATTEMPTS; ; left -= 1) {
      const drawn = this.#inputs.get(name)!(draw);
      const result = isRecord(drawn) ? drawn.result : undefined;
      const parsed = parseInput(schema, { input, result });
      if (parsed.ok) return { result };
      if (left === 0)
        return { misfit: `the schema of ${effect.onResult} refuses it (${parsed.message})` };
    }
  }
}
