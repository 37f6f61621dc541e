/**
 * Identifies the user code in which a member hangs or crashes. The main thread cannot report either
 * case: even the inspector cannot interrupt a native call, and V8 aborts the process when its heap
 * is full. So the main thread only publishes in shared memory what it is running, and
 * long-runs-thread.ts samples that.
 */
import { readFileSync, rmSync } from 'node:fs';
import path from 'node:path';
import { Worker } from 'node:worker_threads';
import type { Logger } from '../log.ts';
import type { ServeSettings } from '../settings.ts';
import { describeOrigin, type Origin, type OriginObserver } from './origins.ts';

export interface Sampled {
  /** The id of the user code that is running, or 0 if none is. */
  readonly running: Int32Array;
  /** This counter changes whenever the member's own code runs. */
  readonly progress: Int32Array;
  /** During a long run, this file holds the name of the running code. */
  readonly file: string;
  /** The ms after which the running code is logged as stuck. */
  readonly stuckAfter: number;
  readonly settings: Pick<ServeSettings, 'name' | 'log-level' | 'log-format'>;
}

const MIN_STUCK_AFTER_MS = 1000;

const sharedInteger = (): Int32Array => new Int32Array(new SharedArrayBuffer(4));

export class LongRuns implements OriginObserver {
  /** Resolves once the sampling thread has started or failed. A member also works without it. */
  readonly ready: Promise<unknown>;
  readonly #running = sharedInteger();
  readonly #progress = sharedInteger();
  readonly #numbers: Partial<Record<Origin['kind'], Map<string, number>>> = {};
  readonly #file: string;
  readonly #thread: Worker;
  #lastNumber = 0;

  constructor(settings: ServeSettings, logger: Logger) {
    this.#file = path.resolve(settings.data, 'running-handler');
    const earlier = this.#takeFile();
    if (earlier !== '') {
      logger.warn(
        { code: 'ENDED_IN_HANDLER', handler: earlier },
        `${earlier} was running when this member's last process ended. If that process ran out of memory or hung, correct this code or limit its input: see 'A handler that ends or blocks its member' in docs/operating/disaster-recovery.md`,
      );
    }
    const workerData: Sampled = {
      running: this.#running,
      progress: this.#progress,
      file: this.#file,
      // Any handler that the time limit can interrupt ends well within an election timeout.
      stuckAfter: Math.max(MIN_STUCK_AFTER_MS, settings['election-timeout']),
      settings: {
        name: settings.name,
        'log-level': settings['log-level'],
        'log-format': settings['log-format'],
      },
    };
    const thread = new Worker(new URL('./long-runs-thread.js', import.meta.url), {
      workerData,
      execArgv: [],
    });
    this.ready = new Promise((resolve) => thread.once('message', resolve).on('error', resolve));
    this.#thread = thread;
  }

  onSwitch(origin: Origin | undefined): void {
    Atomics.store(this.#running, 0, origin === undefined ? 0 : this.#numberFor(origin));
  }

  onProgress(): void {
    this.#progress[0]! += 1;
  }

  async stop(): Promise<void> {
    await this.#thread.terminate();
    this.#takeFile();
  }

  #numberFor(origin: Origin): number {
    this.#numbers[origin.kind] ??= new Map();
    const byName = this.#numbers[origin.kind]!;
    let number = byName.get(origin.name);
    if (number === undefined) {
      number = ++this.#lastNumber;
      this.#thread.postMessage([number, describeOrigin(origin)]);
      byName.set(origin.name, number);
    }
    return number;
  }

  #takeFile(): string {
    try {
      const handler = readFileSync(this.#file, 'utf8').trim();
      rmSync(this.#file);
      return handler;
    } catch {
      // There is no such file, or the directory is unusable, which the store reports.
      return '';
    }
  }
}
