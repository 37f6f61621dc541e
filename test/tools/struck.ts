/** `simulate` for the project's tests: a run that passes without a written fault proves nothing. */
import { simulate as simulateAny } from 'seedraft';
import type { RunResult } from '../../sim/src/index.ts';

/** Simulates a seed, and throws if it passed although a fault of the scenario never struck. */
export const simulate: typeof simulateAny = (config, scenario, seed) => {
  const result = simulateAny(config, scenario, seed);
  const missed = result.untested.filter(({ kind }) => kind === 'fault');
  if (missed.length === 0) return result;
  throw new Error(`seed ${seed}: ${missed.map(({ sentence }) => sentence).join('; ')}`);
};

/** The same for a run whose faults are all written. */
export function assertStruck({ verdict, missedFaults = [] }: RunResult): void {
  if (verdict !== 'pass' || missedFaults.length === 0) return;
  throw new Error(`faults never struck: ${JSON.stringify(missedFaults)}`);
}
