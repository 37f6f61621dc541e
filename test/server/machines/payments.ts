/**
 * A definition with tables in three releases, whose handlers use all that differs between hosts.
 * A member takes its release from the environment.
 */
import { defineMachine, table } from 'seedraft';

const release = process.env.PAYMENTS_RELEASE ?? 'first';
const hasCents = release === 'cents';
/** Each start of a member would bundle a library of schemas. */
const input = { '~standard': { validate: (value) => ({ value }) } };
const MEGABYTE = 'x'.repeat(1e6);

export const withCents = ({ amount, ...receipt }) => ({ ...receipt, cents: 100 * amount });

export default defineMachine({
  name: 'payments',
  version: hasCents ? 2 : 1,
  migrate: hasCents ? { receipts: withCents } : {},
  state: () => ({
    totals: table(),
    receipts: table().index('call', (receipt) => receipt.call),
    files: table(),
  }),
  commands: {
    pay: {
      input,
      run({ totals, receipts }, { call, amount }) {
        const receipt = {
          call,
          amount,
          release,
          // The first release has the wrong rate.
          interest: amount * (release === 'first' ? 1.1 : 1.01) ** (call / 365),
          order: 'ä'.localeCompare('z'),
          at: Date.now(),
          localTime: new Date().toString(),
          luck: Math.random(),
        };
        const id = crypto.randomUUID();
        totals.set('paid', (totals.get('paid') ?? 0) + amount);
        receipts.set(id, hasCents ? withCents(receipt) : receipt);
        return { id, receipt };
      },
    },
    mark: { input, run: ({ totals }, text) => void totals.set('mark', text) },
    store: {
      input,
      run({ totals, files }, megabytes) {
        totals.set('stored', (totals.get('stored') ?? 0) + 1);
        for (let n = 0; n < megabytes; n += 1) files.set(crypto.randomUUID(), MEGABYTE);
      },
    },
    purge: ({ files }) => files.clear(),
    crash({ totals }) {
      totals.set('paid', -1);
      throw new Error('out of order');
    },
    spin({ totals }) {
      for (;;) totals.set('paid', -1);
    },
  },
  queries: { total: { input, run: ({ totals }, name) => totals.get(name) } },
});
