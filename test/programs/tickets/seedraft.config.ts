import { defineConfig, program } from 'seedraft/programs';

export default defineConfig({
  programs: { store: program('./store.js'), office: program('./office.js') },
  client: './client.js',
  always: {
    'tickets differ': ({ operations }) => {
      const tickets = operations.flatMap(({ output }) => output ?? []);
      const twice = tickets.find((ticket, at) => tickets.indexOf(ticket) < at);
      return twice === undefined || `ticket ${twice} was drawn twice`;
    },
  },
});
