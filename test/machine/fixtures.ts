/** A small machine, and a short run with restarts and snapshots. */
import { defineMachine, reject, table } from 'seedraft';
import * as z from 'zod';
import { simulate } from '../tools/struck.ts';

export const BOOKING = z.object({ seat: z.int().min(1).max(50), guest: z.string() });

export const SEATS = {
  state: () => ({ seats: new Map() }),
  commands: {
    book: {
      input: BOOKING,
      run: ({ seats }, { seat, guest }) =>
        seats.has(seat) ? reject('TAKEN', { by: seats.get(seat) }) : seats.set(seat, guest).size,
    },
    cancel: { input: BOOKING.shape.seat, run: ({ seats }, seat) => seats.delete(seat) },
  },
  queries: { taken: ({ seats }) => new Set(seats.keys()) },
};

/** The seats with other or further commands, and other changes. */
export const seatsWith = (commands = {}, changes = {}) =>
  defineMachine({ ...SEATS, commands: { ...SEATS.commands, ...commands }, ...changes });

/** The same in a table. `seats` declares it. */
export const seatTable = (commands = {}, changes = {}, seats = () => table()) =>
  seatsWith(commands, { state: () => ({ seats: seats() }), ...changes });

export const booking = (run) => ({ book: { input: BOOKING, run } });

export const SHORT = {
  name: 'short',
  cluster: { voters: 3, snapshot: { everyEntries: 15, keep: 2 } },
  workload: { clients: 4, rate: 60, for: '3s' },
  faults: [{ at: '1500ms', crash: 'leader', restart: '300ms' }],
};

export const SAMPLED = { name: 'sampled', swarm: 'machine', workload: { for: '800ms' } };

export const runOf = (config, seed = 1) => simulate(config, SHORT, seed);
