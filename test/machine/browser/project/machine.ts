import { existsSync } from 'node:fs';
import { defineMachine, reject, table } from 'seedraft';
import * as z from 'zod';

/** A token is a JWT, or a user's name with any suffix after a dash. A file of its name revokes it. */
function fromToken(token: string): { id: string } | undefined {
  if (existsSync(token)) return undefined;
  const payload = token.split('.')[1];
  return { id: payload ? JSON.parse(atob(payload)).sub : token.split('-')[0] };
}

export default defineMachine({
  state: () => ({ rows: table<number, true>(), authors: table<string, string>() }),
  caller: { schema: z.object({ id: z.string() }), fromToken },
  commands: {
    add: ({ rows }) => rows.set(rows.size, true).size,
    idle: ({ rows }) => rows.size,
    sign: {
      input: z.string(),
      run: ({ authors }, note, { caller }) => void authors.set(note, caller!.id),
    },
  },
  queries: {
    list: ({ rows }) => [...rows.keys()],
    authors: ({ authors }) => Object.fromEntries(authors),
    count: ({ rows }) => rows.size,
    below: {
      input: z.int(),
      run: ({ rows }, end) => (rows.size < end ? rows.size : reject('FULL')),
    },
    row: { input: z.int(), run: ({ rows }, id) => rows.get(id) ?? reject('NO_ROW') },
    echo: { access: 'public', input: z.any(), run: (_, input) => input },
  },
});
