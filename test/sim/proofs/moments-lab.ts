/**
 * The entry point of the bundle in which bugs of point-in-time restores are planted. The test's
 * state machine must be part of that bundle, so that it uses the same copy of seedraft.
 */
import { systemOf } from '../../../packages/testbed/src/config/define.ts';
import boxOffice from '../../machine/box-office.ts';
import { play } from './kinds.ts';

const SCENARIO = {
  cluster: { voters: 3 },
  archive: {
    interval: '200ms',
    backupEvery: '10s',
    retention: '10s',
    failures: '0%',
    downtime: '0%',
  },
  workload: { clients: 2, rate: 15, for: '2s' },
  faults: [{ at: '900ms', switches: 'both', for: '500ms' }],
};
const tables = systemOf({ machine: boxOffice.machine, model: boxOffice.model });

export const playPauses = (seed) => play(tables, SCENARIO, seed);
