import { defineConfig, defineMachine } from 'seedraft';
import { scenariosWith } from './common.mjs';

export const counterWith = (fields) =>
  defineConfig({
    machine: defineMachine({
      state: () => ({ count: 0, ...fields() }),
      commands: { add: (state) => ++state.count },
      invariants: { early: ({ count }) => count === 0, late: ({ count }) => count < 40 },
    }),
    known: [{ invariant: 'early', operation: 'add', reason: 'later' }],
    scenarios: scenariosWith(
      { pause: 'n1' },
      { cluster: { voters: 1 }, workload: { clients: 1, rate: 20 }, checks: 'sampled' },
    ),
  });
