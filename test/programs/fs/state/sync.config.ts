import { defineConfig, program } from 'seedraft/programs';

export default defineConfig({
  programs: { app: program('./server.js', { env: { SAVE: 'sync' } }) },
  client: './client.js',
  always: { 'the state is intact': ({ exposed }) => exposed['app-1']?.isIntact !== false },
});
