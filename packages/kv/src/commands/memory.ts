/**
 * Bounds the memory that the commands of one log entry may take. A member reserves that much before
 * it logs the entry. Most commands take about their own size, but a few bytes can fill a filter,
 * return a whole ring, or load a large value from disk.
 */
import { isAtomic } from '../contract/atomic.ts';
import {
  type KvGuard,
  MAX_APPENDED_BYTES,
  MAX_KEY_LENGTH,
  MAX_RING_NODES,
  MAX_SCAN_LIMIT,
} from '../contract/command.ts';
import { MAX_BLOOM_BYTES, MOST_BLOOM_HASHES } from '../values/bloom.ts';
import { MAX_GUARDED_KEYS } from './guards.ts';

const KIB = 1024;
/** The objects of a new key, of its namespace and of the command's result. */
const COMMAND_BYTES = 1.5 * KIB;
/** A page of a sketch with its objects: alone in its part of the tree, and in a full sketch. */
const LONE_PAGE_BYTES = 2 * KIB;
const FULL_SKETCH_FACTOR = 1.3;
/** A filter's next layer is over twice as large as all before it together. */
const LAYER_FACTOR = 4;
/** The bytes that a filter may need for each element of its capacity, and for each that it gets. */
const BYTES_PER_CAPACITY = 6;
const BYTES_PER_ELEMENT = 64;
const HYPERLOGLOG_BYTES = 24 * KIB;
/** The vnodes of the largest ring, in the result and in its relocations. */
const VNODES_BYTES = 640 * KIB;
/** The copies of a node's name: in the ring, the result and the relocations, each also encoded. */
const NAME_COPIES = 8;
/** The default limit of a log entry, which a value cannot exceed. */
const LARGEST_VALUE_BYTES = 4 * KIB * KIB;
/** What a page of keys counts for each key. Its size is also bounded by that of the state. */
const LISTED_KEY_BYTES = KIB;
const GUARDED_KEY_BYTES = 256;

/** What is known of the state in which the commands will run. */
export interface KnownState {
  /** The bytes of a key's value, ring or filter: 0 if it is absent, Infinity if that is unknown. */
  sizeOf(namespace: string, key: string): number;
  /** The most that one scan loads from disk. It is 0 if nothing is loaded. */
  readonly scanBytes: number;
}

export const ANY_STATE: KnownState = { sizeOf: () => Infinity, scanBytes: 0 };

/** `commands` may be anything; malformed ones are left to the code that validates them. */
export function mostBytesOf(commands: readonly unknown[], state: KnownState): number {
  const estimate = new Estimate(state);
  for (const command of commands) {
    if (Array.isArray(command)) estimate.add(command);
  }
  return estimate.bytes;
}

/** The bound of a key's size after the commands so far, and what its filter has reserved. */
interface KeyEstimate {
  /** The size before any element was added. */
  before: number;
  size: number;
  elements: number;
  reserved: number;
  /** What appends have reserved for the value. */
  appended: number;
}

class Estimate {
  bytes = 0;
  readonly #state: KnownState;
  #keys: Map<string, KeyEstimate> | null = null;

  constructor(state: KnownState) {
    this.#state = state;
  }

