// This invoicing service can archive invoices as soon as they are paid. With the bug, a refund
// overlooks an archived invoice, whose balance stays at zero so that it cannot be paid again.
// The report is https://github.com/invoiceninja/invoiceninja/issues/7326.
import { defineMachine, reject, table } from 'seedraft';
import { z } from 'zod';

type Status = 'draft' | 'sent' | 'archived';
type Invoice = { clientId: string; total: number; balance: number; status: Status };
type Payment = { invoiceId: string; amount: number; refunded: number };

const id = z.uuid();
const email = z.email().max(254);
const cents = z.int().min(1).max(100_000_000);
const line = z.object({ price: cents, quantity: z.int().min(1).max(999) });

export const create = (hasBug: boolean) =>
  defineMachine({
    name: 'invoicing',
    state: () => ({
      clients: table<string, { name: string; email: string }>(),
      invoices: table<string, Invoice>().index('client', ({ clientId }) => clientId),
      payments: table<string, Payment>().index('invoice', ({ invoiceId }) => invoiceId),
      settings: { autoArchive: false, taxPercent: 0 },
    }),
    commands: {
      configure: {
        input: z.object({ autoArchive: z.boolean(), taxPercent: z.int().min(0).max(30) }),
        run: (state, settings) => void Object.assign(state, { settings }),
      },
      addClient: {
        input: z.object({ name: z.string().min(1).max(100), email }),
        run({ clients }, client) {
          const id = crypto.randomUUID();
          clients.set(id, client);
          return { id };
        },
      },
      draft: {
        input: z.object({ clientId: id, lines: z.array(line).min(1).max(20) }),
        run({ clients, invoices, settings }, { clientId, lines }) {
          if (!clients.has(clientId)) return reject('NO_CLIENT');
          const net = lines.reduce((sum, { price, quantity }) => sum + price * quantity, 0);
          const total = net + Math.round((net * settings.taxPercent) / 100);
          const id = crypto.randomUUID();
          invoices.set(id, { clientId, total, balance: total, status: 'draft' });
          return { id, total };
        },
      },
      send: {
        input: z.object({ invoiceId: id }),
        run({ clients, invoices }, { invoiceId }, { emit }) {
          const invoice = invoices.get(invoiceId);
          if (invoice?.status !== 'draft') return reject('NO_DRAFT');
          invoice.status = 'sent';
          emit.mail({ to: clients.get(invoice.clientId)!.email, invoiceId });
        },
      },
      pay: {
        input: z.object({ invoiceId: id, amount: cents }),
        run({ invoices, payments, settings }, { invoiceId, amount }) {
          const invoice = invoices.get(invoiceId);
          if (invoice?.status !== 'sent') return reject('NOT_PAYABLE');
          if (amount > invoice.balance) return reject('OVERPAYMENT');
          invoice.balance -= amount;
          if (invoice.balance === 0 && settings.autoArchive) invoice.status = 'archived';
          const id = crypto.randomUUID();
          payments.set(id, { invoiceId, amount, refunded: 0 });
          return { id, balance: invoice.balance };
        },
      },
      refund: {
        input: z.object({ paymentId: id, amount: cents }),
        run({ invoices, payments }, { paymentId, amount }) {
          const payment = payments.get(paymentId);
          if (!payment) return reject('NO_PAYMENT');
          if (payment.refunded + amount > payment.amount) return reject('TOO_MUCH');
          payment.refunded += amount;
          const invoice = invoices.get(payment.invoiceId)!;
          if (hasBug && invoice.status === 'archived') return;
          invoice.balance += amount;
          invoice.status = 'sent';
        },
      },
      restore: {
        input: z.object({ invoiceId: id }),
        run({ invoices }, { invoiceId }) {
          const invoice = invoices.get(invoiceId);
          if (invoice?.status !== 'archived') return reject('NOT_ARCHIVED');
          invoice.status = 'sent';
        },
      },
    },
    queries: {
      invoice: { input: id, run: ({ invoices }, id) => invoices.get(id) },
      statement: {
        input: id,
        run: ({ invoices }, clientId) => invoices.by.client.getAll(clientId),
      },
    },
    effects: {
      mail: {
        input: z.object({ to: email, invoiceId: id }),
        run: async (mail, { key }) => console.log('mail', key, mail),
      },
    },
    invariants: {
      'a balance is the total less the net payments': ({ invoices, payments }) =>
        [...invoices.entries()].every(([id, { total, balance }]) => {
          const own = payments.by.invoice.getAll(id);
          return balance === own.reduce((due, p) => due - p.amount + p.refunded, total);
        }),
      'no refund exceeds its payment': ({ payments }) =>
        [...payments.values()].every(({ amount, refunded }) => refunded <= amount),
    },
  });
