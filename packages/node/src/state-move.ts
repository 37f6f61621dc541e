/**
 * Handles a start that moves the state between disk and memory. It logs the move, and completes a
 * move into memory, after which no record in the directory refers to rows on disk.
 */
import type { Replica } from '../../replica/src/index.ts';
import type { NodeEnvironment } from './node-environment.ts';
import type { Cancel } from './runtime/clock.ts';
import type { OpenedStorage } from './storage/storage.ts';

/** How often a move into memory is checked for progress, in ms. */
const POLL_INTERVAL = 100;

const MESSAGES = {
  toDisk: 'moves its state to disk: the state on disk is built from the snapshot and the log',
  toMemory:
    'moves its state from disk into memory; to keep it on disk, start the member with --state disk',
  inMemory: 'has moved its state into memory: the data directory no longer needs a state on disk',
};

export class StateMove {
  readonly #environment: NodeEnvironment;
  readonly #replica: Replica;
  readonly #takeSnapshot: () => Promise<unknown>;
  /** The end of the log at the start. The saved rows may be at any index up to this one. */
  readonly #lastIndex: number;
  /** Resolves when the move into memory is complete. Null if none is in progress. */
  #finished: Promise<void> | null = null;
  #finish: () => void = () => {};
  #areRowsForgotten: boolean;
  #isTaking = false;
  #cancel: Cancel = () => {};

  constructor(
    environment: NodeEnvironment,
    { recovered, rowsForgotten }: OpenedStorage,
    replica: Replica,
    takeSnapshot: () => Promise<unknown>,
  ) {
    this.#environment = environment;
    this.#replica = replica;
    this.#takeSnapshot = takeSnapshot;
    this.#lastIndex = replica.raft.log.lastIndex;
    this.#areRowsForgotten = rowsForgotten === undefined;

    const wasOnDisk = recovered.rows !== undefined;
    if (environment.options.state === 'disk') {
      if (!wasOnDisk && this.#lastIndex > 0) this.#log('toDisk');
      return;
    }
    if (!wasOnDisk && this.#areRowsForgotten) return;

    this.#log('toMemory');
    this.#finished = new Promise((resolve) => {
      this.#finish = resolve;
    });
    void rowsForgotten?.then(() => {
      this.#areRowsForgotten = true;
    });
    this.#poll();
  }

  /**
   * The promise that a graceful stop waits for. Null if there is no move, or it needs other
   * members.
   */
  get finishing(): Promise<void> | null {
    return this.#replica.appliedIndex >= this.#neededIndex ? this.#finished : null;
  }

  stop(): void {
    this.#cancel();
    this.#finish();
  }

  get #neededIndex(): number {
    return Math.min(this.#lastIndex, this.#replica.raft.log.lastIndex);
  }

  #poll(): void {
    const { raft, appliedIndex } = this.#replica;
    const inBytes = raft.snapshot?.size ? raft.snapshot.lastIncludedIndex : 0;
    if (this.#areRowsForgotten && inBytes > 0) {
      this.#log('inMemory');
      this.#finished = null;
      this.#finish();
      return;
    }

    const needed = this.#neededIndex;
    if (!this.#isTaking && inBytes < needed && appliedIndex >= needed) {
      this.#isTaking = true;
      void this.#takeSnapshot().then(() => {
        this.#isTaking = false;
      });
    }
    this.#cancel = this.#environment.clock.after(POLL_INTERVAL, () => this.#poll());
  }

  #log(step: keyof typeof MESSAGES): void {
    this.#environment.log({ type: 'StateMove', step, sentence: MESSAGES[step] });
  }
}
