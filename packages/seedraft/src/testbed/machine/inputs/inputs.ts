/** Valid inputs for an operation: its examples, or values that are drawn from its schema. */
import type { OwnDraw } from 'seedraft/sim';
import { assertStorable, type Operation, parseInput, type Schema } from '#machine';
import { withoutAmbient } from '#simulator';
import { UsageError } from '../../../support/exit-codes.ts';
import { brief } from '../values.ts';
import { DeadEnd, type Dice, type Generate, generatorOf, type JsonSchema } from './json-schema.ts';
import { fixedRandom } from './pools.ts';
import { type ZodSchema, zodGenerator } from './zod.ts';

type Draw = Pick<OwnDraw, 'integer' | 'key'>;

/** `seen` holds strings and numbers of earlier results, such as ids that the machine has made. */
export type Inputs = (draw: Draw, seen: readonly unknown[]) => unknown;

/** Attempts at the start, to see whether the schema can be drawn, and later for each input. */
const FIRST_ATTEMPTS = 300;
const ATTEMPTS = 20;

/** Throws UsageError if there are none. `path` names the operation: `commands.book`. */
export function inputsOf(path: string, { input: schema, examples }: Operation): Inputs {
  if (examples !== undefined) {
    for (const [at, example] of examples.entries()) {
      assertValid(`${path}.examples[${at}]`, schema, example);
    }
    return (draw) => examples[draw.integer(0, examples.length - 1)];
  }
  if (schema === undefined) return () => undefined;

  const generate = generatorFor(path, schema);
  const samples = samplesOf(path, schema, generate);
  return (draw, seen) => {
    const dice = diceOf(draw, seen);
    for (let left = ATTEMPTS; left > 0; left -= 1) {
      const drawn = attempt(schema, generate, dice);
      if (drawn.ok) return drawn.input;
    }
    return samples[dice.below(samples.length)];
  };
}

function generatorFor(path: string, schema: Schema): Generate {
  const { jsonSchema } = (schema as unknown as ZodSchema)['~standard'];
  try {
    if ('_zod' in schema) return zodGenerator(schema as unknown as ZodSchema);
    const json = jsonSchema?.input({ target: 'draft-2020-12' });
    if (json !== undefined) return generatorOf(json as JsonSchema);
  } catch (thrown) {
    throw notDrawn(path, `it has no JSON Schema (${(thrown as Error).message?.split('\n')[0]})`);
  }
  const { vendor = '' } = schema['~standard'] as { readonly vendor?: string };
  throw notDrawn(path, 'its library offers no Standard JSON Schema', REMEDIES.get(vendor));
}

const REMEDIES = new Map([
  ['valibot', 'wrap the schema in toStandardJsonSchema() of @valibot/to-json-schema'],
  ['zod', "use zod 4, which zod 3.25 has too: import { z } from 'zod/v4'"],
]);

function samplesOf(path: string, schema: Schema, generate: Generate): unknown[] {
  const below = fixedRandom();
  const dice = diceOf({ integer: (_, most) => below(most + 1), key: () => `k${below(30)}` }, []);
  const samples: unknown[] = [];
  let refusal = '';
  for (let left = FIRST_ATTEMPTS; left > 0 && samples.length < ATTEMPTS; left -= 1) {
    const drawn = attempt(schema, generate, dice);
    if (drawn.ok) samples.push(drawn.input);
    else refusal = drawn.message;
  }

  if (samples.length === 0) throw notDrawn(path, `it refuses what was drawn (${refusal})`);
  for (const sample of samples) assertValid(`${path}.input`, schema, sample);
  return samples;
}

function attempt(
  schema: Schema,
  generate: Generate,
  dice: Dice,
): { readonly ok: true; readonly input: unknown } | { readonly ok: false; message: string } {
  try {
    const input = generate(dice, 0);
    const parsed = parseInput(schema, input);
    return parsed.ok ? { ok: true, input } : parsed;
  } catch (thrown) {
    if (!(thrown instanceof DeadEnd)) throw thrown;
    return { ok: false, message: 'no small value fits' };
  }
}

function assertValid(path: string, schema: Schema | undefined, input: unknown): void {
  const parsed = parseInput(schema, input);
  if (!parsed.ok) throw new UsageError(`${path} is not valid: ${parsed.message}`);
  try {
    assertStorable(input, path);
  } catch (thrown) {
    throw new UsageError((thrown as Error).message);
  }

  if (withoutAmbient(() => parseInput(schema, input), true).ok) return;
  throw new UsageError(
    `${path}: the schema uses the clock or randomness for ${brief(input)}, so each member would get another input. Let the caller set that value, or use the time that run gets`,
  );
}

function notDrawn(path: string, reason: string, remedy?: string): UsageError {
  const other = remedy === undefined ? '' : `, or ${remedy}`;
  return new UsageError(
    `no input can be drawn for ${path}, since ${reason}. Give some beside its input: examples: [...]${other}`,
  );
}

/** One draw decides most values, and 0 gives the simplest, so that fast-check can shrink them. */
function diceOf(draw: Draw, seen: readonly unknown[]): Dice {
  return {
    below: (limit) => draw.integer(0, limit - 1),
    from<T>(pool: readonly T[], type?: string): T {
      const roll = draw.integer(0, 99);
      const known = roll < 64 || roll >= 76 ? [] : seen.filter((one) => typeof one === type);
      if (known.length > 0) return known[roll % known.length] as T;

      // The plan's number of keys decides how much of a pool a run uses.
      const rare = (): number => (roll < 88 ? Number(draw.key().slice(1)) : roll - 88);
      return pool[(roll < 76 ? roll % 4 : 4 + rare()) % pool.length]!;
    },
  };
}
