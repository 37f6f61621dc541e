// This desk lends equipment, and is closed during blackouts. With the bug, editing a blackout skips
// the check for reservations, so that one can begin or end on a day when the desk is closed.
// The report is https://github.com/YaleSTC/reservations/issues/1645.
import { defineMachine, reject, table } from 'seedraft';
import { z } from 'zod';

type Period = { start: string; end: string };
type Reservation = Period & { itemId: number; patron: string };

const id = z.int().positive();
const period = { start: z.iso.date(), end: z.iso.date() };
const covers = ({ start, end }: Period, day: string) => start <= day && day <= end;
const blocks = (closed: Period, { start, end }: Period) =>
  covers(closed, start) || covers(closed, end);
const overlap = (a: Period, b: Period) => a.start <= b.end && b.start <= a.end;

export const create = (hasBug: boolean) =>
  defineMachine({
    name: 'equipment-loans',
    state: () => ({
      items: table<number, { name: string }>(),
      reservations: table<number, Reservation>()
        .index('item', ({ itemId }) => itemId)
        .index('patron', ({ patron }) => patron),
      blackouts: table<number, Period & { notice: string }>(),
      lastId: 0,
    }),
    caller: {
      schema: z.object({ id: z.string().min(1).max(64), role: z.enum(['patron', 'admin']) }),
      fromToken: (token) => ({ id: token, role: token === 'admin' ? 'admin' : 'patron' }),
    },
    commands: {
      addItem: {
        input: z.object({ name: z.string().min(1).max(80) }),
        run(state, item, { caller }) {
          if (caller?.role !== 'admin') return reject('FORBIDDEN');
          state.items.set(++state.lastId, item);
          return state.lastId;
        },
      },
      reserve: {
        input: z.object({ itemId: id, ...period }),
        run(state, wish, { caller }) {
          if (!caller) return reject('LOG_IN');
          if (!state.items.has(wish.itemId)) return reject('NO_ITEM');
          if (wish.start > wish.end) return reject('BAD_PERIOD');
          if ([...state.blackouts.values()].some((b) => blocks(b, wish))) return reject('CLOSED');
          const others = state.reservations.by.item.getAll(wish.itemId);
          if (others.some((other) => overlap(other, wish))) return reject('TAKEN');
          state.reservations.set(++state.lastId, { ...wish, patron: caller.id });
          return state.lastId;
        },
      },
      cancel: {
        input: id,
        run({ reservations }, id, { caller }) {
          const found = reservations.get(id);
          if (!found) return reject('NO_RESERVATION');
          if (caller?.role !== 'admin' && caller?.id !== found.patron) return reject('FORBIDDEN');
          reservations.delete(id);
        },
      },
      addBlackout: {
        input: z.object({ ...period, notice: z.string().max(200) }),
        run(state, blackout, { caller }) {
          if (caller?.role !== 'admin') return reject('FORBIDDEN');
          if (blackout.start > blackout.end) return reject('BAD_PERIOD');
          if ([...state.reservations.values()].some((r) => blocks(blackout, r))) {
            return reject('CONFLICT');
          }
          state.blackouts.set(++state.lastId, blackout);
          return state.lastId;
        },
      },
      editBlackout: {
        input: z.object({ id, ...period, notice: z.string().max(200) }),
        run({ blackouts, reservations }, { id, ...blackout }, { caller }) {
          if (caller?.role !== 'admin') return reject('FORBIDDEN');
          if (!blackouts.has(id)) return reject('NO_BLACKOUT');
          if (blackout.start > blackout.end) return reject('BAD_PERIOD');
          if (!hasBug && [...reservations.values()].some((r) => blocks(blackout, r))) {
            return reject('CONFLICT');
          }
          blackouts.set(id, blackout);
        },
      },
      removeBlackout: {
        input: id,
        run: ({ blackouts }, id, { caller }) =>
          caller?.role === 'admin' ? blackouts.delete(id) : reject('FORBIDDEN'),
      },
    },
    queries: {
      catalogue: ({ items }) => [...items.entries({ limit: 100 })],
      closures: ({ blackouts }) => [...blackouts.entries({ limit: 100 })],
      mine: ({ reservations }, _, { caller }) => caller && reservations.by.patron.getAll(caller.id),
    },
    invariants: {
      'no item is lent twice at once': ({ reservations }) =>
        [...reservations.values()].every(
          (a) => reservations.by.item.getAll(a.itemId).filter((b) => overlap(a, b)).length === 1,
        ),
      'no reservation begins or ends in a blackout': ({ reservations, blackouts }) =>
        [...blackouts.values()].every((b) => ![...reservations.values()].some((r) => blocks(b, r))),
    },
  });
