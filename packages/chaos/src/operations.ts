/**
 * Draws, sends and records the operations of one client. Gets, puts, swaps and deletes go to a few
 * shared keys with distinct values, which only a linearizable store answers correctly. Other puts
 * go to keys that are written once, all of which must exist at the end. If the protocol has a ring,
 * nodes are also added and removed. For a failed operation, the history records exactly what the
 * protocol guarantees.
 */
import type { Draw, Plan } from '../../../sim/src/index.ts';
import { type ChaosApi, sharedKey } from './apis.ts';
import type { HistoryRecorder } from './recorder.ts';
import { OperationError, type RingStore, type Store, UnexpectedAnswer } from './store.ts';

/** Prefix of keys that are written once. */
export const WRITE_ONCE_PREFIX = 'kept/';
/** The ring's name in histories. A cluster has only one ring. */
const RING = 'mring';
const RING_SIZE = 16;
const RING_NODES = ['a', 'b', 'c', 'd', 'e'] as const;
const RING_KINDS = ['size', 'add', 'add', 'remove', 'nodes', 'nodes'] as const;
/** If a client supports the ring, one in this many operations uses it. */
const RING_SHARE = 4;

const READS: ReadonlySet<string> = new Set(['get', 'nodes']);

type Kind = 'get' | 'put' | 'cas' | 'delete';

export interface OperationRunnerOptions {
  readonly store: Store;
  readonly api: ChaosApi;
  readonly recorder: HistoryRecorder;
  readonly draw: Draw;
  readonly plan: Plan['workload'];
}

export class OperationRunner {
  readonly #options: OperationRunnerOptions;
  readonly #known = new Map<string, string | null>();
  #process: number;

  constructor(options: OperationRunnerOptions) {
    this.#options = options;
    this.#process = options.recorder.newProcess(options.api);
  }

  /** Performs one operation. Resolves with false if it timed out. */
  performNext(): Promise<boolean> {
    const { recorder, store, draw, plan, api } = this.#options;
    const { ring } = store;
    if (ring !== undefined && this.#isKv && draw.between('ring', 1, RING_SHARE) === 1) {
      return this.#performOnRing(ring);
    }

    const id = recorder.newOperation();
    const value = `<${id}>`.padEnd(plan.valueBytes, '.');
    const key = sharedKey(api, draw.between('key', 0, Math.max(1, this.#keys) - 1));
    switch (this.#drawKind()) {
      case 'get':
        return this.#get(key);
      case 'put':
        return this.#put(this.#isKv && id % 2 === 0 ? `${WRITE_ONCE_PREFIX}${id}` : key, value);
      case 'cas':
        return this.#cas(key, value);
      case 'delete':
        return this.#delete(key);
    }
  }

  get #isKv(): boolean {
    return this.#options.plan.kind === 'kv';
  }

  get #keys(): number {
    return this.#isKv ? this.#options.plan.keys : 1;
  }

  /** Draws the kind of an operation. Puts replace the kinds that the protocol lacks. */
  #drawKind(): Kind {
    const { draw, plan, store } = this.#options;
    const { get, put, cas, delete: remove } = plan.mix;
    const point = draw.between('kind', 0, Math.max(1, get + put + cas + remove) - 1);
    if (point < get) return 'get';
    if (point < get + put) return 'put';
    const kind = point < get + put + cas ? 'cas' : 'delete';
    return store[kind] === undefined ? 'put' : kind;
  }

  #get(key: string): Promise<boolean> {
    return this.#perform('get', { key }, async (store) => {
      const value = await store.get(key);
      this.#known.set(key, value);
      return value;
    });
  }

  #put(key: string, value: string): Promise<boolean> {
    return this.#perform('put', { key, value }, async (store) => {
      await store.put(key, value);
      if (key.startsWith(WRITE_ONCE_PREFIX)) this.#options.recorder.acknowledged.set(key, value);
      else this.#known.set(key, value);
      return null;
    });
  }

  #cas(key: string, value: string): Promise<boolean> {
    const expected = this.#known.get(key) ?? null;
    return this.#perform('cas', { key, expected, value }, async (store) => {
      const isSwapped = await store.cas!(key, expected, value);
      if (isSwapped) this.#known.set(key, value);
      else this.#known.delete(key);
      return isSwapped;
    });
  }

  #delete(key: string): Promise<boolean> {
    return this.#perform('delete', { key }, async (store) => {
      const wasThere = await store.delete!(key);
      this.#known.set(key, null);
      return wasThere;
    });
  }

  #performOnRing(ring: RingStore): Promise<boolean> {
    const { draw } = this.#options;
    const node = draw.pick('node', RING_NODES);
    switch (draw.pick('ring operation', RING_KINDS)) {
      case 'size': {
        const input = { ring: RING, size: RING_SIZE, strategy: 'continuous' };
        return this.#perform('size', input, () => ring.size(RING_SIZE));
      }
      case 'add':
        return this.#perform('add', { ring: RING, node }, () => ring.add(node));
      case 'remove':
        return this.#perform('remove', { ring: RING, node }, () => ring.remove(node));
      case 'nodes':
        return this.#perform('nodes', { ring: RING }, () => ring.nodes());
    }
  }

  /** Runs and records an operation. A failed read has no effect; a failed write may have one. */
  async #perform(
    f: string,
    input: unknown,
    act: (store: Store) => Promise<unknown>,
  ): Promise<boolean> {
    const { recorder, store, api } = this.#options;
    const process = this.#process;

    recorder.invoke(process, f, input);
    try {
      recorder.ok(process, f, await act(store));
      return true;
    } catch (error) {
      if (!(error instanceof OperationError)) throw error;
      if (error instanceof UnexpectedAnswer) recorder.unexpected.push(error.message);
      if (error.outcome === 'not applied' || READS.has(f)) recorder.failed(process, f);
      else {
        recorder.unknown(process, f);
        this.#process = recorder.newProcess(api);
      }
      return !error.isTimeout;
    }
  }
}
