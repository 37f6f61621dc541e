/**
 * Answers and changes of the built-in state machine: objects with named fields, since people read
 * them. Every command gets one of these answers and never throws: a malformed command is a
 * committed entry like any other, and each member must give the same answer.
 */
import type { BloomOptions, KvRingStrategy, KvType, KvValue } from './command.ts';

export interface KvItem {
  readonly key: string;
  /** For a ring, its KvRing. Null for sketches, which have queries of their own. */
  readonly value: KvValue;
  /** The log index of the last modification. */
  readonly revision: number;
  /** Cluster time at which the key expires, in ms, or null if it never does. */
  readonly expires: number | null;
  /** The type of a ring or sketch. Absent for a plain value. */
  readonly type?: Exclude<KvType, 'value'>;
}

export type KvRingNode = {
  readonly id: string;
  /**
   * The node's vnodes, in order. Once there is a node, each vnode from 0 to size - 1 is in exactly
   * one list.
   */
  readonly vnodes: readonly number[];
};

export type KvRing = {
  readonly size: number;
  readonly strategy: KvRingStrategy;
  /** The nodes, in the order in which they were added. */
  readonly nodes: readonly KvRingNode[];
};

/** Vnodes, in order, that moved from one node to another. */
export interface KvRelocation {
  readonly source: string;
  readonly destination: string;
  readonly vnodes: readonly number[];
}

export type KvResult =
  /**
   * put, cas, bloomReserve, bloomMerge. `previous` is null if there was no item or it was not asked
   * for.
   */
  | { readonly status: 'stored'; readonly revision: number; readonly previous: KvItem | null }
  /**
   * A condition (ifAbsent, ifPresent, cas, when, the size of a ring, the parameters of a filter)
   * was not met; `current` is null if the key does not exist.
   */
  | { readonly status: 'conflict'; readonly current: KvItem | null }
  | { readonly status: 'deleted'; readonly previous: KvItem }
  /** The key does not exist. */
  | { readonly status: 'missing' }
  | { readonly status: 'found'; readonly item: KvItem }
  /** getMany: in the order of the keys in the query. */
  | { readonly status: 'items'; readonly items: readonly (KvItem | null)[] }
  /** scan. */
  | { readonly status: 'scanned'; readonly items: readonly KvItem[]; readonly more: boolean }
  | KvKeysPage
  /**
   * deleteMany, flush: the number of deleted keys; exists, count: the number of existing keys;
   * hllCount: the estimate.
   */
  | { readonly status: 'counted'; readonly count: number }
  /** increment: the new integer in decimal, exact for all 64 bits. */
  | { readonly status: 'incremented'; readonly value: string; readonly revision: number }
  /** append: the new length in bytes. */
  | { readonly status: 'appended'; readonly length: number; readonly revision: number }
  /**
   * expire, persist: the new expiry. persist on a key without one changes nothing, and returns its
   * old revision.
   */
  | { readonly status: 'lives'; readonly expires: number | null; readonly revision: number }
  | KvDescribed
  /** transact: all guards held; one result for each command. */
  | { readonly status: 'done'; readonly results: readonly KvResult[] }
  /** An atomic transact: nothing was done, because command number `step` had this result. */
  | { readonly status: 'undone'; readonly step: number; readonly result: KvStepFailure }
  /** transact: nothing was done, because guard number `guard` found `current`. */
  | { readonly status: 'unmet'; readonly guard: number; readonly current: KvItem | null }
  /**
   * ring, ringSize, ringAdd, ringRemove. Adding a node again, or removing an absent one, moves
   * nothing.
   */
  | {
      readonly status: 'ring';
      readonly ring: KvRing;
      readonly relocations: readonly KvRelocation[];
      readonly revision: number;
    }
  /** hllAdd, hllMerge: whether anything changed. */
  | { readonly status: 'sketched'; readonly changed: boolean }
  /** bloomAdd: for each element, whether it was new. */
  | { readonly status: 'added'; readonly added: readonly boolean[] }
  /** bloomHas. */
  | { readonly status: 'contained'; readonly contained: readonly boolean[] }
  | KvBloomFacts
  | KvRefused;

/** keys: continue with `cursor`; 0 means the end. */
export interface KvKeysPage {
  readonly status: 'keys';
  readonly keys: readonly string[];
  readonly cursor: number;
}

export type KvStepFailure =
  { readonly status: 'conflict'; readonly current: KvItem | null } | KvRefused;

export interface KvDescribed {
  readonly status: 'described';
  readonly type: KvType;
  readonly revision: number;
  readonly expires: number | null;
  /** Milliseconds until the key expires, or null if it never does. */
  readonly remaining: number | null;
  /** Length in bytes of a text (UTF-8) or of bytes; null for other values. */
  readonly length: number | null;
}

export interface KvBloomFacts {
  readonly status: 'bloom';
  readonly options: BloomOptions;
  /** Capacity of all layers together. */
  readonly capacity: number;
  /** Number of elements that were new when they were added; for a union, an upper estimate. */
  readonly items: number;
  readonly layers: number;
  /** Size of its bits. */
  readonly bytes: number;
  /** Rate of false positives at the current number of elements; at most `options.error`. */
  readonly error: number;
}

/** A refused command changes nothing. */
export interface KvRefused {
  readonly status: 'refused';
  readonly code: KvRefusalCode;
  readonly reason: string;
}

/**
 * BAD_COMMAND: malformed. BAD_VALUE: a value outside the data model. WRONG_TYPE: the key holds
 * another type. NOT_AN_INTEGER, OVERFLOW: increment. TOO_LARGE: the result or the answer. FULL: a
 * fixed Bloom filter, or the nodes of a ring. MISMATCH: filters with different parameters, or that
 * may grow.
 */
export type KvRefusalCode =
  | 'BAD_COMMAND'
  | 'BAD_VALUE'
  | 'WRONG_TYPE'
  | 'NOT_AN_INTEGER'
  | 'OVERFLOW'
  | 'TOO_LARGE'
  | 'FULL'
  | 'MISMATCH';

export type KvChangeKind =
  /** A value or sketch was stored by any command but cas. */
  | 'put'
  | 'cas'
  /** Nothing changed: a cas expected `wanted` and found `item`. Reported only if asked for. */
  | 'conflict'
  /** Only the expiry changed. */
  | 'deadline'
  | 'delete'
  | 'expire'
  /** All keys of the namespace were deleted; `key` is ''. */
  | 'flush'
  /** A ring was created or changed; see `ring`. */
  | 'ring';

/** A change, as reported to watchers. Watchers share the object, so it is read-only. */
export interface KvChange {
  readonly kind: KvChangeKind;
  readonly namespace: string;
  readonly key: string;
  /** The new item, or null if it was deleted. */
  readonly item: KvItem | null;
  /**
   * The previous item, or null if there was none. Present only if asked for, and never for a flush.
   */
  readonly previous?: KvItem | null;
  readonly wanted?: KvValue;
  readonly ring?: KvRingChange;
}

export type KvRingChange =
  | { readonly change: 'sized' }
  | {
      readonly change: 'added';
      readonly node: string;
      readonly relocations: readonly KvRelocation[];
    }
  | {
      readonly change: 'removed';
      readonly node: string;
      readonly relocations: readonly KvRelocation[];
    };
