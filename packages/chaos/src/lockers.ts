/**
 * Clients that compete for one lock while faults are injected. They run in one process, so one
 * clock shows whether two hold it at once. Each also writes its fencing token under the lock, and
 * compares it with the previous one.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { type Client, type Lock, SeedraftError } from '../../client/src/index.ts';
import { tryConnect } from './clients/native.ts';

export interface LockCounts {
  /** How often the lock was acquired. */
  readonly taken: number;
  /** How often it was lost before its holder had finished. */
  readonly lost: number;
}

const CLIENTS = 3;
const NAME = 'chaos';
const TTL = 2000;
const TIMEOUT = 5000;
/** The share of holders that vanish without releasing the lock, so that it has to expire. */
const VANISH_PROBABILITY = 0.1;

export class Lockers {
  /** A message for each case of two holders at once, or of tokens out of order. */
  readonly findings: string[] = [];
  readonly counts = { taken: 0, lost: 0 };
  readonly #endpoints: () => readonly string[];
  readonly #signal: AbortSignal;
  #latest: Lock | null = null;

  constructor(endpoints: () => readonly string[], signal: AbortSignal) {
    this.#endpoints = endpoints;
    this.#signal = signal;
  }

  /** Resolves soon after the signal was aborted. */
  async run(): Promise<void> {
    await Promise.all(Array.from({ length: CLIENTS }, () => this.#client()));
  }

  /**
   * Runs one client. It reconnects for each round, since all members that it knew may have left.
   */
  async #client(): Promise<void> {
    while (!this.#signal.aborted) {
      const endpoints = this.#endpoints();
      const client = endpoints.length === 0 ? null : await tryConnect(endpoints, TIMEOUT);
      try {
        if (client !== null) await this.#round(client);
      } catch (error) {
        if (!(error instanceof SeedraftError || this.#signal.aborted)) throw error;
      } finally {
        await client?.close({ within: 100 });
      }
      await this.#pause(100);
    }
  }

  async #round(client: Client): Promise<void> {
    const signal = this.#signal;
    const lock = await client.lock(NAME, { ttl: TTL, signal });
    this.#checkTaken(lock);

    const until = performance.now() + (Math.random() < 0.2 ? 2 * TTL : 200) * Math.random();
    try {
      do {
        await this.#fence(lock);
        await this.#pause(50);
      } while (performance.now() < until && lock.isHeld && !signal.aborted);
    } finally {
      if (!lock.isHeld) this.counts.lost += 1;
    }
    if (Math.random() >= VANISH_PROBABILITY) await lock.release({ signal });
  }

  #checkTaken(lock: Lock): void {
    const before = this.#latest;
    this.#latest = lock;
    this.counts.taken += 1;
    if (before?.isHeld === true) {
      this.findings.push(
        `the lock has two holders at once, with the fencing tokens ${before.token} and ${lock.token}`,
      );
    }
    if (before !== null && lock.token <= before.token) {
      this.findings.push(
        `the lock was taken with token ${lock.token} after token ${before.token}, but fencing tokens must increase`,
      );
    }
  }

  async #fence(lock: Lock): Promise<void> {
    const step = ['put', 'token', lock.token, { previous: true }] as const;
    const [result] = await lock.write([step], { namespace: NAME, signal: this.#signal });
    const previous = result?.status === 'stored' ? Number(result.previous?.value ?? 0) : 0;
    if (previous > lock.token) {
      this.findings.push(
        `the store accepted a write from the lock holder with token ${lock.token} after a write from the newer holder with token ${previous}`,
      );
    }
  }

  async #pause(milliseconds: number): Promise<void> {
    await sleep(milliseconds, undefined, { signal: this.#signal }).catch(() => {});
  }
}
