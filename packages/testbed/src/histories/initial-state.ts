/**
 * Searches for an initial state that makes an illegal history legal, so that a wrong assumption is
 * not mistaken for a violation.
 */
import {
  beginningBy,
  canonical,
  checkLinearizability,
  type Model,
  type Operation,
  partitionOf,
} from '../../../check/src/index.ts';
import { beginningOf } from './excerpts.ts';
import type { ModelChoice } from './models.ts';

const MAX_CANDIDATES = 24;
const MAX_STEPS = 1_000_000;
const MAX_TOTAL_STEPS = 20_000_000;
/** What it costs to prepare an operation for a search, in steps. */
const STEPS_PER_OPERATION = 20;
/** The budget also grows with the history, so that a long one can be searched a few times. */
const EXTRA_STEPS_PER_OPERATION = 10 * STEPS_PER_OPERATION;

/**
 * Creates the model with an initial state: one for all keys, or an object with a state per key.
 */
export function modelWithInitial(choice: ModelChoice, initial: unknown, hasKeys: boolean): Model {
  const isByKey = typeof initial === 'object' && initial !== null && !Array.isArray(initial);
  if (!isByKey || !hasKeys) return choice.make(initial);
  return beginningBy(choice.make, initial as Readonly<Record<string, unknown>>);
}

/** Returns an initial state that makes the history legal, or undefined if none was found. */
export function findInitialState(choice: ModelChoice, operations: readonly Operation[]): unknown {
  const usual = choice.make();
  let stepsLeft = MAX_TOTAL_STEPS + EXTRA_STEPS_PER_OPERATION * operations.length;
  const isLegal = (model: Model, part: readonly Operation[]): boolean => {
    if (stepsLeft <= 0) return false;
    const maxSteps = MAX_STEPS + STEPS_PER_OPERATION * part.length;
    const checked = checkLinearizability(part, model, { maxSteps, windowSteps: 0 });
    stepsLeft -= checked.steps + STEPS_PER_OPERATION * part.length;
    return checked.verdict === 'ok';
  };
  const fits = (initial: unknown, part: readonly Operation[]): boolean => {
    try {
      return isLegal(choice.make(initial), part);
    } catch {
      // A user's model may throw in a state that it was not written for.
      return false;
    }
  };

  const parts = Map.groupBy(operations, (operation) => partitionOf(operation, usual));

  const found = new Map<string | null, unknown>();
  for (const [name, part] of parts) {
    if (isLegal(usual, part)) continue;
    const beginning = beginningOf(part);
    const initial = candidates(choice, part).find(
      (one) => (beginning.length === part.length || fits(one, beginning)) && fits(one, part),
    );
    if (initial === undefined) return undefined;
    found.set(name, initial);
  }

  const [first] = found.values();
  if (parts.size === 1 || fits(first, operations)) return first;
  return Object.fromEntries(
    Array.from(found, ([name, initial]) => [
      name!.startsWith('"') ? JSON.parse(name!) : name,
      initial,
    ]),
  );
}

/** Lists likely initial states: the values that operations observed, and some common defaults. */
function candidates(choice: ModelChoice, operations: readonly Operation[]): unknown[] {
  const seen = operations.flatMap(({ input, output }) => [output, expectedBy(input)]);
  const written = new Set(operations.map(({ input }) => canonical(input)));
  const neverWritten = operations.flatMap(({ output }) =>
    output === null || output === undefined || written.has(canonical(output)) ? [] : [output],
  );
  const all = [readFirst(operations), neverWritten, ...seen, 0, '', [], true];
  const byText = new Map(
    all
      .filter((one) => one !== undefined && choice.takes?.(one))
      .map((one) => [canonical(one), one]),
  );
  return [...byText.values()].slice(0, MAX_CANDIDATES);
}

function expectedBy(input: unknown): unknown {
  if (Array.isArray(input)) return input[0];
  return (input as { readonly expected?: unknown } | null)?.expected;
}

/**
 * Returns the first value that transactions read for each key, or undefined without transactions.
 */
function readFirst(operations: readonly Operation[]): unknown {
  const first: Record<string, unknown> = {};
  for (const { f, output } of operations) {
    if (f !== 'txn') return undefined;
    for (const [kind, key, value] of (output ?? []) as [string, unknown, unknown][]) {
      const name = typeof key === 'string' ? key : canonical(key);
      if (kind.startsWith('r')) first[name] ??= value;
    }
  }
  return first;
}
