import { postgres, program } from 'seedraft/programs';

export const configWith = (env) => ({
  programs: { db: postgres({ setup: './schema.sql' }), shop: program('./shop.js', { env }) },
  client: './client.js',
  always: {
    'no item is lost': ({ operations }) =>
      operations.filter(({ output }) => output === 1).length < 2 ||
      'two additions gave one quantity',
  },
});
