/** A bank with one row per account. The same code keeps its state in memory or on disk. */
import type { StateMachine } from 'seedraft';
import { decodeOrThrow, encode, hash64 } from 'seedraft/codec';
import type { MachineOnDisk, Rows } from 'seedraft/replica';
import { z } from 'zod';

/** Row keys are byte strings, and rows are sorted by them. */
const keyOf = (name: string) => `a${Buffer.from(name).toString('latin1')}`;
const nameOf = (key: string) => Buffer.from(key.slice(1), 'latin1').toString();
const DIGEST = 'd';

export class DiskBank implements StateMachine {
  inputSchemas = {
    command: z.tuple([z.enum(['deposit', 'withdraw']), z.string(), z.int().positive()]),
    query: z.tuple([z.literal('balance'), z.string()]),
  };

  #memory = new Map<string, Uint8Array>();
  #rows: Pick<Rows, 'get' | 'put'> = {
    get: (key) => this.#memory.get(key),
    put: (key, value) => void this.#memory.set(key, value),
  };
  #digest = { hi: 0, lo: 0 };

  apply([type, name, amount]: ['deposit' | 'withdraw', string, number]): number | null {
    const balance = this.query(['balance', name]) + (type === 'deposit' ? amount : -amount);
    if (balance < 0) return null;
    this.#set(name, balance);
    return balance;
  }

  query([, name]: ['balance', string]): number {
    const row = this.#rows.get(keyOf(name));
    return row ? (decodeOrThrow(row) as number) : 0;
  }

  digest() {
    return this.#digest;
  }

  readonly disk: MachineOnDisk = {
    open: (rows) => {
      this.#rows = rows;
      const saved = rows.get(DIGEST);
      if (saved) this.#digest = decodeOrThrow(saved) as { hi: number; lo: number };
    },
    save: () => this.#rows.put(DIGEST, encode(this.#digest)),
    ranges: () => [],
    encoder: () => (page) => [
      page
        .filter(({ key }) => key !== DIGEST)
        .map(({ key, value }) => [nameOf(key), decodeOrThrow(value)]),
    ],
    restorer: () => {
      this.#digest = { hi: 0, lo: 0 };
      return {
        take: (chunk) => {
          for (const [name, balance] of chunk as [string, number][]) this.#set(name, balance);
        },
        end: () => {},
      };
    },
  };

  snapshot(): Iterator<unknown> {
    return this.disk
      .encoder()([...this.#memory].map(([key, value]) => ({ key, value })))
      .values();
  }

  restore(chunks: Iterable<unknown>): void {
    this.#memory.clear();
    const { take } = this.disk.restorer();
    for (const chunk of chunks) take(chunk);
  }

  /** The digest is a sum over all accounts, so that a change costs the same at any size. */
  #set(name: string, balance: number): void {
    const before = hash64(encode([name, this.query(['balance', name])]));
    const after = hash64(encode([name, balance]));
    const { hi, lo } = this.#digest;
    this.#digest = {
      hi: (hi - before.hi + after.hi) >>> 0,
      lo: (lo - before.lo + after.lo) >>> 0,
    };
    this.#rows.put(keyOf(name), encode(balance));
  }
}
