import { defineMachine, table } from 'seedraft';
import { z } from 'zod';

const seats = Number(process.env.HAS_BUG) ? 4 : 3;
export default defineMachine({
  state: () => ({ taken: table() }),
  commands: {
    book: {
      input: z.int().min(1).max(seats),
      run: ({ taken }, seat) => void taken.set(seat, true),
    },
  },
  invariants: { 'there are three seats': ({ taken }) => taken.size <= 3 },
});
