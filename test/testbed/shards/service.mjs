import { defineConfig, program } from 'seedraft/programs';

export default defineConfig({
  programs: { shop: program('./shop.js', { env: { HAS_BUG: process.env.HAS_BUG ?? '0' } }) },
  client: './client.js',
  always: {
    'nobody is charged twice': ({ operations }) => operations.every(({ output }) => output !== '2'),
  },
});
