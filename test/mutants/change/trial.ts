/** Chooses the tests for a mutant by their coverage, and runs them until one fails. */
import type { Location } from 'istanbul-lib-coverage';
import type { Place } from '../../coverage/build.ts';
import type { TestRecord } from '../../coverage/records.ts';
import type { FileMutation } from '../generated/mutations.ts';
import type { Sandbox } from './sandbox.ts';

/** Starting Vitest and loading the package cost about this much. */
const START_SECONDS = 3;

const cost = ({ cpuSeconds }: TestRecord): number => START_SECONDS + cpuSeconds;
const compare = (one: Location, other: Location): number =>
  one.line - other.line || one.column - other.column;

/**
 * Returns the test files that reach the mutant, the most promising first. `places` are those of its
 * file. A test that reaches what few others do in that file was probably written for it.
 */
export function testsReaching(
  mutant: Location,
  places: readonly Place[],
  records: readonly TestRecord[],
): TestRecord[] {
  const keys = new Set(places.map(({ key }) => key));
  const passed = records
    .filter(({ isPassed }) => isPassed)
    .map((record) => ({ record, here: record.reached.filter((key) => keys.has(key)) }));
  const counts = new Map<number, number>();
  for (const key of passed.flatMap(({ here }) => here)) counts.set(key, (counts.get(key) ?? 0) + 1);

  const place = places.find(
    ({ start, end }) => compare(start, mutant) <= 0 && compare(mutant, end) < 0,
  );
  // Code outside of functions has no probe, so any test that uses the file may depend on it.
  const isReached = (here: readonly number[]): boolean =>
    place === undefined ? here.length > 0 || places.length === 0 : here.includes(place.key);
  return passed
    .filter(({ here }) => isReached(here))
    .map(({ record, here }) => {
      const rarity = here.reduce((sum, key) => sum + 1 / counts.get(key)!, 0.001);
      return { record, rank: cost(record) / rarity ** 2 };
    })
    .sort((one, other) => one.rank - other.rank)
    .map(({ record }) => record);
}

export interface Verdict {
  readonly isKilled: boolean;
  readonly text: string;
}

export class Trials {
  /** No further test file starts once those of a mutant have cost this many CPU seconds. */
  readonly #seconds: number;
  /** These files have passed in a sandbox, so their failure is the mutant's doing. */
  readonly #passing = new Set<TestRecord>();
  /** These files fail without a mutant, and so prove nothing. */
  readonly broken = new Set<TestRecord>();

  constructor(seconds: number) {
    this.#seconds = seconds;
  }

  async run(
    mutant: FileMutation,
    tests: readonly TestRecord[],
    sandbox: Sandbox,
  ): Promise<Verdict> {
    if (tests.length === 0) return { isKilled: false, text: 'SURVIVED: no test reaches it' };
    let [spent, passed] = [0, 0];
    for (const test of tests) {
      if (spent >= this.#seconds || this.broken.has(test)) continue;
      spent += cost(test);
      const outcome = await sandbox.run(test, mutant);
      // A timeout may be the fault of a busy host, so the file must show again that it can pass.
      if (outcome === 'timed out') this.#passing.delete(test);
      if (outcome === 'passed') {
        this.#passing.add(test);
        passed += 1;
      } else if (this.#passing.has(test) || (await sandbox.run(test)) === 'passed') {
        this.#passing.add(test);
        return { isKilled: true, text: `killed: ${test.test} ${outcome}` };
      } else this.broken.add(test);
    }
    const text = `SURVIVED ${passed} of the ${tests.length} test files that reach it`;
    return { isKilled: false, text };
  }
}
