/** Learns from repeated sequences how exactly each fact can be compared, and compares trials. */
import { type Fact, NEW_ID, NULL, ROUNDING_MS, timeIn } from './facts.ts';
import type { Trial } from './trial.ts';

export interface Difference extends Omit<Fact, 'values'> {
  readonly found: readonly string[];
  readonly expected: readonly string[];
}

/**
 * Each level hides more than the one before it. `time` lets times differ by as much as the clock
 * has moved. `digits` hides the numbers and tokens within a text, `presence` tells only null from
 * other values, and `nothing` compares nothing.
 */
const LEVELS = ['exact', 'time', 'digits', 'presence', 'nothing'] as const;
type Level = (typeof LEVELS)[number];

export const MASK = '*';
const VARIABLE_PART = /[\da-f]{8}-[\da-f-]{27}|[a-z\d]{16,}|(?:^-)?\d+(\.\d+)?/gi;

function maskedValues({ facts }: Trial, key: string, level: Level): readonly string[] {
  const values = facts.get(key)?.values ?? [];
  if (level === 'exact' || level === 'time') return values;
  const mask = (value: string): string => {
    if (value === NULL) return value;
    if (level === 'presence') return MASK;
    return value.startsWith(NEW_ID) ? value : value.replaceAll(VARIABLE_PART, MASK);
  };
  return values.map(mask).sort();
}

function agree(one: Trial, other: Trial, key: string, level: Level): boolean {
  if (level === 'nothing') return true;
  const [left, right] = [maskedValues(one, key, level), maskedValues(other, key, level)];
  const elapsed =
    Math.max(one.period.to, other.period.to) - Math.min(one.period.from, other.period.from);
  const time = (text: string): number => timeIn(text.replaceAll('"', ''), key);
  const isSame = (value: string, at: number): boolean =>
    value === right[at] ||
    (level === 'time' && Math.abs(time(value) - time(right[at]!)) <= elapsed + ROUNDING_MS);
  return left.length === right.length && left.every(isSame);
}

const allFacts = (one: Trial, other: Trial): [string, Fact][] => [
  ...new Map([...one.facts, ...other.facts]),
];

/** Two trials are runs of the same sequence if their requests and jobs have the same order. */
const sequenceKey = ({ schedule }: Trial): string =>
  `${schedule.order} ${schedule.interference?.type === 'defer'}`;
const outcomes = ({ replies }: Trial): string => String(replies.map(({ outcome }) => outcome));

export class Masks {
  readonly #masked = new Map<string, { readonly fact: Fact; readonly level: Level }>();

  constructor(sequences: readonly Trial[]) {
    const firstRuns = new Map<string, Trial>();
    for (const trial of sequences) {
      const key = `${trial.start} ${sequenceKey(trial)} ${outcomes(trial)}`;
      if (firstRuns.has(key)) this.#learn(firstRuns.get(key)!, trial);
      else firstRuns.set(key, trial);
    }
  }

  #learn(one: Trial, other: Trial): void {
    for (const [key, fact] of allFacts(one, other)) {
      const levels = LEVELS.slice(LEVELS.indexOf(this.#level(key)));
      const level = levels.find((candidate) => agree(one, other, key, candidate))!;
      if (level === 'exact') continue;
      this.#masked.set(key, { fact, level: fact.aspect === 'rows' ? 'nothing' : level });
    }
  }

  #level(key: string): Level {
    return this.#masked.get(key)?.level ?? 'exact';
  }

  /** Lists the masked paths. A number is not masked as long as its change is compared. */
  paths(sequences: readonly Trial[]): string[] {
    const isCompared = (key: string): boolean =>
      this.#level(key) === 'exact' && sequences.some(({ facts }) => facts.has(key));
    const paths = [...this.#masked.values()].flatMap(({ fact: { table, path }, level }) => {
      if (this.#level(`rows ${table}`) === 'nothing') return table;
      const isSeen = isCompared(`amount ${path}`) || isCompared(`value ${path}`);
      return level === 'time' || isSeen ? [] : path;
    });
    return [...new Set(paths)];
  }

  /** Tells whether the trial has changed something, and none of it can be compared. */
  hidesAll({ facts }: Trial): boolean {
    const isHidden = ({ table }: Fact): boolean => this.#level(`rows ${table}`) === 'nothing';
    return facts.size > 0 && [...facts.values()].every(isHidden);
  }

  differences(trial: Trial, sequence: Trial): Difference[] {
    return allFacts(sequence, trial).flatMap(([key, { values: _, ...fact }]) => {
      const level = this.#level(key);
      if (this.#level(`rows ${fact.table}`) === 'nothing') return [];
      if (agree(trial, sequence, key, level)) return [];
      const found = maskedValues(trial, key, level);
      const expected = maskedValues(sequence, key, level);
      // Duplicates need a report of their own only where a mask hides the values.
      const isHidden = found.length > expected.length && this.#masked.has(`value ${fact.path}`);
      return fact.aspect === 'repeats' && !isHidden ? [] : { ...fact, found, expected };
    });
  }
}

/**
 * Tells whether a sequence on restored data has done what its first run did. It has not if the
 * client or a service remembers earlier trials. Only ids, tokens and times may differ.
 */
export function repeatsFirstRun(trial: Trial, earlier: readonly Trial[]): boolean {
  const first = earlier.find((one) => sequenceKey(one) === sequenceKey(trial));
  if (first === undefined) return true;
  const isRepeated = ([key, { aspect, path, values }]: [string, Fact]): boolean => {
    if (first.start !== trial.start) return aspect !== 'rows' || agree(first, trial, key, 'exact');
    const isCount = !/id$/i.test(path) && values.every((one) => /^[+-]?[\d.]{1,9}$/.test(one));
    return agree(first, trial, key, isCount ? 'exact' : 'presence');
  };
  return outcomes(first) === outcomes(trial) && allFacts(first, trial).every(isRepeated);
}

/** Leaves out what follows from another difference, such as the columns of an extra row. */
export function mainDifferences(given: readonly Difference[]): readonly Difference[] {
  // A number that becomes null has no amount, which would read as if it had not changed.
  const isCleared = ({ path }: Difference): boolean =>
    given.some(
      (one) => one.path === path && one.found.includes(NULL) !== one.expected.includes(NULL),
    );
  const all = given.filter((one) => one.aspect !== 'amount' || !isCleared(one));
  const has = (aspect: Difference['aspect'], path: string): boolean =>
    all.some((one) => one.aspect === aspect && one.path === path);
  const order = ['rows', 'amount', 'repeats', 'removed', 'value'];
  return all
    .filter(({ aspect, table, path }) => {
      if (aspect === 'rows' || aspect === 'amount') return true;
      return !has('rows', table) && !has('amount', path);
    })
    .sort((one, other) => order.indexOf(one.aspect) - order.indexOf(other.aspect));
}
