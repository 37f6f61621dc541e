import { defineConfig, program } from 'seedraft/programs';

export default defineConfig({
  programs: { peer: program('./late-http.js') },
  client: './client.js',
});
