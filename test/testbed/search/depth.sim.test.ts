/**
 * Proves that the search finds bugs behind ids inside rows, and behind commands that seldom
 * succeed.
 */
import { defineMachine, reject, table } from 'seedraft';
import { expect, test } from 'vitest';
import { z } from 'zod';
import { withSomeSeed } from '../../tools/seeds.ts';
import { search } from './searching.ts';

const id = z.uuid();
const count = z.int().min(1).max(500);

/** A guest needs an account and a card to reserve seats of a show, and may later hand them back. */
function theatre(bug) {
  const ofGuest = (shape, run) => ({
    input: z.object(shape),
    run(state, input, { caller }) {
      const guest = caller && state.guests.get(caller.id);
      return guest ? run(state, input, guest, caller.id) : reject('LOG_IN');
    },
  });
  const need = (value, code) => {
    if (!value) throw reject(code);
    return value;
  };
  const among = (list, wanted) =>
    need(
      list?.find((one) => one.id === wanted),
      'UNKNOWN',
    );
  const insert = (rows, row) => void rows.set(crypto.randomUUID(), row);
  return defineMachine({
    state: () => ({ guests: table(), shows: table(), vouchers: table(), orders: table() }),
    caller: { schema: z.object({ id }), fromToken() {} },
    commands: {
      join: ({ guests }) => insert(guests, { cards: [], voucher: null }),
      addCard: ofGuest({}, (_, __, { cards }) => void cards.push({ id: crypto.randomUUID() })),
      issueVoucher: ({ vouchers }) => insert(vouchers, { uses: 0 }),
      enterVoucher: ofGuest({ code: id }, ({ vouchers }, { code }, guest) => {
        guest.voucher = need(vouchers.has(code) && code, 'UNKNOWN');
      }),
      plan: ofGuest({ sizes: z.array(count).min(1).max(20) }, ({ shows }, { sizes }) =>
        insert(shows, {
          isOpen: false,
          blocks: sizes.map((free) => ({ id: crypto.randomUUID(), free })),
        }),
      ),
      open: ofGuest({ show: id }, ({ shows }, { show }) => {
        need(shows.get(show), 'UNKNOWN').isOpen = true;
      }),
      reserve: ofGuest(
        { show: id, place: id, payWith: id, seats: count },
        (state, input, guest, by) => {
          const show = state.shows.get(input.show);
          need(show?.isOpen, 'CLOSED');
          among(guest.cards, input.payWith);
          const block = among(show.blocks, input.place);
          need(block.free >= input.seats, 'FULL');
          block.free -= input.seats;
          if (guest.voucher) state.vouchers.get(guest.voucher).uses += 1;
          insert(state.orders, { ...input, by, voucher: guest.voucher });
        },
      ),
      handBack: ofGuest({ order: id, seats: count.optional() }, (state, input, _, by) => {
        const order = state.orders.get(input.order);
        need(order?.by === by, 'UNKNOWN');
        const seats = input.seats ?? order.seats;
        need(seats > 0 && seats <= order.seats, 'TOO_MANY');
        order.seats -= seats;
        among(state.shows.get(order.show).blocks, order.place).free += seats;
        if (order.voucher && (bug || order.seats === 0))
          state.vouchers.get(order.voucher).uses -= 1;
      }),
    },
    invariants: {
      counted: ({ vouchers }) => [...vouchers.values()].every(({ uses }) => uses >= 0),
    },
  });
}

test('an order with a voucher is handed back in two parts', () => {
  const found = withSomeSeed(
    'a failure',
    1,
    (seed) => {
      const tried = search(theatre(true), { size: 1000, seed });
      return tried.verdict !== 'pass' && tried;
    },
    5,
  );
  expect(found.sentence).toContain('"counted"');
  expect(found.calls.length).toBeLessThanOrEqual(11);
  // No random UUID may remain. The all-zero id that shrinking gives a caller is allowed.
  expect(found.source).not.toMatch(/(?!0{8})[\da-f]{8}-/);
  expect(() => found.test(theatre(true))).toThrow('counted');
  found.test(theatre(false));
});

test('every command of the correct application succeeds often', () => {
  const { verdict, handlers } = search(theatre(false), { size: 300 });
  expect(verdict).toBe('pass');
  expect(handlers.filter(({ accepted }) => accepted < 30)).toEqual([]);
});

test('many initial rows are written once, and not for every sequence', () => {
  let indexed = 0;
  const prices = () => {
    const rows = table().index('cents', (cents) => {
      indexed += 1;
      return cents;
    });
    for (let key = 0; key < 60; key += 1) rows.set(key, key);
    return rows;
  };
  const shop = defineMachine({
    state: () => ({ prices: prices(), carts: table() }),
    commands: {
      add: { input: count, run: ({ carts }, key) => void carts.set(key, true) },
    },
  });
  expect(search(shop).verdict).toBe('pass');
  expect(indexed).toBeLessThan(5 * 60);
});
