/** Chooses the few runs of a campaign that are repeated to see which functions they call. */
import type { UnitResult } from './unit.ts';

/** The campaign repeats one run per `RUNS_PER_REPETITION` runs, within the limits of `SIZE`. */
const RUNS_PER_REPETITION = 32;
const SIZE = { least: 3, most: 4 };
/** Only this many runs from the start of the campaign are candidates. */
const MAX_CANDIDATES = 512;
/** The faults that make a protocol run code that is otherwise unused, such as recovery. */
const NOTICED = ['crash', 'amnesia', 'bit-rot', 'own'];

export type SampledRun = Pick<UnitResult, 'unit' | 'seed'>;

const lengthOf = ({ acknowledged, simulatedMicros }: UnitResult): number =>
  acknowledged + simulatedMicros / 1e6;

export class RunSample {
  readonly #candidates: (SampledRun & { readonly reached: readonly string[] })[] = [];
  #longest: UnitResult | undefined;

  take(result: UnitResult): void {
    const { unit, seed, verdict, messages, handlers = [], tried } = result;
    if (verdict !== 'pass' || this.#candidates.length === MAX_CANDIDATES) return;
    const reached = [
      ...Object.keys(messages).filter((type) => messages[type]! > 0),
      ...handlers.flatMap(({ kind, name, accepted }) => (accepted > 0 ? `${kind} ${name}` : [])),
      ...Object.keys(tried?.faults ?? {}).filter((name) => NOTICED.includes(name)),
      tried?.clusters === 1 ? 'a timed run' : 'a search',
    ];
    this.#candidates.push({ unit, seed, reached });
    if (tried?.clusters === 1 && lengthOf(result) > (this.#longest ? lengthOf(this.#longest) : 0))
      this.#longest = result;
  }

  /**
   * Greedily picks the runs that add the most new message types, moments (named points in a
   * protocol's code) and faults. The longest run comes last, because code such as compaction runs
   * only after a threshold.
   */
  get runs(): SampledRun[] {
    const left = this.#candidates.filter(({ unit }) => unit !== this.#longest?.unit);
    const afforded = Math.floor(this.#candidates.length / RUNS_PER_REPETITION);
    const length = afforded === 0 ? 0 : Math.min(SIZE.most, Math.max(SIZE.least, afforded));
    const seen = new Set<string>();
    return Array.from({ length }, (_, index) => {
      if (index === length - 1 && this.#longest) return this.#longest;
      const gains = left.map(({ reached }) => reached.filter((one) => !seen.has(one)).length);
      const { reached, ...run } = left.splice(gains.indexOf(Math.max(...gains)), 1)[0]!;
      for (const one of reached) seen.add(one);
      return run;
    });
  }
}
