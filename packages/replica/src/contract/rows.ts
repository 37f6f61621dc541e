/**
 * State on disk: the rows that a member keeps for its state machine, and what a machine must add to
 * `StateMachine` to use them. Log, snapshots, digests and replies are the same as with the state in
 * memory, so members of both kinds can form one cluster.
 */
import type { Digest } from '../../../codec/src/index.ts';
import type { MemberStopped } from './stopped.ts';

/** A key is a string of code units below 256; keys are ordered as bytes. */
export interface Row {
  readonly key: string;
  readonly value: Uint8Array;
  /** See `Rows.put`. */
  readonly content?: Uint8Array | undefined;
}

/**
 * The rows from `from` (included) to `before` (excluded), in order, up to the first limit that is
 * reached.
 */
export interface RowRange {
  readonly from: string;
  readonly before: string;
  /** Number of rows. */
  readonly limit: number;
  /**
   * The range ends with the row whose value and content bring the sum of their lengths to this many
   * bytes. Default: no limit.
   */
  readonly bytes?: number;
}

/**
 * Each call sees all earlier writes. They become durable later, in batches, each with the log index
 * up to which it is complete.
 */
export interface Rows {
  /**
   * Memory for what the machine keeps decoded: a quarter of `--state-cache`. The rows themselves
   * have the rest.
   */
  readonly cacheBytes: number;
  /** The result is shared: it must not be changed. */
  get(key: string): Uint8Array | undefined;
  /** The content of a row, or undefined. It is not cached. */
  content(key: string): Uint8Array | undefined;
  /**
   * Writes a row. `value` and `content` must not be changed afterwards. The content is a large part
   * that is read separately and stored apart, so that the cost of a write does not grow with it.
   */
  put(key: string, value: Uint8Array, content?: Uint8Array): void;
  delete(key: string): void;
  /**
   * Deletes all rows whose keys begin with `prefix`: at once for readers, while their space is
   * freed later. No key may begin with it again.
   */
  drop(prefix: string): void;
  /**
   * Reads a range of rows. It throws for rows that no range named by `MachineOnDisk.ranges` for
   * this call has reached.
   */
  range(range: RowRange): readonly Row[];
  /**
   * @internal Returns the error for a row that passes its checksum, but contradicts other rows.
   * The next start keeps the rows, and does not use them (guards/row-repair.ts).
   */
  damaged?(key: string): MemberStopped | undefined;
  /** @internal For a machine that was interrupted in the middle of a call. */
  clearCache?(): void;
}

/**
 * The methods `snapshot` and `restore` of a machine on disk are not called: `encoder` and
 * `restorer` take their place.
 */
export interface MachineOnDisk {
  /** @internal The share of `--state-cache` that becomes `Rows.cacheBytes`. Default: a quarter. */
  readonly cacheShare?: number;
  /** @internal The default of `RowsPolicy.batchAfter` for this machine. */
  readonly batchAfter?: number;
  /**
   * Called once, before anything else, with the rows that hold the state. It is never called if the
   * state is in memory.
   */
  open(rows: Rows): void;
  /**
   * Writes totals that are kept in memory, such as digest and size. Called before each batch
   * becomes durable.
   */
  save(): void;
  /**
   * The ranges that `apply(operation)` or `query(operation)` will read in the present state, or
   * `onTime(time)` if `operation` is undefined. Single rows need not be named. `onTime` is called
   * again while `nextDeadline() <= time`, so that each call can be short.
   */
  ranges(operation: unknown, time: number): readonly RowRange[];
  /**
   * The single rows that `apply(command)` will probably read. Another thread reads them meanwhile.
   * The command is not committed yet, so this must change nothing. A wrong answer only costs time.
   */
  keys?(command: unknown): readonly string[];
  /**
   * Returns a function that turns the rows of a frozen state into the chunks of `snapshot()`. It is
   * called with each page in order, at least once. Encoding the same state again, even later, must
   * give the same result.
   */
  encoder(): (page: readonly Row[]) => readonly unknown[];
  /**
   * The first key after `key` whose row the encoder needs. Rows in between may or may not be passed
   * to it. Default: it needs all.
   */
  encodedAfter?(key: string): string;
  /**
   * Begins with an empty state, over empty rows, and takes the chunks of a snapshot one by one. If
   * none comes, the state stays empty.
   */
  restorer(): { take(chunk: unknown): void; end(): void };
  /** @internal Computes `StateMachine.digest` from the chunks of a snapshot. */
  digester?(): Digester;
  /** @internal Checks the rows that snapshots leave out. It is given all pages, in order. */
  indexChecker?(): { take(page: readonly Row[]): void; end(): boolean };
  /**
   * @internal Deletes a row if it exists, although nothing in the present state refers to it.
   * Returns whether it did. A scan would take such a row for a part of the state.
   */
  deleteStray?(key: string): boolean;
}

/** @internal Its methods throw if a chunk is malformed. */
export interface Digester {
  take(chunk: unknown): void;
  end(): ComputedDigest;
}

/** @internal */
export interface ComputedDigest {
  readonly digest: Digest;
  /** Present if the first chunk records a wrong digest: that chunk with the right one. */
  readonly firstChunk?: unknown;
}
