import { defineConfig, postgres, program } from 'seedraft/programs';

export default defineConfig({
  programs: { db: postgres({ setup: './schema.sql' }), app: program('./server.js') },
  client: './client.js',
});
