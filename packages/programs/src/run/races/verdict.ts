/** Holds what two requests did at once against what they do in turn. */
import type { RowChange } from '../../servers/changes/changes.ts';
import { type Fact, type Facts, NULL, TIME } from './state.ts';
import type { Executed } from './traffic.ts';

export interface Reply {
  /** `unknown`: the client gave up, or its connection broke. */
  readonly outcome: 'ok' | 'refused' | 'unknown';
  readonly status: number | null;
  /** Why it was not `ok`. */
  readonly reason: string;
  /** In µs. */
  readonly duration: number;
}

export interface Trial {
  /** Which of the race's two steps were sent, in this order. */
  readonly order: readonly (0 | 1)[];
  readonly replies: readonly Reply[];
  readonly changes: readonly RowChange[];
  readonly facts: Facts;
  readonly statements: readonly Executed[];
  /** How a program has ended by itself meanwhile. */
  readonly crash: string | null;
}

export interface Difference extends Omit<Fact, 'values'> {
  readonly found: readonly string[];
  readonly expected: readonly string[];
}

export interface Failure {
  readonly cause: 'crash' | 'both succeed' | 'state';
  readonly differences: readonly Difference[];
  /** The sequential trial that is most like it. */
  readonly nearest: Trial;
}

export const MASK = '*';
const isMaskable = (value: string): boolean => value !== NULL && !value.startsWith('a new ');
const masked = (values: readonly string[]): string[] =>
  values.map((value) => (isMaskable(value) ? MASK : value)).sort();
const isSame = (one: readonly string[], other: readonly string[]): boolean =>
  one.length === other.length && one.every((value, at) => value === other[at]);

/** The sequential trials of one race. What differs between their repetitions is not compared. */
export class Sequences {
  readonly trials: Trial[] = [];
  /** The two steps are the same, so it does not matter which of them has succeeded. */
  readonly #isSymmetric: boolean;
  readonly #masked = new Set<string>();
  readonly #dropped = new Map<string, Fact>();

  constructor(isSymmetric: boolean) {
    this.#isSymmetric = isSymmetric;
  }

  add(trial: Trial): void {
    const outcomes = ({ order, replies }: Trial): string =>
      String([order, replies.map(({ outcome }) => outcome)]);
    for (const other of this.trials.filter((one) => outcomes(one) === outcomes(trial))) {
      for (const [key, fact] of [...trial.facts, ...other.facts]) {
        const [one, two] = [trial, other].map(({ facts }) => facts.get(key)?.values ?? []);
        if (isSame(one!, two!)) continue;
        if (fact.aspect !== 'rows' && isSame(masked(one!), masked(two!))) this.#masked.add(key);
        else this.#dropped.set(key, fact);
      }
    }
    this.trials.push(trial);
  }

  /** The tables whose number of rows cannot be compared, and the numbers that cannot. */
  get blindSpots(): readonly string[] {
    const facts = this.trials.flatMap((trial) => [...trial.facts]);
    const isBlind = (key: string): boolean => this.#masked.has(key) || this.#dropped.has(key);
    const blind = facts.filter(
      ([key, { aspect, path }]) =>
        isBlind(key) && (aspect === 'rows' || (aspect === 'amount' && isBlind(`value ${path}`))),
    );
    return [...new Set(blind.map(([, { path }]) => path))];
  }

  #differences(found: Facts, expected: Facts): Difference[] {
    return [...new Map([...expected, ...found])].flatMap(([key, { table, path, aspect }]) => {
      if (this.#dropped.has(key) || this.#dropped.has(`rows ${table}`)) return [];
      const [is, was] = [found, expected].map((facts) => {
        const values = facts.get(key)?.values ?? [];
        return this.#masked.has(key) ? masked(values) : values;
      }) as [string[], string[]];
      // Equal values are news only in a column that is another one in each trial.
      const isNews =
        aspect !== 'repeats' || (is.length > was.length && this.#masked.has(`value ${path}`));
      return isSame(is, was) || !isNews ? [] : [{ table, path, aspect, found: is, expected: was }];
    });
  }

  #nearest(facts: Facts, among: readonly Trial[]): Failure {
    const all = among.map((nearest) => ({
      cause: 'state' as const,
      nearest,
      differences: this.#differences(facts, nearest.facts),
    }));
    return all.sort((one, other) => one.differences.length - other.differences.length)[0]!;
  }

  #succeeded({ order, replies }: Trial): string {
    const steps = order.filter((_, at) => replies[at]!.outcome === 'ok');
    return String(this.#isSymmetric ? steps.length : steps.sort());
  }

  /** For two requests at once. Null if some sequence explains them. */
  judge(trial: Trial): Failure | null {
    const { replies, facts, crash } = trial;
    const whole = this.trials.filter(({ order }) => order.length === 2);
    if (crash !== null) return { cause: 'crash', differences: [], nearest: whole[0]! };

    const isOpen = replies.some(({ outcome }) => outcome === 'unknown');
    const isRefused = replies.every(({ outcome }) => outcome !== 'ok');
    if (isRefused && this.#differences(facts, new Map()).length === 0) return null;
    const alike = this.trials.filter(
      (one) => isOpen || this.#succeeded(one) === this.#succeeded(trial),
    );
    const failure = this.#nearest(facts, alike.length > 0 ? alike : whole);

    const bothSucceed = alike.length === 0 && replies.every(({ outcome }) => outcome === 'ok');
    // Two deletions that both succeed have done no harm.
    if (bothSucceed && (failure.differences.length > 0 || writes(facts)))
      return { ...failure, cause: 'both succeed' };
    return failure.differences.length > 0 ? failure : null;
  }

  /** For a request and its retry, which must do what one request does, or nothing if both fail. */
  judgeRetry({ replies, facts }: Trial): Failure | null {
    const hasFailed = replies.every(({ outcome }) => outcome !== 'ok');
    if (hasFailed && this.#differences(facts, new Map()).length === 0) return null;
    const failure = this.#nearest(facts, this.trials);
    // Repeating it may write the same again, with another time or token.
    return failure.differences.length > 0 ? failure : null;
  }
}

function writes(facts: Facts): boolean {
  return [...facts.values()].some(
    ({ aspect, values }) =>
      aspect === 'value' && values.some((one) => one !== NULL && one !== TIME),
  );
}

/** Lower is graver. */
export function rankOf({ cause, differences }: Failure): number {
  const has = (aspect: Fact['aspect']): boolean => differences.some((one) => one.aspect === aspect);
  if (cause === 'both succeed') return has('amount') ? 0 : differences.length > 0 ? 1 : 2;
  if (cause === 'crash' || has('amount')) return 3;
  return has('rows') || has('repeats') ? 4 : 5;
}
