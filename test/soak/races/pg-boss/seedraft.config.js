import { defineConfig, postgres, program } from 'seedraft/programs';

export default defineConfig({
  programs: { db: postgres(), app: program('./server.js') },
  client: './client.js',
});
