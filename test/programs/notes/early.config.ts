import { defineConfig, program } from 'seedraft/programs';

/** The fault hides the bug: it keeps the server down for as long as the rule can be broken. */
export default defineConfig({
  programs: { notes: program('./server.js') },
  client: './client.js',
  always: {
    'nothing is saved early': ({ operations }) =>
      !operations.some(({ outcome, ended }) => outcome === 'ok' && ended! < 1000) ||
      'an operation succeeded early',
  },
  scenarios: [
    {
      name: 'late',
      workload: { for: '4s', rate: 10 },
      faults: [{ at: '0s', crash: 'notes-1', restart: '1100ms' }],
    },
  ],
});
