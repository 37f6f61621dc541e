import { hexOf } from '../../../packages/codec/src/index.ts';
/**
 * The choice log: records each event of a run in 16 bytes, and a chained hash over all of them. The
 * hash identifies the run. Its checkpoints allow a comparison of two runs by bisection, and the log
 * tells which event was the first to differ. Full traces are not stored, but produced by a replay.
 */

/** Kinds of events in the choice log. The numbers are part of the hash: only ever add new ones. */
export const EventKind = {
  Deliver: 1,
  Tick: 2,
  Persisted: 3,
  PersistFailed: 4,
  SnapshotWritten: 5,
  SnapshotSealed: 6,
  SnapshotRead: 7,
  SnapshotFailed: 8,
  ClientInvoke: 9,
  ClientTimeout: 10,
  ClientRequest: 11,
  ClientReply: 12,
  Inject: 13,
  Heal: 14,
  Later: 15,
  Boot: 16,
  Operator: 17,
  OperatorReply: 18,
  Campaign: 19,
  /** Used in schedules, where no fault event stands for the crash. */
  Crash: 20,
  PeerDown: 21,
  BootstrapWritten: 22,
  BootstrapFailed: 23,
  EntriesRead: 24,
  RowsRead: 25,
  RowsWritten: 26,
  RowsFailed: 27,
  ArchiveAnswered: 28,
  /** A part of a message, on a link with limited bandwidth. */
  Arriving: 29,
  /** The signal for a graceful stop. */
  Stop: 30,
  RowsCheckDue: 31,
} as const;

const kindNames: readonly string[] = (() => {
  const list: string[] = [];
  for (const [name, kind] of Object.entries(EventKind)) list[kind] = name;
  return list;
})();

export function eventKindName(kind: number): string {
  return kindNames[kind] ?? `kind ${kind}`;
}

/** Number of events between two checkpoints. */
export const CHECKPOINT_EVERY = 1024;

export interface Checkpoint {
  /** Number of executed events. */
  readonly events: number;
  /** Simulated microseconds. */
  readonly time: number;
  /** 16 hexadecimal digits. */
  readonly hash: string;
}

/**
 * One executed event. `a` and `b` are endpoints (members, clients) or ids; `ordinal` counts within
 * (kind, a, b), or identifies the item.
 */
export interface Choice {
  readonly kind: number;
  readonly time: number;
  readonly a: number;
  readonly b: number;
  readonly ordinal: number;
}

/**
 * A hash of two chained 32-bit lanes: each word changes both, and neither can be computed from the
 * other.
 */
export class ChainedHash {
  #high = 0x243f6a88;
  #low = 0x85a308d3 | 0;

  add(word: number): void {
    let high = Math.imul(this.#high ^ word, 0x9e3779b1);
    high ^= high >>> 15;
    let low = Math.imul((this.#low + word) ^ (high >>> 7), 0x85ebca77);
    low ^= low >>> 13;
    this.#high = (high + low) | 0;
    this.#low = low;
  }

  /** 16 hexadecimal digits. */
  toString(): string {
    return hexOf(this.#high) + hexOf(this.#low);
  }
}

/** Words per choice: kind and type, time since the previous one, both endpoints, ordinal. */
const WORDS = 4;

/** Unless `keep` is set, only the hash and the checkpoints are stored. */
export class ChoiceLog {
  readonly #hash = new ChainedHash();
  readonly #checkpoints: Checkpoint[] = [];
  readonly #keep: boolean;
  #words = new Int32Array(0);
  #events = 0;
  #time = 0;
  #breakAt = -1;
  #onBreak: (() => void) | null = null;

  constructor(keep: boolean) {
    this.#keep = keep;
    if (keep) this.#words = new Int32Array(4096 * WORDS);
  }

  get events(): number {
    return this.#events;
  }
  get checkpoints(): readonly Checkpoint[] {
    return this.#checkpoints;
  }
  get hash(): string {
    return this.#hash.toString();
  }

  /**
   * Adds an event. Returns true if a checkpoint is due: the caller then adds its state with `mix`,
   * and calls `checkpoint`.
   */
  add(kind: number, time: number, a: number, b: number, ordinal: number): boolean {
    const first = (kind | (a << 8)) ^ Math.imul(b, 0x100_0000);
    const delta = (time - this.#time) | 0;
    this.#time = time;
    const hash = this.#hash;
    hash.add(first);
    hash.add(delta);
    hash.add(b);
    hash.add(ordinal);
    if (this.#keep) this.#store(kind | (a << 8), delta, b, ordinal);
    if (this.#events === this.#breakAt) this.#onBreak!();
    this.#events += 1;
    return this.#events % CHECKPOINT_EVERY === 0;
  }

  /** @internal Calls `action` when this event begins. */
  breakAt(event: number, action: () => void): void {
    this.#breakAt = event;
    this.#onBreak = action;
  }

  /**
   * Adds a consequence of the events (a digest, a client's result) to the hash, so that a
   * difference inside a member is noticed.
   */
  mix(word: number): void {
    this.#hash.add(word);
  }

  checkpoint(): void {
    this.#checkpoints.push({ events: this.#events, time: this.#time, hash: this.hash });
  }

  /** The stored log, four words per event; null if it was not kept. */
  words(): Int32Array | null {
    return this.#keep ? this.#words.slice(0, this.#events * WORDS) : null;
  }

  #store(head: number, delta: number, b: number, ordinal: number): void {
    const at = this.#events * WORDS;
    if (at + WORDS > this.#words.length) {
      const grown = new Int32Array(this.#words.length * 2);
      grown.set(this.#words);
      this.#words = grown;
    }
    this.#words[at] = head;
    this.#words[at + 1] = delta;
    this.#words[at + 2] = b;
    this.#words[at + 3] = ordinal;
  }
}

/** Decodes a stored log. */
export function decodeChoices(words: Int32Array): Choice[] {
  const choices: Choice[] = [];
  let time = 0;
  for (let at = 0; at + WORDS <= words.length; at += WORDS) {
    const head = words[at]!;
    time += words[at + 1]! >>> 0;
    choices.push({
      kind: head & 0xff,
      time,
      a: head >>> 8,
      b: words[at + 2]!,
      ordinal: words[at + 3]!,
    });
  }
  return choices;
}

/** Position of the first different choice; -1 if the logs are equal. */
export function firstDifference(a: Int32Array, b: Int32Array): number {
  const length = Math.min(a.length, b.length);
  for (let at = 0; at < length; at += 1) {
    if (a[at] !== b[at]) return Math.floor(at / WORDS);
  }
  return a.length === b.length ? -1 : Math.floor(length / WORDS);
}