  add(command: readonly unknown[]): void {
    if (command[0] !== 'transact') {
      this.#addStep(command, false, false);
      return;
    }
    this.bytes += COMMAND_BYTES;
    const hasDraft = isAtomic(['transact', listOf(command[1]) as KvGuard[], []]);
    for (const step of listOf(command[2]))
      if (Array.isArray(step)) this.#addStep(step, true, hasDraft);
    if (this.#state.scanBytes === 0) return;
    for (const guard of listOf(command[1])) {
      const [kind, , , limit] = listOf(listOf(guard)[2]);
      if (kind === 'keys') this.bytes += GUARDED_KEY_BYTES * numberUpTo(limit, MAX_GUARDED_KEYS);
    }
  }

  /** The draft of an atomic transaction keeps each step's value until the last has succeeded. */
  #addStep(step: readonly unknown[], isInTransaction: boolean, hasDraft: boolean): void {
    const [name, namespace, key, operand] = step;
    this.bytes += COMMAND_BYTES + 2 * (lengthOf(namespace) + lengthOf(key));
    // A value that was loaded stays until the entry's rows are written.
    const isOnDisk = this.#state.scanBytes > 0;
    switch (name) {
      case 'bloomReserve': {
        const { capacity } = (operand ?? {}) as { readonly capacity?: unknown };
        const size = Math.min(BYTES_PER_CAPACITY * numberUpTo(capacity, Infinity), MAX_BLOOM_BYTES);
        const filter = this.#keyOf(namespace, key);
        filter.before = Math.max(filter.before, size);
        filter.size = Math.max(filter.size, size);
        // A snapshot has a byte for each page.
        this.bytes += size / KIB;
        break;
      }
      case 'bloomAdd':
        this.#addElements(this.#keyOf(namespace, key), lengthOf(operand), hasDraft);
        break;
      case 'bloomMerge': {
        const union = this.#keyOf(namespace, key);
        for (const source of listOf(operand))
          union.size = Math.max(union.size, this.#keyOf(namespace, source).size);
        this.bytes += fullBytesOf(union.size);
        break;
      }
      case 'hllAdd':
      case 'hllMerge':
        this.bytes += HYPERLOGLOG_BYTES;
        break;
      case 'ring':
      case 'ringAdd':
      case 'ringRemove': {
        const ring = this.#keyOf(namespace, key);
        ring.size += lengthOf(operand);
        this.bytes +=
          VNODES_BYTES + NAME_COPIES * Math.min(ring.size, MAX_RING_NODES * MAX_KEY_LENGTH);
        break;
      }
      case 'put':
      case 'cas': {
        // Later steps may append to this value. The command's own bytes cover a short one.
        const size = 3 * lengthOf(name === 'put' ? operand : step[4]);
        if (size <= KIB) break;
        const value = this.#keyOf(namespace, key);
        value.size = Math.max(value.size, size);
        break;
      }
      case 'append': {
        if (!hasDraft && !isOnDisk) break;
        const value = this.#keyOf(namespace, key);
        value.size += 3 * lengthOf(operand);
        // Without a draft, each version replaces the previous one.
        const added = Math.min(value.size, MAX_APPENDED_BYTES) - (hasDraft ? 0 : value.appended);
        if (!hasDraft) value.appended += added;
        this.bytes += added;
        break;
      }
      case 'expire':
      case 'persist':
        if (isOnDisk) this.bytes += Math.min(this.#keyOf(namespace, key).size, LARGEST_VALUE_BYTES);
        break;
      case 'scan':
        // All ranges of a transaction are loaded before its first step.
        if (isInTransaction) this.bytes += this.#state.scanBytes;
        break;
      case 'keys':
        this.bytes += LISTED_KEY_BYTES * numberUpTo(operand, MAX_SCAN_LIMIT);
        break;
      default:
    }
  }

  #addElements(filter: KeyEstimate, count: number, hasDraft: boolean): void {
    filter.elements += count;
    const grown = LAYER_FACTOR * filter.before + BYTES_PER_ELEMENT * filter.elements;
    filter.size = Math.max(filter.size, grown);
    const touched = count * MOST_BLOOM_HASHES * LONE_PAGE_BYTES;
    // Without a draft, a new version of a filter replaces the previous one at once.
    const replaced = hasDraft ? 0 : filter.reserved;
    const added = Math.min(touched, fullBytesOf(filter.size) - replaced);
    if (!hasDraft) filter.reserved += added;
    this.bytes += added;
  }

  #keyOf(namespace: unknown, key: unknown): KeyEstimate {
    const isNamed = typeof namespace === 'string' && typeof key === 'string';
    const name = isNamed ? `${namespace}\0${key}` : '';
    this.#keys ??= new Map();
    let estimate = this.#keys.get(name);
    if (estimate === undefined) {
      const size = isNamed ? this.#state.sizeOf(namespace, key) : 0;
      estimate = { before: size, size, elements: 0, reserved: 0, appended: 0 };
      this.#keys.set(name, estimate);
    }
    return estimate;
  }
}

/** The memory of a filter of this size in which every page has a bit. */
const fullBytesOf = (size: number): number =>
  LONE_PAGE_BYTES + FULL_SKETCH_FACTOR * Math.min(size, MAX_BLOOM_BYTES);

const listOf = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : []);

const lengthOf = (value: unknown): number =>
  typeof value === 'string' || Array.isArray(value) || value instanceof Uint8Array
    ? value.length
    : 0;

/** A number beyond its limit is refused when it is applied, and takes nothing. */
const numberUpTo = (value: unknown, limit: number): number =>
  typeof value === 'number' && value > 0 && value <= limit ? value : 0;
