/** Ends a run with its costliest test files. vitest.setup.ts measures them. */
import type { Reporter, TestModule } from 'vitest/node';

const SHOWN = 20;

export const cpuSecondsOf = (file: TestModule): number =>
  (file.meta() as { cpuSeconds?: number }).cpuSeconds ?? 0;

export class CostReporter implements Reporter {
  onTestRunEnd(files: readonly TestModule[]): void {
    const row = (cpu: number, real: string, name: string): void =>
      console.log(`${cpu.toFixed(1).padStart(8)}${real.padStart(8)}  ${name}`);

    console.log('   CPU s  real s  costliest files, with their child processes');
    const sorted = files.toSorted((one, other) => cpuSecondsOf(other) - cpuSecondsOf(one));
    for (const file of sorted.slice(0, SHOWN)) {
      const { collectDuration, duration } = file.diagnostic();
      const real = (collectDuration + duration) / 1000;
      row(cpuSecondsOf(file), real.toFixed(1), file.relativeModuleId);
    }
    const total = files.reduce((sum, file) => sum + cpuSecondsOf(file), 0);
    if (files.length > 1) row(total, '', `all ${files.length} files`);
  }
}
