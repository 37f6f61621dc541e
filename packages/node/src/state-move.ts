/**
 * Logs a start that moves the state between disk and memory. A move into memory is complete when no
 * record in the directory refers to rows on disk.
 */
import type { Replica } from '../../replica/src/index.ts';
import type { NodeEnvironment } from './node-environment.ts';
import type { Cancel } from './runtime/clock.ts';
import type { OpenedStorage } from './storage/storage.ts';

/** How often a move into memory is checked for its end, in ms. */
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
  #isMovingToMemory = false;
  #areRowsForgotten: boolean;
  #cancel: Cancel = () => {};

  constructor(
    environment: NodeEnvironment,
    { recovered, rowsForgotten }: OpenedStorage,
    replica: Replica,
  ) {
    this.#environment = environment;
    this.#replica = replica;
    this.#areRowsForgotten = rowsForgotten === undefined;

    const wasOnDisk = recovered.rows !== undefined;
    if (environment.options.state === 'disk') {
      if (!wasOnDisk && replica.raft.log.lastIndex > 0) this.#log('toDisk');
      return;
    }
    if (!wasOnDisk && this.#areRowsForgotten) return;

    this.#log('toMemory');
    this.#isMovingToMemory = true;
    void rowsForgotten?.then(() => {
      this.#areRowsForgotten = true;
    });
    this.#poll();
  }

  /** Call this after the storage has closed too, since its last writes may complete the move. */
  logIfComplete(): void {
    const hasBytes = Boolean(this.#replica.raft.snapshot?.size);
    if (!this.#isMovingToMemory || !this.#areRowsForgotten || !hasBytes) return;
    this.#isMovingToMemory = false;
    this.#log('inMemory');
  }

  stop(): void {
    this.#cancel();
  }

  #poll(): void {
    this.logIfComplete();
    if (this.#isMovingToMemory)
      this.#cancel = this.#environment.clock.after(POLL_INTERVAL, () => this.#poll());
  }

  #log(step: keyof typeof MESSAGES): void {
    this.#environment.log({ type: 'StateMove', step, sentence: MESSAGES[step] });
  }
}
