/** The definition of the campaign `typing`: each user has one text. */
import { defineMachine, table } from 'seedraft';
import * as z from 'zod';

export default defineMachine({
  state: () => ({ texts: table<string, string>() }),
  caller: { schema: z.object({ id: z.string() }), fromToken: (id) => ({ id }) },
  commands: {
    save: {
      input: z.string(),
      run({ texts }, text, { caller }) {
        const replaced = texts.get(caller!.id) ?? '';
        texts.set(caller!.id, text);
        return replaced;
      },
    },
  },
  queries: { text: ({ texts }, _, { caller }) => texts.get(caller!.id) },
});
