/** What real processes offer to faults. Their time, disks and clocks cannot be controlled. */
import { CLUSTER, lacking, type Need, type Offer } from '../../../sim/src/index.ts';

const HAS: readonly Need[] = [
  'peers',
  'pauses',
  'clients',
  'elections',
  'raft',
  'members',
  'replacements',
];
const SIMULATED = CLUSTER.has.filter((need) => !HAS.includes(need));

export const PROCESSES: Offer = {
  name: 'real processes',
  has: HAS,
  remedies: {
    ...Object.fromEntries(SIMULATED.map((need) => [need, 'use the command fuzz instead of chaos'])),
    pauses: 'use WSL, since Windows has no signal that pauses a process',
  },
};

export const offerHere = (): Offer =>
  lacking(PROCESSES, [process.platform === 'win32' && 'pauses']);
