import { defineConfig, program } from 'seedraft/programs';

export default defineConfig({
  programs: { echo: program('./echo.js', { instances: 2 }) },
  scenarios: [{ name: 'long', workload: { for: '600s' }, network: { latency: '10us' } }],
});
