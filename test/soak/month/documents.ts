/** The definition of the campaign `month`: a table that is used like the key-value store. */
import { defineMachine, table } from 'seedraft';
import * as z from 'zod';

export default defineMachine({
  name: 'documents',
  state: () => ({ documents: table<string, string>() }),
  commands: {
    write: {
      input: z.array(z.tuple([z.string(), z.string().nullable()])),
      run({ documents }, changes) {
        for (const [key, value] of changes) {
          if (value === null) documents.delete(key);
          else documents.set(key, value);
        }
      },
    },
  },
  queries: {
    read: {
      input: z.array(z.string()),
      run: ({ documents }, keys) => keys.map((key) => documents.get(key) ?? null),
    },
    scan: {
      input: z.object({ after: z.string(), limit: z.int() }),
      run: ({ documents }, range) => [...documents.entries(range)],
    },
  },
});
