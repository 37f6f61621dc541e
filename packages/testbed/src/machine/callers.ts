/**
 * The callers of simulated clients. `fromToken` is never called: a client sends what a member makes
 * of a valid token.
 */
import {
  type Caller,
  callerOf,
  IndexNotBuilt,
  mayCall,
  type Operation,
  parseInput,
  type Schema,
  type Spec,
  toJson,
} from '#machine';
import { isSame, runUserCode, shown, UserMistake } from '#simulator';
import { UsageError } from '#support/exit-codes';
import type { Draw, Sources } from './inputs/dice.ts';
import { fixedDraw, type Inputs, inputsOf } from './inputs/inputs.ts';
import type { TableApplication } from './tables/application.ts';
import type { VersionedRows } from './tables/version.ts';
import { callerFromJson } from './view.ts';

export interface SimulatedCaller extends Caller {
  /** Its form in a history. */
  readonly json: unknown;
}

/** Throws TypeError unless the value is a caller. */
export const simulatedCaller = (value: unknown): SimulatedCaller => ({
  ...callerOf(value),
  json: toJson(value),
});

/** The callers that are drawn once for a definition, and those of them that one run has. */
const CANDIDATES = 200;
const IN_A_RUN = 4;
/** One client in this many has no caller. */
const WITHOUT = 8;
/** One call of a public operation in this many is a visitor's. */
const AS_VISITOR = 3;

/** The caller of one call by a client: none where its server or a visitor makes that call. */
export function callerFor<Own>(
  operation: Operation,
  own: Own | null,
  draw: { integer(least: number, most: number): number },
): Own | null {
  if (own === null || !mayCall(operation, 'caller')) return null;
  return mayCall(operation, 'visitor') && draw.integer(1, AS_VISITOR) === 1 ? null : own;
}

const prepared = new WeakMap<Schema, Inputs>();

function inputsOfCaller(input: Schema): Inputs {
  if (!prepared.has(input)) prepared.set(input, inputsOf('caller', { input, examples: undefined }));
  return prepared.get(input)!;
}

function isCaller(value: unknown): boolean {
  try {
    callerOf(value);
    return true;
  } catch {
    return false;
  }
}

/** Returns undefined if what was drawn is no caller, as with an empty id. */
export function drawCaller(schema: Schema, draw: Draw, sources: Sources): unknown {
  const parsed = parseInput(schema, inputsOfCaller(schema)(draw, sources));
  return parsed.ok && isCaller(parsed.value) ? parsed.value : undefined;
}

/** `listed` are the only callers that exist, if that is known. */
export function isValidCaller(
  { caller: declared }: Spec,
  caller: unknown,
  listed: readonly unknown[] | null,
): boolean {
  if (caller === undefined) return true;
  return declared !== undefined && (listed?.some((one) => isSame(one, caller)) ?? isCaller(caller));
}

/**
 * The callers that exist for these rows, by `callers` of the config or else by the examples of the
 * definition. It is null if any may. Throws UserMistake.
 */
export function listedCallers(
  { config, spec }: TableApplication,
  { version, rows, time }: VersionedRows,
): readonly unknown[] | null {
  const { callers } = config;
  if (callers === undefined) return spec.caller?.examples ?? null;
  return runUserCode('callers of the config', () => {
    try {
      const listed: unknown[] = version.read('callers()', rows, time, (state) => [
        ...callers(state),
      ]);
      const wrong = listed.findIndex((one) => !isCaller(one));
      if (wrong < 0) return listed;
      throw new UserMistake(
        `callers of the config must return a list of objects with an id, not with ${shown(listed[wrong])}`,
      );
    } catch (thrown) {
      // It is written for the rows and indexes of the current version.
      if (version.isEarlier || thrown instanceof IndexNotBuilt) return [];
      throw thrown;
    }
  });
}

/** A caller for each of so many clients, as in a run with a cluster. */
export function callersOfClients(
  candidates: readonly SimulatedCaller[],
  count: number,
  draw: Draw,
): unknown[] {
  const callers = new Callers(candidates);
  return Array.from({ length: count }, () => callerFromJson(callers.forClient()(draw)?.json));
}

/** Empty for a definition without callers. Throws UsageError if none can be drawn. */
export function candidatesOf({ caller }: Spec): SimulatedCaller[] {
  if (caller === undefined) return [];
  const { schema, examples } = caller;
  if (examples !== undefined) {
    return examples.map((example, at) => {
      try {
        return simulatedCaller(example);
      } catch (thrown) {
        throw new UsageError(`caller.examples[${at}]: ${(thrown as Error).message}`);
      }
    });
  }

  const [inputs, draw] = [inputsOfCaller(schema), fixedDraw()];
  const candidates: SimulatedCaller[] = [];
  let refusal = '';
  for (let left = CANDIDATES; left > 0; left -= 1) {
    try {
      const parsed = parseInput(schema, inputs(draw));
      if (parsed.ok) candidates.push(simulatedCaller(parsed.value));
    } catch (thrown) {
      refusal = (thrown as Error).message;
    }
  }
  if (candidates.length > 0) return candidates;
  throw new UsageError(
    `no caller can be drawn from caller.schema, since ${refusal}. Correct it, or give some beside it: examples: [...]`,
  );
}

/** The callers of one run. They are few, so that they compete, and an id keeps its other fields. */
export class Callers {
  readonly #candidates: readonly SimulatedCaller[];
  readonly #listed: () => readonly unknown[] | null;
  readonly #used: SimulatedCaller[] = [];

  /** `listed` returns what `callers` of the config does now, or null if it has none. */
  constructor(
    candidates: readonly SimulatedCaller[],
    listed = (): readonly unknown[] | null => null,
  ) {
    this.#listed = listed;
    this.#candidates = candidates;
  }

  /** Returns a function that gives a client its caller, which the first call draws. */
  forClient(): (draw: { integer(least: number, most: number): number }) => SimulatedCaller | null {
    let own: SimulatedCaller | null | undefined = this.#candidates.length === 0 ? null : undefined;
    let position: number | undefined;
    return (draw) => {
      const listed = this.#listed();
      if (listed !== null) {
        position ??= draw.integer(0, IN_A_RUN - 1);
        return listed.length === 0 ? null : simulatedCaller(listed[position % listed.length]);
      }
      if (own === undefined) own = this.#numbered(draw.integer(0, 0xffff));
      return own;
    };
  }

  #numbered(number: number): SimulatedCaller | null {
    if (number % WITHOUT === WITHOUT - 1) return null;
    const [used, at] = [this.#used, Math.floor(number / WITHOUT)];
    const drawn = this.#candidates[at % this.#candidates.length]!;
    const known = used.find(({ id }) => id === drawn.id);
    if (known !== undefined || used.length === IN_A_RUN) return known ?? used[at % IN_A_RUN]!;
    used.push(drawn);
    return drawn;
  }
}
