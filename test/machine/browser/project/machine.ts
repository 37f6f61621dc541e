import { defineMachine, reject, table } from 'seedraft';
import * as z from 'zod';

export default defineMachine({
  state: () => ({ rows: table<number, true>() }),
  caller: { schema: z.object({ id: z.string() }), fromToken: (id) => ({ id }) },
  commands: { add: ({ rows }) => rows.set(rows.size, true).size, idle: ({ rows }) => rows.size },
  queries: {
    list: ({ rows }) => [...rows.keys()],
    count: ({ rows }) => rows.size,
    below: {
      input: z.int(),
      run: ({ rows }, end) => (rows.size < end ? rows.size : reject('FULL')),
    },
    row: { input: z.int(), run: ({ rows }, id) => rows.get(id) ?? reject('NO_ROW') },
    echo: { access: 'public', input: z.any(), run: (_, input) => input },
  },
});
