/**
 * Planted bugs that make a point-in-time restore stop at the wrong log entry. The simulator's check
 * for that, S34.time, must find each of them in a machine with tables.
 */
import type { ProgramMutant } from '../mutant.ts';

const file = 'packages/replica/src/archive/moment.ts';
const test = {
  file: 'test/sim/proofs/moments.sim.test.ts',
  name: 'restores by time are correct in a run with pauses',
};

export const MOMENTS: readonly ProgramMutant[] = [
  {
    id: 'UNDATED-IS-EARLIER',
    title: 'with tables, an entry without a date counts as earlier than any moment (S34.time)',
    file,
    find: "if (entry.kind !== 'command' ||",
    replace: 'if (entry.date === 0 ||',
    test,
  },
  {
    id: 'DATES-NOT-COMPARED',
    title: 'dates are compared with the moment, and not with each other (S34.time)',
    file,
    find: 'if (moment < lowest - CLOCK_TOLERANCE) return backups;',
    replace: 'if (moment !== lowest) return [];',
    test,
  },
];
