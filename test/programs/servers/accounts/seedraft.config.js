import { defineConfig, postgres } from 'seedraft/programs';

export default defineConfig({
  programs: { db: postgres({ setup: './schema.sql' }) },
  client: './client.js',
  always: {
    'no deadlock': ({ operations }) =>
      operations.find(({ error }) => error?.includes('deadlock'))?.error ?? true,
  },
});
