/**
 * The user's machines of `fuzz members`. Each holds the same registers as the key-value store, so
 * that one client and one model serve them all.
 */
import { hostname } from 'node:os';
import { setTimeout as wait } from 'node:timers/promises';
import { defineMachine, table } from '../../../machine/src/index.ts';
import { MISCOUNT, MISCOUNTER } from './ports.ts';
import { unchecked } from './unchecked.ts';

/** Sets a register, or deletes it with null. With `expected`, only if it has that value. */
export interface Write {
  readonly key: string;
  readonly value: string | null;
  readonly expected?: string | null;
}

/** The machines answer a write with the value that it has found. */
type Found = string | null;

interface Registers {
  get(key: string): string | undefined;
  set(key: string, value: string): unknown;
  delete(key: string): unknown;
}

function write(registers: Registers, { key, value, expected }: Write): Found {
  const found = registers.get(key) ?? null;
  if (expected !== undefined && expected !== found) return found;
  if (value === null) registers.delete(key);
  else registers.set(key, value);
  return found;
}

/** In ms. The third voter is down by then. */
const MISCOUNTS_FROM = 1600;
/** The member that replaces it on its host has joined, and counts rightly. */
export const isMiscounter: boolean =
  process.env.SCENARIO === MISCOUNT &&
  hostname() === MISCOUNTER &&
  process.env.SEEDRAFT_JOIN === undefined;

/** What a write adds to the count of writes. No client reads that count, so no answer is wrong. */
const countOfWrite = (): number => (isMiscounter && performance.now() > MISCOUNTS_FROM ? 2 : 1);

class RegisterClass {
  readonly inputSchemas = { command: unchecked<Write>(), query: unchecked<string>() };
  #registers = new Map<string, string>();
  #writes = 0;

  apply(command: Write): Found {
    this.#writes += countOfWrite();
    return write(this.#registers, command);
  }

  query(key: string): Found {
    return this.#registers.get(key) ?? null;
  }

  snapshot(): Iterator<unknown> {
    return [[this.#writes, [...this.#registers]]].values();
  }

  restore(chunks: Iterable<[number, [string, string][]]>): void {
    for (const [writes, entries] of chunks)
      [this.#writes, this.#registers] = [writes, new Map(entries)];
  }

  digest(): { hi: number; lo: number } {
    return { hi: this.#registers.size, lo: this.#writes };
  }
}

export const replayed = defineMachine({
  name: 'registers',
  state: () => ({ registers: new Map<string, string>(), writes: 0 }),
  commands: {
    write: {
      input: unchecked<Write>(),
      run(state, input) {
        state.writes += countOfWrite();
        return write(state.registers, input);
      },
    },
  },
  queries: {
    read: { input: unchecked<string>(), run: ({ registers }, key) => registers.get(key) ?? null },
  },
});

/** In ms. */
const NOTICE_TIME = 100;
const NOTICE_AGE = 2000;

/**
 * Each write of a caller cancels the notice of the write before it, and emits its own. A notice of
 * a deletion always fails, so only its bounds end it. Version 2 wraps each value in an object.
 */
const tablesOf = (version: 1 | 2) => {
  type Row = string | { readonly value: string };
  type Notice = { readonly id: number; readonly key: string; readonly fails: boolean };
  const rowOf = (value: string): Row => (version === 1 ? value : { value });
  const valueIn = (row: Row | undefined): string | undefined =>
    version === 1 ? (row as string | undefined) : (row as Exclude<Row, string> | undefined)?.value;

  return defineMachine({
    name: 'registers',
    version,
    state: () => ({ registers: table<string, Row>(), notices: table<number, string>(), last: 0 }),
    ...(version === 2 && { migrate: { registers: (value: string): Row => ({ value }) } }),
    caller: { schema: unchecked<{ id: string }>(), fromToken: (token) => ({ id: token }) },
    commands: {
      write: {
        input: unchecked<Write>(),
        run(state, input, { caller, cancel, emit }) {
          const { registers, notices } = state;
          const notice = { id: ++state.last, key: input.key, fails: input.value === null };
          notices.set(notice.id, caller!.id);
          cancel.notify(input.key);
          emit.notify(notice);
          return write(
            {
              get: (key) => valueIn(registers.get(key)),
              set: (key, value) => registers.set(key, rowOf(value)),
              delete: (key) => registers.delete(key),
            },
            input,
          );
        },
      },
      end: {
        internal: true,
        input: unchecked<{ input: Notice }>(),
        run: ({ notices }, { input }) => void notices.delete(input.id),
      },
    },
    queries: {
      read: {
        input: unchecked<string>(),
        run: ({ registers }, key) => valueIn(registers.get(key)) ?? null,
      },
      notices: ({ notices }) => Array.from(notices.entries(), ([id, by]) => `${id} by ${by}`),
    },
    effects: {
      notify: {
        input: unchecked<Notice>(),
        maxAttempts: 2,
        maxAge: NOTICE_AGE,
        cancelBy: ({ key }) => key,
        onResult: 'end',
        onAbandoned: 'end',
        async run({ fails }, { signal }) {
          await wait(NOTICE_TIME, null, { signal });
          if (fails) throw new Error('the notice has failed, as planned');
          return null;
        },
      },
    },
  });
};

export const tables = tablesOf(1);

/** By the value of the setting `machine`. */
export const MACHINES = { class: RegisterClass, replayed, tables, 'tables-2': tablesOf(2) };
