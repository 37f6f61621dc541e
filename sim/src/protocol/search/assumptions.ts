/** Decides which faults a search may inject, from those that the protocol claims to tolerate. */

import { classesFor } from '../fault-classes.ts';
import type { Protocol } from '../protocol.ts';

/**
 * The faults that every schedule implies: an undelivered message is dropped, a late one is delayed,
 * and a member that takes no step is paused.
 */
const IMPLIED = /^(drop|latency|clog|hold|pause|slow|partition:.*)$/;

/**
 * Whether the protocol can be tested by a search. Just by choosing the order of steps, a search
 * drops and delays messages and pauses members, so the protocol must tolerate those faults.
 */
export function isSearchable(protocol: Protocol): boolean {
  if (!protocol.without) return true;
  const tolerated = classesFor(protocol);
  const possible = classesFor({ ...protocol, without: [] });
  // A search may deliver a copy of a message at any later time.
  if (protocol.without.includes('old-messages') && tolerated.has('duplicate')) return false;
  return [...possible].every((name) => tolerated.has(name) || !IMPLIED.test(name));
}

export interface Permissions {
  readonly reorder: boolean;
  /** Whether a write may stay pending while time passes. */
  readonly stall: boolean;
  /** What a crash may do to pending writes. Empty if no member may crash. */
  readonly fates: readonly ('kept' | 'dropped' | 'torn')[];
  readonly crashWhileWriting: boolean;
  readonly crashAll: boolean;
  readonly losses: readonly ('wipe' | 'bit-rot')[];
  readonly drift: boolean;
  readonly jump: boolean;
  readonly ownFaults: readonly string[];
}

export function permissionsOf(protocol: Protocol): Permissions {
  const classes = classesFor(protocol);
  const tolerates = (...names: string[]): boolean => names.every((name) => classes.has(name));
  return {
    reorder: tolerates('reorder'),
    stall: tolerates('disk-stall', 'disk-slow', 'disk-latency'),
    fates: (['kept', 'dropped', 'torn'] as const).filter((fate) => tolerates(`crash:${fate}`)),
    crashWhileWriting: tolerates('crash:persist-pending'),
    crashAll: tolerates('crash-all'),
    losses: [
      ...(tolerates('amnesia') ? (['wipe'] as const) : []),
      ...(tolerates('bit-rot') ? (['bit-rot'] as const) : []),
    ],
    drift: tolerates('clock-drift', 'clock-skew'),
    jump: tolerates('clock-step'),
    ownFaults: (protocol.faults ?? []).filter((name) => tolerates(`own:${name}`)),
  };
}
