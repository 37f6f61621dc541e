// This stock ledger allows backdated vouchers, but no negative stock. With the bug, cancelling a
// voucher checks only entries with a later posting time, and misses those with the very same one.
// The report is https://github.com/frappe/erpnext/pull/56616.
import { defineMachine, reject, table } from 'seedraft';
import { z } from 'zod';

type Move = { warehouse: string; change: number };
type Voucher = { item: string; at: number; moves: Move[]; status: 'draft' | 'posted' | 'void' };
type EntryKey = [item: string, warehouse: string, at: number, voucher: number];

const code = z.string().min(1).max(40);
const voucherNo = z.int().positive();

/** Tells whether the balance is negative at some entry that is later than `after`. */
function runsShort(entries: Iterable<[Readonly<EntryKey>, number]>, after = -Infinity) {
  let balance = 0;
  for (const [[, , at], change] of entries) {
    balance += change;
    if (balance < 0 && at > after) return true;
  }
  return false;
}

export const create = (hasBug: boolean) =>
  defineMachine({
    name: 'stock-ledger',
    state: () => ({
      items: table<string, { unit: string }>(),
      warehouses: table<string, { city: string }>(),
      vouchers: table<number, Voucher>(),
      ledger: table<EntryKey, number>(),
    }),
    commands: {
      addItem: {
        input: z.object({ code, unit: z.enum(['piece', 'box', 'kg']) }),
        run: ({ items }, { code, unit }) =>
          items.has(code) ? reject('EXISTS') : void items.set(code, { unit }),
      },
      addWarehouse: {
        input: z.object({ code, city: z.string().max(80) }),
        run: ({ warehouses }, { code, city }) =>
          warehouses.has(code) ? reject('EXISTS') : void warehouses.set(code, { city }),
      },
      // A receipt has a target, an issue has a source, and a transfer has both.
      draft: {
        input: z.object({
          item: code,
          source: code.optional(),
          target: code.optional(),
          quantity: z.int().min(1).max(100_000),
          postedAt: z.iso.datetime().optional(),
        }),
        run(
          { items, warehouses, vouchers },
          { item, source, target, quantity, postedAt },
          { time },
        ) {
          if (!items.has(item)) return reject('NO_ITEM');
          if (source === target) return reject('NO_MOVEMENT');
          const moves: Move[] = [];
          if (source) moves.push({ warehouse: source, change: -quantity });
          if (target) moves.push({ warehouse: target, change: quantity });
          if (moves.some((move) => !warehouses.has(move.warehouse))) return reject('NO_WAREHOUSE');
          const at = postedAt ? Date.parse(postedAt) : time;
          if (Number.isNaN(at)) return reject('BAD_DATE');
          vouchers.set(vouchers.size + 1, { item, at, moves, status: 'draft' });
          return vouchers.size;
        },
      },
      submit: {
        input: voucherNo,
        run({ vouchers, ledger }, number) {
          const voucher = vouchers.get(number);
          if (voucher?.status !== 'draft') return reject('NO_DRAFT');
          for (const { warehouse, change } of voucher.moves) {
            ledger.set([voucher.item, warehouse, voucher.at, number], change);
            const entries = ledger.entries({ prefix: [voucher.item, warehouse] });
            if (runsShort(entries)) return reject('NEGATIVE_STOCK');
          }
          voucher.status = 'posted';
        },
      },
      cancel: {
        input: voucherNo,
        run({ vouchers, ledger }, number) {
          const voucher = vouchers.get(number);
          if (voucher?.status !== 'posted') return reject('NOT_POSTED');
          for (const { warehouse } of voucher.moves) {
            ledger.delete([voucher.item, warehouse, voucher.at, number]);
            const entries = ledger.entries({ prefix: [voucher.item, warehouse] });
            if (runsShort(entries, hasBug ? voucher.at : -Infinity))
              return reject('NEGATIVE_STOCK');
          }
          voucher.status = 'void';
        },
      },
    },
    queries: {
      voucher: { input: voucherNo, run: ({ vouchers }, number) => vouchers.get(number) },
      balance: {
        input: z.object({ item: code, warehouse: code }),
        run: ({ ledger }, { item, warehouse }) =>
          [...ledger.values({ prefix: [item, warehouse] })].reduce((sum, n) => sum + n, 0),
      },
    },
    invariants: {
      'stock is never negative': ({ ledger }) =>
        [...ledger.keys()].every(
          ([item, warehouse]) => !runsShort(ledger.entries({ prefix: [item, warehouse] })),
        ),
      'only posted vouchers are in the ledger': ({ ledger, vouchers }) =>
        [...ledger.keys()].every(([, , , number]) => vouchers.get(number)?.status === 'posted'),
    },
  });
