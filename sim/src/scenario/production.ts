/**
 * Most seeds test the member that is deployed: they draw its sizes and times, but keep all of its
 * switches. The others also draw the switches that users of `createNode` or of the core can set.
 */
import type { KnobClass } from '../faults/index.ts';
import type { Plan } from '../plan/plan.ts';
import { Randomness } from '../time/random.ts';

/** In ppm. A few of these seeds meet a situation that needs another switch. */
const SHARE = 600_000;

const ALWAYS: readonly KnobClass[] = ['turns', 'unbound'];
const NEVER: readonly KnobClass[] = ['no-pre-vote', 'no-check-quorum', 'lease', 'mixed-settings'];

export function keepsProduction(root: Plan['root']): boolean {
  return new Randomness(root).draw('plan.production', 0).chance('keeps switches', SHARE);
}

/** Whether a seed that keeps production's switches has this class; null if it draws that. */
export function isOnInProduction(knob: KnobClass): boolean | null {
  if (ALWAYS.includes(knob)) return true;
  return NEVER.includes(knob) ? false : null;
}
