import { defineConfig, program } from 'seedraft/programs';

const RULES = {
  always: {
    whole: ({ operations }) => operations.every(({ error }) => error !== 'half a reply'),
  },
  eventually: { works: () => 'worker-1 does no work' },
  settles: 1000,
};

export const configOf = (mode) =>
  defineConfig({
    programs: {
      server: program('./server.js'),
      worker: program('./worker.js', { instances: 2, ready: false, args: [mode] }),
    },
    ...RULES,
  });
