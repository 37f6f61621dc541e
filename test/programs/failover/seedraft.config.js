import { register } from 'seedraft/check';
import { defineConfig, program } from 'seedraft/programs';

export default defineConfig({
  programs: {
    member: program('./member.js', { instances: 2, env: { TIMEOUT: '5000' } }),
    disk: program('./disk.js', { spared: true }),
  },
  client: './client.js',
  model: register(),
});
