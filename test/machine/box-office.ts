/**
 * An application in two versions, with callers, timers, live queries and three effects, of which
 * one follows another and one has no result. Its model has neither tables nor effects.
 */
import { defineMachine, reject, table } from 'seedraft';
import * as z from 'zod';

const SEAT = z.int().min(1).max(12);
const ORDER = z.object({ seat: SEAT, order: z.int(), buyer: z.string() });
const RECEIPT = z.discriminatedUnion('ok', [
  z.object({ ok: z.literal(true), id: z.string() }),
  z.object({ ok: z.literal(false) }),
]);
const INPUTS = {
  hold: z.object({ seat: SEAT, ttl: z.int().min(50).max(900) }),
  pay: SEAT,
  giveBack: SEAT,
  charged: z.object({ input: ORDER, result: RECEIPT }),
  refunded: z.object({ input: ORDER, result: z.int().min(0).max(3) }),
};

const outside = () => {
  throw new Error('the simulator has called a handler that does I/O');
};

/** The same rules on a table and on a Map. `owner` is the field that names a seat's holder. */
const commandsWith = (owner) => ({
  hold({ seats }, { seat, ttl }, { caller, time }) {
    if (!caller) return reject('SIGN_IN');
    if (seats.has(seat)) return reject('TAKEN', { isOwn: seats.get(seat)[owner] === caller.id });
    seats.set(seat, { [owner]: caller.id, until: time + ttl, order: null });
    return time + ttl;
  },
  pay(state, seat, { caller, emit }) {
    const row = state.seats.get(seat);
    if (!row || row[owner] !== caller?.id || row.order !== null) return reject('NOT_HELD');
    row.order = ++state.orders;
    state.open += 1;
    emit.charge({ seat, order: row.order, buyer: caller.id });
    return row.order;
  },
  giveBack(state, seat, { caller, emit }) {
    const row = state.seats.get(seat);
    if (row?.until !== null) return reject('NOT_SOLD');
    if (row[owner] !== caller?.id && caller?.role !== 'clerk') return reject('FORBIDDEN');
    state.seats.delete(seat);
    state.open += 1;
    emit.refund({ seat, order: row.order, buyer: row[owner] });
  },
  charged(state, { input, result }, { emit }) {
    const row = state.seats.get(input.seat);
    const isHeld = row?.order === input.order;
    if (result.ok) state.taken += 1;
    if (result.ok && !isHeld) return void emit.refund(input);
    state.open -= 1;
    if (result.ok) row.until = null;
    else if (isHeld) row.order = null;
  },
  refunded(state, { result }) {
    state.open -= 1;
    state.taken -= 1;
    state.fees += result;
  },
});

function release(seats, seat, owner, emit) {
  emit.remind(seats.get(seat)[owner]);
  seats.delete(seat);
}

/** Version 2 renames a field of the rows, and has an index on it. */
function boxOffice(version: 1 | 2) {
  const owner = version === 1 ? 'by' : 'owner';
  const run = commandsWith(owner);
  const seats = () => table().index('until', ({ until }) => until ?? undefined);
  return defineMachine({
    name: 'box-office',
    version,
    ...(version === 2 && { migrate: { seats: ({ by, ...rest }) => ({ ...rest, owner: by }) } }),
    state: () => ({
      seats: version === 1 ? seats() : seats().index('owner', (row) => row.owner),
      orders: 0,
      open: 0,
      taken: 0,
      fees: 0,
    }),
    caller: {
      schema: z.object({ id: z.enum(['ann', 'bob', 'cy']), role: z.enum(['guest', 'clerk']) }),
      fromToken: outside,
    },
    commands: Object.fromEntries(
      Object.entries(INPUTS).map(([name, input]) => [
        name,
        { input, run: run[name], internal: name.endsWith('ed') },
      ]),
    ),
    effects: {
      charge: {
        input: ORDER,
        run: (_, { key }) => outside(key),
        onResult: 'charged',
        timeout: 800,
        concurrency: 2,
      },
      refund: { input: ORDER, run: (_, { key }) => outside(key), onResult: 'refunded' },
      remind: { input: z.string(), run: outside, idempotent: true, timeout: 300 },
    },
    queries: {
      taken: { input: SEAT, run: ({ seats }, from) => [...seats.keys({ from, limit: 3 })] },
      mine: ({ seats }, _, { caller }) =>
        version === 1 || !caller
          ? [...seats.keys()].filter((seat) => seats.get(seat)[owner] === caller?.id)
          : [...seats.by.owner.keys({ from: caller.id, to: caller.id })],
      // It reads its caller only for some rows.
      seat: {
        input: SEAT,
        run: ({ seats }, seat, context) =>
          seats.has(seat) ? seats.get(seat)[owner] === context.caller?.id : null,
      },
      left: ({ seats }, _, { time }) => (seats.by.until.first()?.until ?? time) - time,
      books: ({ orders, open, taken, fees }) => [orders, open, taken, fees],
    },
    timers: {
      expire: {
        at: ({ seats }) => seats.by.until.first()?.until,
        run: ({ seats }, { emit }) => release(seats, [...seats.by.until.keys()][0], owner, emit),
      },
    },
    invariants: {
      'only sold seats and open refunds are paid': ({ seats, taken, open }) => {
        const sold = [...seats.values()].filter(({ until }) => until === null).length;
        return taken >= sold && taken <= sold + open;
      },
    },
  });
}

const inOrder = (seats) => [...seats.keys()].sort((one, other) => one - other);
const firstToEnd = (seats) =>
  inOrder(seats)
    .filter((seat) => seats.get(seat).until !== null)
    .sort((one, other) => seats.get(one).until - seats.get(other).until)[0];

const model = {
  state: () => ({ seats: new Map(), orders: 0, open: 0, taken: 0, fees: 0 }),
  commands: commandsWith('holder'),
  queries: {
    taken: ({ seats }, from) =>
      inOrder(seats)
        .filter((seat) => seat >= from)
        .slice(0, 3),
    mine: ({ seats }, _, { caller }) =>
      inOrder(seats).filter((seat) => seats.get(seat).holder === caller?.id),
    seat: ({ seats }, seat, { caller }) =>
      seats.has(seat) ? seats.get(seat).holder === caller?.id : null,
    left: ({ seats }, _, { time }) => (seats.get(firstToEnd(seats))?.until ?? time) - time,
    books: ({ orders, open, taken, fees }) => [orders, open, taken, fees],
  },
  timers: {
    expire: {
      at: ({ seats }) => seats.get(firstToEnd(seats))?.until,
      run: ({ seats }, { emit }) => release(seats, firstToEnd(seats), 'holder', emit),
    },
  },
};

export default { before: boxOffice(1), machine: boxOffice(2), model };
