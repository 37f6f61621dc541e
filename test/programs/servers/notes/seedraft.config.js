import { defineConfig, postgres } from 'seedraft/programs';

export default defineConfig({
  programs: { db: postgres({ setup: './schema.sql', replica: true, settings: {} }) },
  client: './client.js',
  always: {
    'no acknowledged write is lost': ({ operations }) => {
      const lost = operations.find(({ name, output }) => name === 'missing' && output?.length > 0);
      return lost === undefined || `${lost.output[0]} was acknowledged, and is gone`;
    },
  },
  eventually: {
    'the notes can be read': ({ operations, healed }) =>
      operations.some(
        ({ name, outcome, began }) => name === 'missing' && outcome === 'ok' && began > healed,
      ),
  },
});
