import { defineConfig, postgres } from 'seedraft/programs';

export default defineConfig({
  programs: { db: postgres({ setup: './schema.sql' }) },
  client: './client.js',
  always: {
    'somebody is on call': ({ operations }) =>
      !operations.some(({ name, output }) => name === 'count' && output === 0) ||
      'nobody is on call',
  },
});
