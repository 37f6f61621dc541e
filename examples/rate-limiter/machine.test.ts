import { testScenario } from 'seedraft/vitest';
import config from './seedraft.config.ts';

testScenario(
  {
    name: 'leader crashes',
    workload: { for: '2s', rate: 80, keys: 2 },
    faults: [{ at: '1s', crash: 'leader', restart: '300ms' }],
  },
  { config, seeds: 1 },
);
