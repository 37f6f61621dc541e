/**
 * The commands, queries and watches of the built-in state machine. They are tuples, because every
 * byte of them is replicated; builders.ts builds them by name, result.ts defines the answers,
 * commands/validate.ts validates them.
 *
 * A key holds a plain value, a ring, a HyperLogLog or a Bloom filter. A command on a key of another
 * type is refused (WRONG_TYPE) and changes nothing; `delete`, `expire`, `persist` and conditions on
 * presence and revision work with every type.
 */

/** A value that can be stored: the data model of `seedraft/codec`. */
export type KvValue =
  | null
  | boolean
  | number
  | string
  | Uint8Array
  | readonly KvValue[]
  | { readonly [key: string]: KvValue };

/** The type of a key's content. */
export type KvType = 'value' | 'ring' | 'hyperloglog' | 'bloom';

export interface PutOptions {
  /**
   * Expires after this many milliseconds of cluster time; > 0. Default: never. Each put replaces
   * the expiry.
   */
  readonly ttl?: number;
  /** Keeps the expiry that the key has; not together with `ttl`. */
  readonly keepTtl?: boolean;
  /** Writes only if the key does not exist. */
  readonly ifAbsent?: boolean;
  /** Writes only if the key exists; not together with `ifAbsent`. */
  readonly ifPresent?: boolean;
  /** Returns the previous item in the result. */
  readonly previous?: boolean;
  /** Replaces content of any type; without it, only a plain value is replaced. */
  readonly anyType?: boolean;
}

/**
 * Condition of a cas or a transaction: the key does not exist, has a deep-equal plain value, or has
 * exactly this revision.
 */
export type KvExpectation =
  readonly ['absent'] | readonly ['value', KvValue] | readonly ['revision', number];

export interface DeleteOptions {
  /** Deletes only a plain value; other types are refused (WRONG_TYPE). */
  readonly valueOnly?: boolean;
}

export type KvExpireWhen = 'unset' | 'set' | 'later' | 'earlier';

/** A condition of a transaction. All but the first kind need feature level 6. */
export type KvGuard =
  | readonly [namespace: string, key: string, expected: KvExpectation]
  /** The key is absent, and was not written after this log index. */
  | readonly [namespace: string, key: string, expected: readonly ['absentSince', index: number]]
  /** The namespace has this many keys. */
  | readonly [namespace: string, key: '', expected: readonly ['count', count: number]]
  | KvKeysGuard;

/**
 * The keys that begin with `prefix`, and whose hashes are from `from` to below `before`, have this
 * digest. The guard fails too if that range has over `limit` keys of any prefix.
 */
export type KvKeysGuard = readonly [
  namespace: string,
  prefix: string,
  expected: readonly ['keys', from: number, before: number, limit: number, digest: number],
];

/**
 * Placement of vnodes: `continuous` in blocks, in the order of the nodes; `minimal` moves as few
 * vnodes as a balanced ring allows.
 */
export type KvRingStrategy = 'continuous' | 'minimal';

/** An element of a HyperLogLog or Bloom filter. A text stands for its UTF-8 bytes. */
export type KvElement = string | Uint8Array;

export interface BloomOptions {
  /** Number of elements that the filter is designed for; 1 to 2^24. */
  readonly capacity: number;
  /** Rate of false positives; 1e-9 to 0.5. */
  readonly error: number;
  /**
   * Refuses elements beyond its capacity (FULL), instead of growing by layers that are each twice
   * as large.
   */
  readonly fixed?: boolean;
}

export interface WatchOptions {
  /** Includes the previous item in each change. */
  readonly previous?: boolean;
  /** Also reports a cas that failed because the value was not the expected one. */
  readonly conflicts?: boolean;
}

