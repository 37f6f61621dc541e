import { defineConfig, postgres, program } from 'seedraft/programs';

export default defineConfig({
  programs: {
    db: postgres({
      setup: './schema.sql',
      // Otherwise a shop that loses its power would hold its locks for minutes.
      settings: { idle_in_transaction_session_timeout: '2s' },
    }),
    shop: program('./shop.js', { instances: 2, env: { DATABASE_URL: 'postgres://postgres@db' } }),
  },
  client: './client.ts',
  always: {
    'no seat is sold twice': ({ operations }) => {
      const orders = new Map<unknown, unknown>();
      for (const { name, outcome, input, output: seat } of operations) {
        if (name !== 'order' || outcome !== 'ok') continue;
        if (orders.has(seat)) return `orders ${orders.get(seat)} and ${input} got the same seat`;
        orders.set(seat, input);
      }
      return true;
    },
    'nobody is charged twice': ({ operations }) => {
      for (const { name, input, output } of operations) {
        const charges = name === 'bill' && Array.isArray(output) ? output.length : 0;
        if (charges > 1) return `order ${input} was charged ${charges} times`;
      }
      return true;
    },
  },
  scenarios: [
    { name: 'rush', workload: { for: '1s', clients: 4, rate: 100 } },
    {
      name: 'lost-reply',
      workload: { for: '1s', clients: 1, rate: 10 },
      faults: [{ at: '200ms', 'commit-cut': 'after' }],
    },
    {
      name: 'faults',
      swarm: ['network', 'partition', 'process', 'clock', 'disk'],
      workload: { for: '4s', clients: 3, rate: 10 },
    },
  ],
});
