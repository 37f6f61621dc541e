/** The definition that the tests of `dev` edit. */
import { defineMachine, reject, table } from 'seedraft';
import * as z from 'zod';
import { GREETING } from './words.ts';

interface Note {
  owner: string;
  text: string;
}

export default defineMachine({
  name: 'notes',
  version: 1,
  state: () => ({
    notes: table<number, Note>().index('owner', (note) => note.owner),
    last: 0,
  }),
  caller: { schema: z.object({ id: z.string().min(1).max(20) }), fromToken: (id) => ({ id }) },
  commands: {
    write: {
      input: z.object({ text: z.string().max(100) }),
      run(state, { text }, { caller }) {
        if (caller === undefined) return reject('LOG_IN');
        state.last += 1;
        state.notes.set(state.last, { owner: caller.id, text });
        return state.last;
      },
    },
    send: (_, __, { emit }) => emit.mail('ada'),
  },
  queries: {
    greeting: () => GREETING,
    mine: ({ notes }, _, { caller }) =>
      caller ? notes.by.owner.getAll(caller.id).map(({ text }) => text) : [],
    note: { input: z.int(), run: ({ notes }, id) => notes.get(id)?.text ?? reject('NO_NOTE') },
  },
  effects: {
    mail: {
      input: z.string().max(20),
      idempotent: true,
      run: () => Promise.reject(new Error('no mail server')),
    },
  },
  invariants: { 'each note has a number': ({ notes, last }) => notes.size === last },
});
