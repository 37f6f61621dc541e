import { defineConfig, program } from 'seedraft/programs';

export default defineConfig({
  programs: { notes: program('./server.js') },
  client: './broken-client.js',
  scenarios: [{ name: 'short', workload: { for: '1s' } }],
});
