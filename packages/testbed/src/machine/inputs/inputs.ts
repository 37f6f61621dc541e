/** Valid inputs for an operation: its examples, or values that are drawn from its schema. */

import { type HandlerCount, shown, withoutAmbient } from '../../../../../sim/src/index.ts';
import {
  assertStorable,
  encodeRequest,
  type Operation,
  parseInput,
  type Schema,
  UnstorableError,
} from '../../../../machine/src/index.ts';
import { UsageError } from '../../../../support/src/index.ts';
import { type Attempt, BranchSearch, type UnreachedBranch } from './branches.ts';
import { Dice, type Draw, type Sources } from './dice.ts';
import { DeadEnd, type Generate, generatorOf, type JsonSchema } from './json-schema.ts';
import { fixedRandom } from './pools.ts';
import { type ZodSchema, zodGenerator } from './zod.ts';

export interface Inputs {
  (draw: Draw, sources?: Sources): unknown;
  /** The branches of the schema for which no valid value was found, as items that were not tested. */
  readonly unreached?: readonly HandlerCount[];
}

/** The number of attempts to generate a valid value: initially, and later for each input. */
const FIRST_ATTEMPTS = 300;
const ATTEMPTS = 20;
/** One input in this many is deeply nested, if its schema allows it, within a member's limit. */
const DIVE_EVERY = 100;
const DIVES = [40, 40, 120, 250, 480];
/** One input in this many takes a branch that random inputs seldom reach, if the schema has one. */
const RARE_EVERY = 6;

/**
 * Returns a generator of an operation's inputs, or throws UsageError if no valid input is found.
 * `path` names the operation: `commands.book`.
 */
export function inputsOf(
  path: string,
  { input: schema, examples }: Pick<Operation, 'input' | 'examples'>,
): Inputs {
  if (examples !== undefined) {
    assertValid(schema, examples, (at) => `${path}.examples[${at}]`);
    return (draw) => examples[draw.integer(0, examples.length - 1)];
  }
  if (schema === undefined) return () => undefined;

  const generate = generatorFor(path, schema);
  const samples = samplesOf(path, schema, generate);
  const nests = canNest(schema, generate);
  const search = new BranchSearch();
  const unreached = searchBranches(search, schema, generate).map((one) => untested(path, one));
  const { rareInputs } = search;
  assertValid(schema, rareInputs, () => `${path}.input`);
  const inputs: Inputs = (draw, sources) => {
    if (rareInputs.length > 0 && draw.integer(1, RARE_EVERY) === RARE_EVERY)
      return rareInputs[draw.integer(0, rareInputs.length - 1)];
    for (let left = ATTEMPTS; left > 0; left -= 1) {
      const dice = new Dice(draw, sources);
      if (nests && dice.below(DIVE_EVERY) === DIVE_EVERY - 1)
        dice.dive = DIVES[dice.below(DIVES.length)]!;
      const drawn = attempt(schema, generate, dice);
      if (drawn.ok) return drawn.input;
    }
    return samples[draw.integer(0, samples.length - 1)];
  };
  return Object.assign(inputs, { unreached });
}

function searchBranches(
  search: BranchSearch,
  schema: Schema,
  generate: Generate,
): UnreachedBranch[] {
  const draw = fixedDraw();
  const once = (): Attempt =>
    attempt(schema, generate, Object.assign(new Dice(draw), { branches: search }));
  // Random attempts discover the branches, and reach most of them.
  for (let left = ATTEMPTS; left > 0; left -= 1) search.observe(once);
  return search.tryEach(once);
}

function untested(operation: string, { path, refusal }: UnreachedBranch): HandlerCount {
  const name = `${operation}.input${path}`;
  const sentence = `${name} was never sent, since its schema rejects every generated value (${refusal}). Give that part of the schema valid values with .meta({ examples: [...] }), or list whole inputs next to the schema: examples: [...]`;
  return { kind: 'branch', name, sentence, accepted: 0, rejected: 0 };
}

const prepared = new WeakMap<object, Inputs>();

/** Like `inputsOf`, but each operation is prepared once. */
export function inputsFor(path: string, operation: Pick<Operation, 'input' | 'examples'>): Inputs {
  if (!prepared.has(operation)) prepared.set(operation, inputsOf(path, operation));
  return prepared.get(operation)!;
}

/** A source of draws that depends only on `seed`. */
export function fixedDraw(seed = 1): Draw {
  const below = fixedRandom(seed);
  return { integer: (least, most) => least + below(most - least + 1), key: () => `k${below(30)}` };
}

function canNest(schema: Schema, generate: Generate): boolean {
  const dice = new Dice(fixedDraw());
  dice.dive = DIVES[0]!;
  attempt(schema, generate, dice);
  return dice.dive === 0;
}

function generatorFor(path: string, schema: Schema): Generate {
  const { jsonSchema } = (schema as unknown as ZodSchema)['~standard'];
  try {
    if ('_zod' in schema) return zodGenerator(schema as unknown as ZodSchema);
    // Valibot would otherwise throw for an action such as trim(). All values are validated later.
    const libraryOptions = { errorMode: 'ignore' };
    const json = jsonSchema?.input({ target: 'draft-2020-12', libraryOptions });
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
  const draw = fixedDraw();
  const samples: unknown[] = [];
  let refusal = '';
  for (let left = FIRST_ATTEMPTS; left > 0 && samples.length < ATTEMPTS; left -= 1) {
    const drawn = attempt(schema, generate, new Dice(draw));
    if (drawn.ok) samples.push(drawn.input);
    else refusal = drawn.message;
  }

  if (samples.length === 0)
    throw notDrawn(path, `its schema rejects every generated value (${refusal})`);
  assertValid(schema, samples, () => `${path}.input`);
  return samples;
}

function attempt(schema: Schema, generate: Generate, dice: Dice): Attempt {
  try {
    const isDeep = dice.dive > 0;
    const input = generate(dice, 0);
    if (isDeep || dice.isOdd) encodeRequest('', input);
    const parsed = parseInput(schema, input);
    return parsed.ok ? { ok: true, input } : parsed;
  } catch (thrown) {
    if (thrown instanceof UnstorableError) return { ok: false, message: thrown.message };
    if (!(thrown instanceof DeadEnd)) throw thrown;
    return { ok: false, message: 'no small value fits' };
  }
}

function assertValid(
  schema: Schema | undefined,
  inputs: readonly unknown[],
  pathOf: (at: number) => string,
): void {
  if (inputs.length === 0) return;
  for (const [at, input] of inputs.entries()) {
    const parsed = parseInput(schema, input);
    if (!parsed.ok) throw new UsageError(`${pathOf(at)} is not valid: ${parsed.message}`);
    try {
      assertStorable(input, pathOf(at));
    } catch (thrown) {
      throw new UsageError((thrown as Error).message);
    }
  }

  // Setting the traps costs more than parsing all inputs.
  const at = withoutAmbient(() => inputs.findIndex((one) => !parseInput(schema, one).ok), true);
  if (at < 0) return;
  throw new UsageError(
    `${pathOf(at)}: the schema uses the clock or randomness for ${shown(inputs[at])}, so each member would get a different input. Let the caller set that value, or use the time in the context of the handler`,
  );
}

function notDrawn(path: string, reason: string, remedy?: string): UsageError {
  const other = remedy === undefined ? '' : `, or ${remedy}`;
  return new UsageError(
    `no input can be generated for ${path}, since ${reason}. List valid inputs next to its schema: examples: [...]${other}`,
  );
}
