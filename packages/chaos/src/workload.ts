/**
 * The clients that send requests while faults are injected: their number, protocols and rate, and
 * when they reconnect. Each has one open request at a time; operations.ts chooses the requests.
 */
import { setMaxListeners } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Plan, Randomness } from '../../../sim/src/index.ts';
import type { ChaosApi } from './apis.ts';
import type { MachineClients } from './machine.ts';
import { OperationRunner } from './operations.ts';
import type { HistoryRecorder } from './recorder.ts';
import type { OpenStore } from './store.ts';

/**
 * After this many requests in a row without an answer, a client gets the current addresses, since
 * all members that it knew may have left.
 */
const MAX_TIMEOUTS = 2;

/** A connected client. */
export interface Session {
  /** Performs one operation. Resolves with false if it timed out. */
  performNext(): Promise<boolean>;
  close(): Promise<void>;
}

export interface WorkloadOptions {
  readonly plan: Plan;
  readonly recorder: HistoryRecorder;
  /** Assigned to the clients in turn. */
  readonly apis: readonly ChaosApi[];
  readonly stores: Readonly<Record<ChaosApi, OpenStore>>;
  /** Replaces the clients of the key-value store. */
  readonly machine?: MachineClients | undefined;
  /** The current addresses for this protocol. */
  readonly endpoints: (api: ChaosApi) => readonly string[];
  readonly signal: AbortSignal;
}

export class Workload {
  readonly #options: WorkloadOptions;
  readonly #randomness: Randomness;
  /** The current request rate, in ppm of the planned rate. */
  #pace = 1_000_000;
  #running: Promise<unknown> = Promise.resolve();

  constructor(options: WorkloadOptions) {
    this.#options = options;
    this.#randomness = new Randomness(options.plan.root);
  }

  start(): void {
    const { clients } = this.#options.plan.workload;
    // Each waiting client adds a listener. With many clients Node would warn of a leak.
    setMaxListeners(0, this.#options.signal);
    const all = Array.from({ length: clients }, (_, at) => this.#client(at));
    this.#running = Promise.all(all);
    // The caller of `finished` gets this error; until then it must not count as unhandled.
    this.#running.catch(() => {});
  }

  /**
   * Resolves once every client has an answer to, or has given up, the request that it sent before
   * the signal was aborted.
   */
  async finished(): Promise<void> {
    await this.#running;
  }

  /** Scales the rate, and returns a function that restores the planned one. */
  tune(ratePpm: number): () => void {
    this.#pace = ratePpm;
    return () => {
      this.#pace = 1_000_000;
    };
  }

  async #client(at: number): Promise<void> {
    const { signal, endpoints, machine } = this.#options;
    while (!signal.aborted) {
      const session = await (machine?.open(at, endpoints('native')) ?? this.#openStore(at));
      if (session === null) continue;
      try {
        await this.#runOperations(session);
      } finally {
        await session.close();
      }
    }
  }

  async #openStore(at: number): Promise<Session | null> {
    const { endpoints, plan, apis, stores, recorder } = this.#options;
    const api = apis[at % apis.length]!;
    const store = await stores[api](() => endpoints(api), plan.workload.timeout / 1000);
    if (store === null) return null;
    const draw = this.#randomness.draw('client', at);
    const operations = new OperationRunner({ store, api, recorder, draw, plan: plan.workload });
    return { performNext: () => operations.performNext(), close: () => store.close() };
  }

  /** Sends requests until the end, or until the members that this client knows seem to be gone. */
  async #runOperations(session: Session): Promise<void> {
    const { signal, plan } = this.#options;
    const gap = (1000 * plan.workload.clients) / Math.max(1, plan.workload.rate);

    let timeouts = 0;
    let next = performance.now() + Math.random() * gap;
    while (!signal.aborted && timeouts < MAX_TIMEOUTS) {
      await pause(Math.min(next - performance.now(), 100), signal);
      if (this.#pace === 0 || performance.now() < next) continue;
      // A delayed client does not catch up, since a burst after each outage would be a different
      // test.
      next = Math.max(next, performance.now() - gap) + gap * (1_000_000 / this.#pace);
      if (!signal.aborted) timeouts = (await session.performNext()) ? 0 : timeouts + 1;
    }
  }
}

async function pause(milliseconds: number, signal: AbortSignal): Promise<void> {
  if (milliseconds <= 0) return;
  await sleep(milliseconds, undefined, { signal }).catch(() => {});
}
