/**
 * The results of works that commit as one transaction. Each work has run on a private state of its
 * own, and has seen the writes of those before it. Its steps stay apart from theirs, so watchers see
 * each change.
 */
import { type KvGuard, MAX_LIST_LENGTH } from '../../../../kv/src/index.ts';
import { bytesOfReply, type Reply } from '../codec/reply.ts';
import type { TransactionCommand } from '../kv/results.ts';
import type { MemberReads } from './member-reads.ts';
import { keyId, type TransactionState } from './state.ts';

/** No further work is run once replies and values have this size. */
const MAX_BYTES = 256 * 1024;

/** A run that had all its data. */
export interface Run {
  readonly state: TransactionState;
  readonly reply: Reply;
  /** How long it has blocked the member, in ms. */
  readonly duration: number;
}

export class Commit {
  readonly replies: Reply[] = [];
  /** One guard for each key, from the first work that has used it. */
  readonly guards: KvGuard[] = [];
  readonly steps: TransactionCommand[] = [];
  readonly #reads: MemberReads;
  readonly #maxGuards: number;
  readonly #guarded = new Set<string>();
  /** For each guard, the position of its work. */
  readonly #owners: number[] = [];
  #bytes = 0;

  /** The transaction has `otherGuards` more guards than those of keys. */
  constructor(reads: MemberReads, first: Run, otherGuards: number) {
    this.#reads = reads;
    this.#maxGuards = MAX_LIST_LENGTH - otherGuards;
    this.add(first);
  }

  get isFull(): boolean {
    return this.#bytes >= MAX_BYTES;
  }

  /** Adds the next work, unless the transaction would get too long. Returns whether it was added. */
  add({ state, reply }: Run): boolean {
    const { steps, written } = state.changes();
    const unguarded = state.keyIds.filter((id) => !this.#guarded.has(id));
    const isTooLong =
      this.guards.length + unguarded.length > this.#maxGuards ||
      this.steps.length + steps.length > MAX_LIST_LENGTH;
    if (isTooLong && this.replies.length > 0) return false;

    for (const id of unguarded) {
      this.#guarded.add(id);
      this.guards.push(state.guardOf(id));
      this.#owners.push(this.replies.length);
    }
    for (const step of steps) this.steps.push(step);
    for (const key of written) {
      this.#reads.found.set(keyId(key), key);
      const value = key.item?.value;
      if (typeof value === 'string' || value instanceof Uint8Array) this.#bytes += value.length;
    }
    this.replies.push(reply);
    this.#bytes += bytesOfReply(reply);
    return true;
  }

  /** The position of the work that a guard belongs to. Any guard beyond `guards` is the first's. */
  ownerOf(guard: number): number {
    return this.#owners[guard] ?? 0;
  }
}
