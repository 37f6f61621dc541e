/**
 * A custom state machine whose state is in memory or on disk: named counters, some of which expire.
 * The same code serves both, using rows. The keys are `c` and the name; `t`, a time in 14 hex
 * digits, and the name of a counter that expires then; and `z` for the totals.
 */
import { decodeOrThrow, encode, Hash64 } from '#codec';

const NAME = 'c';
const TOTALS = 'z';
const TIME = 't';
const hash = new Hash64();
const FIRST_TWO = { from: TIME, before: 'u', limit: 2 };
const timeKey = (time, name) => `${TIME}${time.toString(16).padStart(14, '0')}${name}`;

/** Rows in memory. */
export class MapRows {
  #rows = new Map();
  get(key) {
    return this.#rows.get(key);
  }
  put(key, value) {
    this.#rows.set(key, value);
  }
  delete(key) {
    this.#rows.delete(key);
  }
  drop(prefix) {
    for (const key of this.#rows.keys()) if (key.startsWith(prefix)) this.#rows.delete(key);
  }
  range({ from, before, limit }) {
    const keys = [...this.#rows.keys()].filter((key) => key >= from && key < before).sort();
    return keys.slice(0, limit).map((key) => ({ key, value: this.#rows.get(key) }));
  }
}

export class Counters {
  #rows = new MapRows();
  #hi = 0;
  #lo = 0;
  #count = 0;
  #deadline = Infinity;

  disk = {
    open: (rows) => {
      this.#rows = rows;
      const totals = rows.get(TOTALS);
      if (totals !== undefined) this.#load(decodeOrThrow(totals));
    },
    save: () => this.#rows.put(TOTALS, encode(this.#totals())),
    ranges: (operation) => {
      if (operation === undefined) return [FIRST_TWO];
      const [what, from, before] = operation;
      if (what === 'sum') return [{ from: NAME + from, before: NAME + before, limit: 1e9 }];
      if (what === 'remove') return [{ from: NAME + from, before: NAME + before, limit: 5 }];
      return [];
    },
    encoder: () => (page) => [
      page.filter(({ key }) => key !== TOTALS).map(({ key, value }) => [key, value]),
    ],
    restorer: () => {
      this.#load([0, 0, 0, null]);
      return {
        take: (rows) => {
          for (const [key, value] of rows) this.#add(key, value);
        },
        end: () => {},
      };
    },
  };

  #totals() {
    return [this.#hi, this.#lo, this.#count, this.#deadline === Infinity ? null : this.#deadline];
  }

  #load([hi, lo, count, deadline]) {
    this.#hi = hi;
    this.#lo = lo;
    this.#count = count;
    this.#deadline = deadline ?? Infinity;
  }

  #mix(key, value, sign) {
    hash.reset().bytes(encode([key, value]));
    this.#hi = (this.#hi + sign * (hash.hi | 0)) | 0;
    this.#lo = (this.#lo + sign * (hash.lo | 0)) | 0;
    this.#count += sign;
  }

  #add(key, value) {
    this.#remove(key);
    this.#mix(key, value, 1);
    this.#rows.put(key, value);
    if (key.startsWith(TIME))
      this.#deadline = Math.min(this.#deadline, Number.parseInt(key.slice(1, 15), 16));
  }

  #remove(key) {
    const known = this.#rows.get(key);
    if (known === undefined) return;
    this.#mix(key, known, -1);
    this.#rows.delete(key);
  }

  apply(command, { time }) {
    const [what, name, by] = command;
    if (what === 'add' || what === 'lend') {
      const known = this.#rows.get(NAME + name);
      const value = (known === undefined ? 0 : decodeOrThrow(known)) + by;
      this.#add(NAME + name, encode(value));
      if (what === 'lend') this.#add(timeKey(time + 500, name), encode(null));
      return value;
    }
    if (what !== 'remove') return 'unknown command';
    const found = this.#rows.range({ from: NAME + name, before: NAME + by, limit: 5 });
    for (const { key } of found) this.#remove(key);
    return found.length;
  }

  query([what, from, before]) {
    if (what === 'get') {
      const known = this.#rows.get(NAME + from);
      return known === undefined ? null : decodeOrThrow(known);
    }
    const found = this.#rows.range({ from: NAME + from, before: NAME + before, limit: 1e9 });
    return found.reduce((sum, { value }) => sum + decodeOrThrow(value), 0);
  }

  nextDeadline() {
    return this.#deadline;
  }

  onTime(time) {
    if (this.#deadline > time) return;
    do {
      const [due, next] = this.#rows.range(FIRST_TWO);
      this.#remove(due.key);
      this.#remove(NAME + due.key.slice(15));
      this.#deadline = next === undefined ? Infinity : Number.parseInt(next.key.slice(1, 15), 16);
      // On disk, the rows for the next expiry are loaded by the next call.
    } while (this.#deadline <= time && this.#rows instanceof MapRows);
  }

  digest() {
    return { hi: this.#hi >>> 0, lo: this.#lo >>> 0 };
  }

  size() {
    return this.#count * 20;
  }

  *snapshot() {
    const encode = this.disk.encoder();
    yield* encode(this.#rows.range({ from: '', before: '\uffff', limit: Infinity }));
  }

  restore(chunks) {
    this.#rows = new MapRows();
    const restorer = this.disk.restorer();
    for (const chunk of chunks) restorer.take(chunk);
    restorer.end();
  }
}
