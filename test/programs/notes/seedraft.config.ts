import { defineConfig, program } from 'seedraft/programs';

export default defineConfig({
  programs: { notes: program('./server.js') },
  client: './client.js',
  always: {
    'a saved note stays': ({ operations }) => {
      const lost = operations.find(({ name, output }) => name === 'load' && output === 'false');
      return lost === undefined || `${lost.input} is gone`;
    },
  },
});
