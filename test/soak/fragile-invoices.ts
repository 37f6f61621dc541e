/**
 * A correct definition whose modules a hard stop leaves half updated in three ways: the settings of
 * decimal.js, the position of a regular expression, and a generator that is running.
 */
import { Decimal } from 'decimal.js';
import { defineMachine, table } from 'seedraft';
import * as z from 'zod';

const WORD = /\w+/g;

function forEachWord(text: string, visit: (word: string) => void): void {
  for (let found = WORD.exec(text); found !== null; found = WORD.exec(text)) visit(found[0]);
}

const worker = (function* (): Generator<void, never, () => void> {
  for (;;) (yield)();
})();
worker.next();

export function invoiceOf(id: number): string {
  const words: string[] = [];
  worker.next(() => forEachWord(`invoice ${id}`, (word) => words.push(word)));
  return `${words.join('-')} ${new Decimal('10.05').plus(id).times('1.19').toFixed(2)}`;
}

function compoundForEver(): never {
  for (let month = 0; ; month += 1) new Decimal('1.035').pow(((month % 60) + 0.5) / 12);
}

const endless = (): void => void worker.next(() => forEachWord('interest', compoundForEver));

interface Invoice {
  text: string;
  mailed?: string;
}

export default defineMachine({
  state: () => ({
    invoices: table<number, Invoice>().index('text', (_, id) => invoiceOf(id)),
  }),
  caller: {
    schema: z.object({ id: z.string(), seen: z.string() }),
    fromToken: (id) => ({ id, seen: invoiceOf(0) }),
  },
  commands: {
    issue: {
      input: z.int(),
      run({ invoices }, id, { emit, caller }) {
        invoices.set(id, { text: invoiceOf(id) });
        emit.mail(id);
        return [invoices.by.text.count(invoiceOf(id)), caller?.seen];
      },
    },
    mailed: {
      internal: true,
      input: z.object({ input: z.int(), result: z.string() }),
      run({ invoices }, { input, result }) {
        invoices.get(input)!.mailed = result;
      },
    },
    endlessCommand: endless,
  },
  queries: {
    endlessQuery: endless,
    invoice: {
      input: z.int(),
      run: ({ invoices }, id) => ({ ...invoices.get(id), computed: invoiceOf(id) }),
    },
    latest: ({ invoices }) => ({ count: invoices.size, computed: invoiceOf(invoices.size) }),
  },
  effects: { mail: { input: z.int(), idempotent: true, onResult: 'mailed', run: invoiceOf } },
});
