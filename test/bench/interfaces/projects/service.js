import { defineConfig, program } from 'seedraft/programs';

export default defineConfig({
  programs: { shop: program('./service-shop.js') },
  client: './service-client.js',
  always: {
    'every order has a number': ({ operations }) => {
      const bad = operations.find(({ outcome, output }) => outcome === 'ok' && output === null);
      return bad === undefined || `order ${bad.input} has no number`;
    },
  },
});
