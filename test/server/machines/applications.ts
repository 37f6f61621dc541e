/** A definition with callers, an effect and live queries. */

import { defineMachine, reject, table } from 'seedraft';
import * as z from 'zod';
import { waitFor } from '../../tools/until.ts';

/** `world` is what the handlers reach outside: valid tokens, and a provider. */
export function notesOf(world) {
  const mail = z.object({ to: z.string() });
  return defineMachine({
    name: 'notes',
    state: () => ({ notes: table(), sent: table(), count: 0 }),
    caller: {
      schema: z.object({ id: z.string() }),
      fromToken: async (token) => world.tokens.get(token),
    },
    effects: {
      mail: { input: mail, run: (input, context) => world.send(input, context), onResult: 'sent' },
    },
    commands: {
      add: (state) => (state.count += 1),
      take: {
        input: z.int(),
        run(state, amount) {
          state.count -= amount;
          return state.count < 0 ? reject('TOO_FEW', new Date(0)) : state.count;
        },
      },
      whoAmI: (_, __, { caller }) => caller?.id,
      write: {
        input: z.string(),
        run: ({ notes }, text, { caller }) =>
          caller ? void notes.set(caller.id, text) : reject('WHO'),
      },
      notify: { input: mail, run: (_, input, { emit }) => emit.mail(input) },
      sent: {
        internal: true,
        input: z.object({ input: mail, result: z.string() }),
        run: ({ sent }, { input, result }) =>
          void sent.set(input.to, [...(sent.get(input.to) ?? []), result]),
      },
    },
    queries: {
      count: ({ count }) => count,
      large: ({ count }) => [count, 'x'.repeat(1 << 20)],
      below: {
        input: z.int(),
        run: ({ count }, limit) => (count < limit ? count : reject('REACHED')),
      },
      note: ({ notes }, _, { caller }) => notes.get(caller?.id) ?? null,
      receipts: { input: z.string(), run: ({ sent }, to) => sent.get(to) ?? [] },
      seconds: (_, __, { time }) => Math.floor(time / 1000),
    },
  });
}

export const ADA = 'the-token-of-ada-0123456789';
export const BOB = 'the-token-of-bob-0123456789';

export const worldOf = (send = async () => 'receipt') => ({
  tokens: new Map([
    [ADA, { id: 'ada' }],
    [BOB, { id: 'bob' }],
  ]),
  send,
});

/** The first further result for which `holds` is true. */
export async function until(results, holds) {
  for (;;) {
    const { value, done } = await waitFor(`a result for which ${holds}`, results.next());
    if (done) throw new Error('the live query has ended');
    if (holds(value)) return value;
  }
}
