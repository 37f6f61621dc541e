/**
 * Two files of one version. The later one replaces a check in its handler by a unique index, and
 * an ordinary index by another one.
 */
import { defineMachine, reject, table } from 'seedraft';
import * as z from 'zod';

const SEAT = z.int().min(1).max(12);

const define = (isUnique) =>
  defineMachine({
    name: 'guests',
    state: () => ({
      seats: isUnique
        ? table()
            .unique('guest', (guest) => guest)
            .index('row', (_, seat) => seat % 3)
        : table().index('length', (guest) => guest.length),
    }),
    commands: {
      book: {
        input: z.object({ seat: SEAT, guest: z.enum(['ann', 'bob', 'cy', 'dee', 'eve', 'flo']) }),
        run({ seats }, { seat, guest }) {
          if (!isUnique && [...seats.values()].includes(guest)) return reject('DUPLICATE_KEY');
          return seats.set(seat, guest).size;
        },
      },
      cancel: { input: SEAT, run: ({ seats }, seat) => seats.delete(seat) },
    },
    queries: { count: ({ seats }) => [...(isUnique ? seats.by.row : seats).keys()].length },
    invariants: {
      'a guest has one seat': ({ seats }) => new Set(seats.values()).size === seats.size,
    },
  });

export default { before: define(false), machine: define(true) };
