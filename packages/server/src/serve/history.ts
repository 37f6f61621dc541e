/**
 * Keeps a member's metrics of the last minutes, so that its status page also shows the time before
 * it was opened.
 */
import type { NodeMetrics, RunningNode } from '../../../node/src/index.ts';
import type { Sample } from '../../../viewer/src/index.ts';

const EVERY_MS = 5000;
/** Ten minutes. */
const MAX_SAMPLES = 120;

export class History {
  readonly #samples: Sample[] = [];
  #before: Reading | null = null;
  #timer: NodeJS.Timeout | null = null;

  /** Oldest first. */
  get samples(): readonly Sample[] {
    return this.#samples;
  }

  begin(node: Pick<RunningNode, 'metrics'>, every = EVERY_MS): void {
    const read = async (): Promise<void> => {
      const reading = { at: Date.now(), metrics: await node.metrics() };
      if (this.#before !== null) this.#samples.push(sampleOf(this.#before, reading));
      if (this.#samples.length > MAX_SAMPLES) this.#samples.shift();
      this.#before = reading;
    };
    // If the data directory cannot be read for a moment, a sample is missing.
    this.#timer = setInterval(() => void read().catch(() => {}), every);
    this.#timer.unref();
  }

  stop(): void {
    if (this.#timer !== null) clearInterval(this.#timer);
  }
}

interface Reading {
  /** ms since 1970. */
  readonly at: number;
  readonly metrics: NodeMetrics;
}

function sampleOf(before: Reading, now: Reading): Sample {
  const seconds = Math.max(now.at - before.at, 1) / 1000;
  const increase = (of: (metrics: NodeMetrics) => number): number =>
    Math.max(0, of(now.metrics) - of(before.metrics));
  const writes = increase(({ store }) => store.persist.count);
  const writing = increase(({ store }) => store.persist.sumMilliseconds);
  return {
    at: now.at,
    entries: increase(({ raft }) => raft.commitIndex) / seconds,
    requests: increase(({ raft }) => raft.requestsTotal) / seconds,
    writeTime: writes === 0 ? 0 : writing / writes,
    memory: now.metrics.process.residentBytes,
  };
}