/** The operands of each command that may write; those of `transact` are below. */
interface Writes {
  put: [namespace: string, key: string, value: KvValue, options?: PutOptions];
  cas: [
    ...[namespace: string, key: string, expected: KvExpectation, value: KvValue],
    options?: { readonly ttl?: number },
  ];
  delete: [namespace: string, key: string, options?: DeleteOptions];
  /** Returns how many keys existed, but not their values. A key named twice counts once. */
  deleteMany: [namespace: string, keys: readonly string[]];
  /** Deletes every key of the namespace, in constant time. */
  flush: [namespace: string];
  /**
   * Adds `by`, a safe integer or the decimal text of any integer of 64 bits, to a 64-bit integer;
   * an absent key counts as 0. A value is an integer if it is a whole number or a text in plain
   * decimal. Its type stays, but a number beyond 2^53 - 1 becomes a text. The expiry stays.
   */
  increment: [namespace: string, key: string, by: number | string];
  /**
   * Appends a text to a text, or bytes to bytes. A mix of both becomes bytes (UTF-8), and a number
   * its decimal text. An absent key counts as empty.
   */
  append: [namespace: string, key: string, tail: string | Uint8Array];
  /**
   * Sets the expiry to `ttl` ms from now. `when` restricts this to keys without an expiry
   * (`unset`), with one (`set`), or where the new one is `later` or `earlier` than the old one; no
   * expiry counts as the latest.
   */
  expire: [namespace: string, key: string, ttl: number, when?: KvExpireWhen];
  /** Removes the expiry. */
  persist: [namespace: string, key: string];
  /**
   * Creates a ring of `size` vnodes (1 to 16,384) without nodes. The size cannot be changed later.
   */
  ringSize: [namespace: string, ring: string, size: number, strategy?: KvRingStrategy];
  ringAdd: [namespace: string, ring: string, node: string];
  ringRemove: [namespace: string, ring: string, node: string];
  /** Adds elements. An absent key is created as an empty HyperLogLog. */
  hllAdd: [namespace: string, key: string, elements: readonly KvElement[]];
  /**
   * Stores in `key` the union of itself, if it exists, and the sources; absent sources are empty.
   */
  hllMerge: [namespace: string, key: string, sources: readonly string[]];
  /** Creates a Bloom filter; conflict if the key exists. */
  bloomReserve: [namespace: string, key: string, options: BloomOptions];
  /** Adds elements. An absent key becomes a growing filter for 100 elements at 1% error. */
  bloomAdd: [namespace: string, key: string, elements: readonly KvElement[]];
  /**
   * Stores in `key` the union of itself, if it exists, and the sources. All must have the same
   * parameters and be fixed (else MISMATCH).
   */
  bloomMerge: [namespace: string, key: string, sources: readonly string[]];
}

/** The operands of each query. */
interface Queries {
  get: [namespace: string, key: string];
  /** Returns one item, or null, for each key. */
  getMany: [namespace: string, keys: readonly string[]];
  /** Counts the keys that exist; one named twice counts twice. */
  exists: [namespace: string, keys: readonly string[]];
  /**
   * Returns everything about a key but its value. The remaining time is counted from the cluster
   * time of the last applied entry, which does not advance while nobody writes; sent as a command
   * instead of a query, it is exact.
   */
  describe: [namespace: string, key: string];
  /**
   * Returns at most `limit` keys that begin with `prefix`, in order of UTF-16 units, after the key
   * `after` (or from the first, if it is null).
   */
  scan: [namespace: string, prefix: string, limit: number, after: string | null];
  /**
   * Returns at least `limit` keys (fewer at the end), starting at a numeric cursor, which is 0 at
   * first. All members have the same order. A full iteration returns each key that exists all the
   * time exactly once.
   */
  keys: [namespace: string, cursor: number, limit: number];
  /** Counts the keys of a namespace. */
  count: [namespace: string];
  ring: [namespace: string, ring: string];
  /** Estimates the number of distinct elements in the union of these HyperLogLogs. */
  hllCount: [namespace: string, keys: readonly string[]];
  /** Tells for each element whether the filter may contain it (true) or certainly does not. */
  bloomHas: [namespace: string, key: string, elements: readonly KvElement[]];
  bloomInfo: [namespace: string, key: string];
}

