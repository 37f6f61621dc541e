import { defineConfig, program } from 'seedraft/programs';

export default defineConfig({
  programs: {
    shop: program('./shop.js', { instances: 2, env: { BANK: 'http://bank' } }),
    bank: program('./bank.js'),
  },
  client: './client.ts',
  always: {
    'nobody is charged twice': ({ operations }) => {
      for (const { name, input, output } of operations) {
        const charges = name === 'bill' && Array.isArray(output) ? output.length : 0;
        if (charges > 1) return `order ${input} was charged ${charges} times`;
      }
      return true;
    },
  },
});
