/**
 * HyperLogLogs and Bloom filters, modelled as exact sets with an error bound. All counters are one
 * partition and all filters another, because a union reads several keys. An absent sketch counts as
 * empty. Operations, as input -> output:
 * - pfadd: {key, elements} -> whether it changed
 * - pfcount: {keys} -> the approximate size of their union
 * - pfmerge: {key, from: keys} -> whether `key` changed
 * - pfdel, bfdel: {key} -> whether it existed
 * - bfreserve: {key} -> whether it was absent. Creates a filter that does not grow.
 * - bfadd: {key, elements} -> for each, whether it was certainly new. An absent filter is created
 *   as one that grows.
 * - bfexists: {key, elements} -> for each, whether it may be present
 * - bfmerge: {key, from: keys} -> 'merged'; 'missing' if none exists; 'mismatch' if one of several
 *   grows
 *
 * False negatives are never allowed. The allowed errors are small compared with those of a broken
 * sketch: a count may be off by 5% (six standard errors of 2^14 registers) or by 1; a new element
 * may change no register; an answer may have one false positive.
 */
import { equal } from '../canonical.ts';
import type { Model } from '../history.ts';
import { type Box, defineModel, type OperationRule } from './define.ts';

interface Sketch {
  /** The elements, sorted. */
  readonly elements: readonly string[];
  /** True for a filter that was reserved. */
  readonly fixed: boolean;
}
type State = Readonly<Record<string, Sketch>>;

interface KeyInput {
  readonly key: string;
}
interface ElementsInput extends KeyInput {
  readonly elements: readonly string[];
}
interface MergeInput extends KeyInput {
  readonly from: readonly string[];
}

/**
 * The expected answer to "did it change?". A sketch may not notice that an element is new, but
 * always reports its own creation.
 */
type Changed = 'yes' | 'perhaps' | 'no';

const EMPTY: Sketch = { elements: [], fixed: false };
const COUNT_ERROR = 0.05;
const isFalse = (output: unknown): boolean => output === false;

const remove: OperationRule<State> = {
  readOnly: isFalse,
  apply: (state, { key }: KeyInput) => {
    const { [key]: old, ...rest } = state;
    return { state: rest, output: old !== undefined };
  },
};

const RULES: Readonly<Record<string, OperationRule<State>>> = {
  pfadd: {
    apply: (state, { key, elements }: ElementsInput) => addToCounter(state, key, elements),
    matches: mayHaveChanged,
  },
  pfcount: {
    readOnly: true,
    apply: (state, { keys }: { readonly keys: readonly string[] }) => ({
      state,
      output: unionOf(state, keys).length,
    }),
    matches: isAbout,
  },
  pfmerge: {
    apply: (state, { key, from }: MergeInput) => addToCounter(state, key, unionOf(state, from)),
    matches: mayHaveChanged,
  },
  pfdel: remove,
  bfreserve: {
    readOnly: isFalse,
    apply: (state, { key }: KeyInput) =>
      state[key] === undefined
        ? { state: { ...state, [key]: { elements: [], fixed: true } }, output: true }
        : { state, output: false },
  },
  bfadd: {
    apply: (state, { key, elements }: ElementsInput) => {
      const old = state[key] ?? EMPTY;
      const present = new Set(old.elements);
      const output = elements.map(
        (element) => !present.has(element) && present.add(element) !== null,
      );
      return { state: { ...state, [key]: { ...old, elements: ascending(present) } }, output };
    },
    matches: (observed, answered) => hasFewFalsePositives(inverted(observed), inverted(answered)),
  },
  bfexists: {
    readOnly: true,
    apply: (state, { key, elements }: ElementsInput) => {
      const present = new Set(state[key]?.elements);
      return { state, output: elements.map((element) => present.has(element)) };
    },
    matches: hasFewFalsePositives,
  },
  bfmerge: {
    readOnly: (output) => output !== 'merged',
    apply: (state, { key, from }: MergeInput) => {
      const present = [key, ...from].flatMap((name) => state[name] ?? []);
      if (present.length === 0) return { state, output: 'missing' };
      if (present.length > 1 && !present.every(({ fixed }) => fixed)) {
        return { state, output: 'mismatch' };
      }
      const elements = ascending(present.flatMap((one) => one.elements));
      const fixed = present.every((one) => one.fixed);
      return { state: { ...state, [key]: { elements, fixed } }, output: 'merged' };
    },
  },
  bfdel: remove,
};

/** HyperLogLogs and Bloom filters: add, count or ask, merge, delete. */
export function sketches(): Model<Box<State>> {
  return defineModel<State>({
    name: 'sketches',
    initial: {},
    operations: RULES,
    partition: (_input: unknown, f: string) => f.slice(0, 2),
  });
}

function addToCounter(state: State, key: string, more: readonly string[]) {
  const old = state[key];
  const elements = ascending([...(old ?? EMPTY).elements, ...more]);
  const grew = elements.length > (old?.elements.length ?? 0);
  const output: Changed = old === undefined ? 'yes' : grew ? 'perhaps' : 'no';
  return { state: { ...state, [key]: { ...EMPTY, elements } }, output };
}

function unionOf(state: State, keys: readonly string[]): readonly string[] {
  return ascending(keys.flatMap((key) => state[key]?.elements ?? []));
}

function ascending(elements: Iterable<string>): readonly string[] {
  return [...new Set(elements)].sort();
}

function mayHaveChanged(observed: unknown, answered: unknown): boolean {
  if (answered === 'perhaps') return typeof observed === 'boolean';
  return observed === (answered === 'yes');
}

function isAbout(observed: unknown, answered: unknown): boolean {
  const count = answered as number;
  return (
    typeof observed === 'number' && Math.abs(observed - count) <= Math.max(1, COUNT_ERROR * count)
  );
}

function hasFewFalsePositives(observed: unknown, answered: unknown): boolean {
  const truth = answered as readonly boolean[];
  if (!Array.isArray(observed) || observed.length !== truth.length)
    return equal(observed, answered);
  const falsePositives = truth.filter((present, i) => !present && observed[i] === true).length;
  return falsePositives <= 1 && truth.every((present, i) => !present || observed[i] === true);
}

function inverted(answers: unknown): unknown {
  return Array.isArray(answers) ? answers.map((answer) => !answer) : answers;
}