export interface KvOperands extends Writes, Queries {
  /**
   * Runs the commands if all guards hold, and otherwise none: optimistic transactions (WATCH
   * ... EXEC) as one command. Commands run in order, and each sees the changes of those before it.
   * One that is refused or conflicts changes nothing, and does not undo the others unless the
   * transaction is atomic (atomic.ts).
   */
  transact: [guards: readonly KvGuard[], commands: readonly KvStep[]];
  /** Answers as a `transact` without commands would. It is only a query, and needs no level. */
  meets: [guards: readonly KvGuard[]];
  /** Counts the bytes of a text, of bytes or of a number, and else answers as `get`. Only a query. */
  textLength: [namespace: string, key: string];
  /**
   * Answers the first of these queries, and as many of the next ones as a short answer allows. None
   * of them may list keys or a ring. It is only a query.
   */
  each: [queries: readonly (KvQuery | KvTextLength)[]];
  /** Watches every key of a namespace that begins with `prefix`. */
  watch: [namespace: string, prefix: string, options?: WatchOptions];
}

/** The replicated form: the name, then the operands. */
export type KvTuple<Name extends keyof KvOperands> = readonly [Name, ...KvOperands[Name]];

export type KvPut = KvTuple<'put'>;
export type KvCas = KvTuple<'cas'>;
export type KvDelete = KvTuple<'delete'>;
export type KvDeleteMany = KvTuple<'deleteMany'>;
export type KvFlush = KvTuple<'flush'>;
export type KvIncrement = KvTuple<'increment'>;
export type KvAppend = KvTuple<'append'>;
export type KvExpire = KvTuple<'expire'>;
export type KvPersist = KvTuple<'persist'>;
export type KvTransact = KvTuple<'transact'>;
export type KvRingSize = KvTuple<'ringSize'>;
export type KvRingAdd = KvTuple<'ringAdd'>;
export type KvRingRemove = KvTuple<'ringRemove'>;
export type KvHllAdd = KvTuple<'hllAdd'>;
export type KvHllMerge = KvTuple<'hllMerge'>;
export type KvBloomReserve = KvTuple<'bloomReserve'>;
export type KvBloomAdd = KvTuple<'bloomAdd'>;
export type KvBloomMerge = KvTuple<'bloomMerge'>;
export type KvGetMany = KvTuple<'getMany'>;
export type KvDescribe = KvTuple<'describe'>;
export type KvScan = KvTuple<'scan'>;
export type KvKeys = KvTuple<'keys'>;
export type KvMeets = KvTuple<'meets'>;
export type KvTextLength = KvTuple<'textLength'>;
export type KvEach = KvTuple<'each'>;
export type KvWatch = KvTuple<'watch'>;

export type KvQuery = { [Name in keyof Queries]: KvTuple<Name> }[keyof Queries];
/** Queries may also be sent as commands, so that a batch can read its own writes. */
type KvStep = { [Name in keyof Writes]: KvTuple<Name> }[keyof Writes] | KvQuery;
export type KvCommand = KvStep | KvTransact;

/**
 * Limit for a key or a namespace, in UTF-16 units: keys are held in memory and sent with every
 * command.
 */
export const MAX_KEY_LENGTH = 4096;
/** Limit of one scan; continue with `after`. */
export const MAX_SCAN_LIMIT = 10_000;
/** Above every cursor of `keys`, which is a hash of 32 bits. */
export const END_OF_HASHES = 0x1_0000_0000;
/** Limit for the keys, elements, guards or commands in one command. */
export const MAX_LIST_LENGTH = 10_000;
/** Limit for the result of `append`, in bytes. */
export const MAX_APPENDED_BYTES = 1_048_576;
export const MAX_RING_SIZE = 16_384;
export const MAX_RING_NODES = 1_024;
export const MAX_BLOOM_CAPACITY = 16_777_216;
