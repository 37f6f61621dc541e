/**
 * The callers of simulated clients. `fromToken` is never called: a client directly sends the caller
 * that a member would derive from a valid token.
 */

import { isSame, runUserCode, shown, UserMistake } from '../../../../sim/src/index.ts';
import {
  type Caller,
  callerOf,
  IndexNotBuilt,
  mayCall,
  parseInput,
  type Schema,
  type Spec,
  toJson,
} from '../../../machine/src/index.ts';
import { UsageError } from '../../../support/src/index.ts';
import type { Draw, Sources } from './inputs/dice.ts';
import { fixedDraw, type Inputs, inputsOf } from './inputs/inputs.ts';
import type { TableApplication } from './tables/application.ts';
import type { VersionedRows } from './tables/version.ts';
import { callerFromJson } from './view.ts';

export interface SimulatedCaller extends Caller {
  /** The caller's JSON form, as a history records it. */
  readonly json: unknown;
}

/** Encodes a caller and adds its JSON form. Throws TypeError if the value is not a caller. */
export const simulatedCaller = (value: unknown): SimulatedCaller => ({
  ...callerOf(value),
  json: toJson(value),
});

/** How many callers are generated for a definition, and how many of them one run uses. */
const CANDIDATES = 200;
const IN_A_RUN = 4;
/** One client in this many has no caller. */
const WITHOUT = 8;
/** One call of a public operation in this many is a visitor's. */
const AS_VISITOR = 3;

/** Returns the caller for one call, or null if the call is sent as the server or as a visitor. */
export function callerFor<Own>(
  spec: Spec,
  f: string,
  own: Own | null,
  draw: { integer(least: number, most: number): number },
): Own | null {
  if (own === null || !mayCall(spec, f, 'caller')) return null;
  return mayCall(spec, f, 'visitor') && draw.integer(1, AS_VISITOR) === 1 ? null : own;
}

const prepared = new WeakMap<Schema, Inputs>();

export function inputsOfCaller(input: Schema): Inputs {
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

function hasImpossibleId(value: unknown): boolean {
  const { id } = Object(value) as { readonly id?: unknown };
  return typeof id === 'string' && !isCaller({ id });
}

/** Returns undefined if the generated value is not a valid caller, such as one with an empty id. */
export function drawCaller(schema: Schema, draw: Draw, sources: Sources): unknown {
  const parsed = parseInput(schema, inputsOfCaller(schema)(draw, sources));
  return parsed.ok && isCaller(parsed.value) ? parsed.value : undefined;
}

/** If `listed` is not null, only the callers in it are valid. */
export function isValidCaller(
  { caller: declared }: Spec,
  caller: unknown,
  listed: readonly unknown[] | null,
): boolean {
  if (caller === undefined) return true;
  return declared !== undefined && (listed?.some((one) => isSame(one, caller)) ?? isCaller(caller));
}

/**
 * Returns the callers that exist for these rows, from the config's `callers` or else the
 * definition's examples. Returns null if any caller may exist. Throws UserMistake.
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
      const wrong = listed.findIndex((one) => !isCaller(one) && !hasImpossibleId(one));
      // Rows may have generated keys that no token could name, such as an empty text.
      if (wrong < 0) return listed.filter(isCaller);
      throw new UserMistake(
        `callers of the config must return a list of objects with an id, but its list contains ${shown(listed[wrong])}`,
      );
    } catch (thrown) {
      // `callers` is written for the current version, so it may fail until the upgrade is complete.
      if (version.isEarlier || thrown instanceof IndexNotBuilt) return [];
      throw thrown;
    }
  });
}

/** Picks a caller for each of `count` clients, in the same way as a run with a cluster. */
export function callersOfClients(
  candidates: readonly SimulatedCaller[],
  count: number,
  draw: Draw,
): unknown[] {
  const callers = new Callers(candidates);
  return Array.from({ length: count }, () => callerFromJson(callers.forClient()(draw)?.json));
}

/** Returns the pool of callers, if the definition has any. Throws UsageError if none is valid. */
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
    `no caller can be generated from caller.schema, since ${refusal}. Correct the schema, or list valid callers next to it: examples: [...]`,
  );
}

/**
 * The callers of one run. There are only a few, so that their calls conflict. The same id always
 * comes with the same other fields.
 */
export class Callers {
  readonly #candidates: readonly SimulatedCaller[];
  readonly #listed: () => readonly unknown[] | null;
  readonly #used: SimulatedCaller[] = [];

  /**
   * `listed` evaluates the config's `callers` on the current state, or returns null without one.
   */
  constructor(
    candidates: readonly SimulatedCaller[],
    listed = (): readonly unknown[] | null => null,
  ) {
    this.#listed = listed;
    this.#candidates = candidates;
  }

  /** Returns a function that gives one client's caller, which is picked on the first call. */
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
