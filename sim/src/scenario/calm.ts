/**
 * The run without faults that precedes a campaign of programs. It has a seed of its own, such as
 * `7+calm`, so that whatever takes a seed can repeat it.
 */
import type { Plan } from '../plan/plan.ts';
import { withoutFaults } from './expand-faults.ts';
import { derived } from './plan-common.ts';
import type { Scenario } from './schema.ts';
import { WARM_UP } from './time-scale.ts';

const CALM_SUFFIX = '+calm';
/** This run also waits for a service that needs long to start, or to elect its first leader. */
const PATIENT_SUFFIX = '+patient';

/** Enough for most services to show that they work, in µs. */
const SHORT_RUN = 3_000_000;

export const calmSeed = (seed: string): string => seed + CALM_SUFFIX;
export const patientSeed = (seed: string): string => seed + PATIENT_SUFFIX;

/** Returns null for any other seed. The plan keeps the seed from which it was drawn. */
export function calmPlan(
  scenario: Scenario,
  seed: string,
  draw: (scenario: Scenario, seed: string) => Plan,
): Plan | null {
  const suffix = [CALM_SUFFIX, PATIENT_SUFFIX].find((one) => seed.endsWith(one));
  if (suffix === undefined) return null;

  const calm = { network: { splitWrites: false }, disk: {}, clocks: {}, liveness: false };
  const plan = draw({ ...withoutFaults(scenario), ...calm }, seed.slice(0, -suffix.length));
  return derived(
    suffix === CALM_SUFFIX
      ? { ...plan, duration: Math.min(plan.duration, SHORT_RUN) }
      : { ...plan, liveness: true, workload: { warmUp: WARM_UP, ...plan.workload } },
  );
}
