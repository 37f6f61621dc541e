/** Ends a run with its costliest test files, and those that grew. vitest.setup.ts measures them. */
import type { Reporter, TestModule, Vitest } from 'vitest/node';
import { compareCosts, MEASURED, RECORDED, readCosts, updateCosts } from '../scripts/costs.mjs';

const SHOWN = 20;

const cpuSecondsOf = (file: TestModule): number =>
  (file.meta() as { cpuSeconds?: number }).cpuSeconds ?? 0;

const printRow = (cpu: number, other: string, name: string): void =>
  console.log(`${cpu.toFixed(1).padStart(8)}${other.padStart(8)}  ${name}`);

export class CostReporter implements Reporter {
  readonly #keepsCosts: boolean;
  #config!: Vitest['config'];

  constructor({ keepsCosts }: { readonly keepsCosts: boolean }) {
    this.#keepsCosts = keepsCosts;
  }

  onInit({ config }: Vitest): void {
    this.#config = config;
  }

  onTestRunEnd(files: readonly TestModule[]): void {
    printCostliest(files);
    const { root, testNamePattern } = this.#config;
    if (!this.#keepsCosts || testNamePattern !== undefined) return;

    const ended = files.filter((file) => cpuSecondsOf(file) > 0);
    const costs = Object.fromEntries(
      ended.map((file) => [file.relativeModuleId, cpuSecondsOf(file)]),
    );
    updateCosts(root, MEASURED, costs);
    printGrown(readCosts(root, RECORDED), costs);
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
  const total = files.reduce((sum, file) => sum + cpuSecondsOf(file), 0);
  if (files.length > 1) printRow(total, '', `all ${files.length} files`);
}

function printGrown(recorded: Record<string, number>, costs: Record<string, number>): void {
  if (Object.keys(recorded).length === 0) return;
  const { scale, grown } = compareCosts(recorded, costs);
  if (scale !== 1)
    console.log(`\nThe median file took ${scale.toFixed(2)} times its cost in ${RECORDED}.`);
  if (grown.length === 0) return;

  console.log(
    '\n   CPU s  before  files that grew: make them cheaper, or accept them with npm run costs',
  );
  for (const { test, now, before } of grown)
    printRow(now, test in recorded ? before.toFixed(1) : 'new', test);
}
