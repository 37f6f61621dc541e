/** The machine that the tests of this folder serve. */
import { defineMachine, reject } from 'seedraft';
import * as z from 'zod';

export default defineMachine({
  name: 'seats',
  state: () => ({ seats: new Map<number, string>(), opens: new Date(0) }),
  commands: {
    book: {
      input: z.object({ seat: z.int().min(1).max(50), guest: z.string() }),
      run: ({ seats }, { seat, guest }) =>
        seats.has(seat) ? reject('TAKEN', { by: seats.get(seat)! }) : seats.set(seat, guest).size,
    },
    open: {
      input: z.date(),
      run: (state, date) => {
        state.opens = date;
      },
    },
  },
  queries: {
    free: ({ seats }) => 50 - seats.size,
    all: ({ seats, opens }) => ({ seats, opens }),
  },
});
