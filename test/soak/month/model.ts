/**
 * Draws the writes of one sequential writer, and knows each key's value. Every write also stores its
 * number under the key CLOCK, so a read that includes this key tells which writes it must reflect.
 */
import type { Draw } from '../draw.ts';
import type { Change } from './stores.ts';

export const CLOCK = 'clock';
/** The state must exceed 10 MB, since LevelDB's level 1 holds that much whatever its options. */
export const KEYS: readonly string[] = Array.from(
  { length: 3000 },
  (_, n) => `key ${String(n).padStart(4, '0')}`,
);
const VALUE_BYTES = 5000;
/** One value in ten has this size, and so goes to the value log. */
export const LARGE_VALUE_BYTES = 6000;
const KEYS_PER_WRITE = 10;
const FRESH_KEYS = 2;
const KEYS_PER_RANGE = 100;

interface Version {
  /** The number of the write. */
  readonly write: number;
  /** The length of the value, or 0 if the write has deleted the key. */
  readonly bytes: number;
}

const NEVER_WRITTEN: Version = { write: 0, bytes: 0 };

export class Model {
  /** The number of the latest write, which may still be in flight. */
  writes = 0;
  deletions = 0;
  readonly #draw: Draw;
  readonly #versions = new Map<string, Version>();
  #recent: readonly string[] = [];

  constructor(draw: Draw) {
    this.#draw = draw;
  }

  /**
   * Overwrites or deletes a few random keys. Each is written several times in a row and then left
   * alone, so that a compaction meets several versions of it, and none follows to hide a wrong one.
   */
  scatter(): Change[] {
    const fresh = Array.from({ length: FRESH_KEYS }, () => KEYS[this.#draw(KEYS.length)]!);
    this.#recent = [...fresh, ...this.#recent].slice(0, KEYS_PER_WRITE);
    return this.#write(new Set(this.#recent), () => this.#draw(8) === 0);
  }

  /** Yields the writes that fill, or delete, the keys from this position on. */
  *sweep(from: number, isDeletion: boolean): Generator<Change[]> {
    for (let at = from; at < KEYS.length; at += KEYS_PER_RANGE)
      yield this.#write(KEYS.slice(at, at + KEYS_PER_RANGE), () => isDeletion);
  }

  /**
   * Returns the key's value after the write `clock`, or undefined if a later write has changed it.
   */
  expected(key: string, clock: number): string | null | undefined {
    const { write, bytes } = this.#versions.get(key) ?? NEVER_WRITTEN;
    if (write > clock) return undefined;
    return bytes === 0 ? null : `${key} of write ${write}, `.padEnd(bytes, `${write} `);
  }

  #write(keys: Iterable<string>, isDeletion: () => boolean): Change[] {
    const write = ++this.writes;
    const changes: Change[] = [[CLOCK, String(write)]];
    for (const key of keys) {
      const bytes = isDeletion() ? 0 : this.#draw(10) === 0 ? LARGE_VALUE_BYTES : VALUE_BYTES;
      if (bytes === 0) this.deletions += 1;
      this.#versions.set(key, { write, bytes });
      changes.push([key, this.expected(key, write)!]);
    }
    return changes;
  }
}
