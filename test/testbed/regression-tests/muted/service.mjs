import { defineConfig, program } from 'seedraft/programs';
import { scenariosWith } from './common.mjs';

export default defineConfig({
  programs: { a: program('./ticks.mjs', { ready: false }) },
  always: {
    early: ({ operations }) => operations.length === 0,
    late: ({ operations }) => operations.length < 30,
  },
  known: [{ rule: 'early', reason: 'later' }],
  scenarios: scenariosWith({ pause: 'a-1' }),
});
