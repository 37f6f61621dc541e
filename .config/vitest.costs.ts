/** Ends a run with its costliest test files, and those that grew. vitest.setup.ts measures them. */
import type { Reporter, TestModule, Vitest } from 'vitest/node';
import {
  grownFiles,
  MEASURED,
  measureUnit,
  RECORDED,
  readCosts,
  updateCosts,
} from '../scripts/costs.mjs';

const SHOWN = 20;
/** The speed of a shared host changes during a run. At this rate, sampling takes 2 % of a core. */
const SAMPLE_EVERY_MS = 30_000;

const cpuSecondsOf = (file: TestModule): number =>
  (file.meta() as { cpuSeconds?: number }).cpuSeconds ?? 0;

const sum = (numbers: readonly number[]): number => numbers.reduce((all, one) => all + one, 0);

const printRow = (first: number, other: string, name: string): void =>
  console.log(`${first.toFixed(1).padStart(8)}${other.padStart(8)}  ${name}`);

export class CostReporter implements Reporter {
  readonly #measureUnit: () => Promise<number>;
  #config!: Vitest['config'];
  #samples: Promise<number>[] = [];
  #sampling: NodeJS.Timeout | undefined;

  constructor(measure: () => Promise<number> = measureUnit) {
    this.#measureUnit = measure;
  }

  onInit({ config }: Vitest): void {
    this.#config = config;
  }

  onTestRunStart(): void {
    // Ctrl-C also ends the process of a sample.
    const sample = (): Promise<number> => this.#measureUnit().catch(() => Number.NaN);
    this.#samples = [sample()];
    this.#sampling = setInterval(() => this.#samples.push(sample()), SAMPLE_EVERY_MS).unref();
  }

  async onTestRunEnd(files: readonly TestModule[]): Promise<void> {
    clearInterval(this.#sampling);
    printCostliest(files);
    const samples = (await Promise.all(this.#samples)).filter(Number.isFinite);
    if (samples.length === 0) return;
    const unit = sum(samples) / samples.length;
    const seconds = sum(files.map(cpuSecondsOf));
    console.log(
      `\nIn all: ${seconds.toFixed(1)} CPU seconds, or ${(seconds / unit).toFixed(1)} units of ${unit.toFixed(2)} s.`,
    );

    const { root, testNamePattern } = this.#config;
    if (testNamePattern !== undefined) return;
    const ended = files.filter((file) => cpuSecondsOf(file) > 0);
    const costs = Object.fromEntries(
      ended.map((file) => [file.relativeModuleId, cpuSecondsOf(file) / unit]),
    );
    updateCosts(root, MEASURED, costs);
    printComparison(readCosts(root, RECORDED), costs);
  }
}

function printCostliest(files: readonly TestModule[]): void {
  console.log('   CPU s  real s  costliest files, with their child processes');
  const sorted = files.toSorted((one, other) => cpuSecondsOf(other) - cpuSecondsOf(one));
  for (const file of sorted.slice(0, SHOWN)) {
    const { collectDuration, duration } = file.diagnostic();
    const real = (collectDuration + duration) / 1000;
    printRow(cpuSecondsOf(file), real.toFixed(1), file.relativeModuleId);
  }
}

function printComparison(recorded: Record<string, number>, costs: Record<string, number>): void {
  if (Object.keys(recorded).length === 0) return;
  const before = sum(Object.keys(costs).map((test) => recorded[test] ?? 0));
  console.log(`${RECORDED} has ${before.toFixed(1)} units for the same files.`);

  const grown = grownFiles(recorded, costs);
  if (grown.length === 0) return;
  console.log(
    '\n   units  before  files that grew: make them cheaper, or accept them with npm run costs',
  );
  for (const { test, now, before } of grown)
    printRow(now, test in recorded ? before.toFixed(1) : 'new', test);
}
