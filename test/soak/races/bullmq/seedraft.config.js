import { defineConfig, program, redis } from 'seedraft/programs';

export default defineConfig({
  programs: { cache: redis(), app: program('./server.js') },
  client: './client.js',
});
