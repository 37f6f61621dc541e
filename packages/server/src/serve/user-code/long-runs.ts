/**
 * Identifies the user code in which a member hangs or crashes. The main thread cannot report either
 * case: even the inspector cannot interrupt a native call, and V8 aborts the process when its heap
 * is full. So the main thread only publishes in shared memory what it is running, and
 * long-runs-thread.ts samples that. A short run thus costs no system call.
 */
import path from 'node:path';
import { Worker } from 'node:worker_threads';
import { isInspectorOpen } from '../../../../node/src/index.ts';
import type { Logger } from '../log.ts';
import type { ServeSettings } from '../settings.ts';
import { Ends, runningText, writeRunning } from './ends.ts';
import { describeOrigin, type Origin, type OriginObserver } from './origins.ts';

/** What `serve` and `dev` do about a member that is blocked. The times are in ms. */
export interface Alarms {
  readonly logAfter: number;
  readonly killAfter: number;
  readonly settings: Pick<ServeSettings, 'name' | 'log-level' | 'log-format'>;
}

export interface Sampled {
  /** The id of the user code that is running, or 0 if none is. */
  readonly running: Int32Array;
  /** The length of that code's `item`, or -1 if it has none, and its characters. */
  readonly itemLength: Int32Array;
  readonly item: Uint16Array;
  /** This counter changes whenever the member's own code runs. */
  readonly progress: Int32Array;
  /** This is 1 if the inspector was open when the member last looked. */
  readonly isInspected: Int32Array;
  readonly directory: string;
  readonly alarms: Alarms | null;
}

/** Tells the thread what an id stands for. */
export type Named = readonly [id: number, handler: string, code: Pick<Origin, 'kind' | 'name'>];

/** No encoded key of a row is longer. */
const MAX_ITEM_LENGTH = 1 << 15;
const INSPECTOR_CHECK_MS = 1000;

const sharedInteger = (): Int32Array => new Int32Array(new SharedArrayBuffer(4));

const MIN_STUCK_AFTER_MS = 1000;

export function alarmsOf(settings: ServeSettings): Alarms {
  // Any handler that the time limit can interrupt ends well within an election timeout.
  const logAfter = Math.max(MIN_STUCK_AFTER_MS, settings['election-timeout']);
  const { name, 'log-level': level, 'log-format': format } = settings;
  return {
    logAfter,
    killAfter: Math.max(logAfter, settings['frozen-timeout']),
    settings: { name, 'log-level': level, 'log-format': format },
  };
}

/** `handler` is what `begin` has returned. */
export function warnOfEnd(handler: string | undefined, logger: Logger): void {
  if (!handler) return;
  logger.warn(
    { code: 'ENDED_IN_HANDLER', handler },
    `${handler} was running when this member's last process ended. If that process ran out of memory or hung, correct this code or limit its input: see 'A handler that ends or blocks its member' in docs/operating/disaster-recovery.md`,
  );
}

export class LongRuns implements OriginObserver {
  /** Resolves once the sampling thread has started or failed. A member also works without it. */
  readonly ready: Promise<unknown>;
  readonly ends: Ends;
  readonly #shared: Sampled;
  readonly #numbers: Partial<Record<Origin['kind'], Map<string, number>>> = {};
  #thread: Worker | undefined;
  readonly #inspectorCheck: NodeJS.Timeout;
  #lastNumber = 0;
  #origin: Origin | undefined;

  /** One listener serves all members of a process, since Node warns of more than ten. */
  static readonly #begun = new Set<LongRuns>();
  static readonly #onExit = (): void => {
    for (const one of LongRuns.#begun) {
      const origin = one.#origin;
      if (origin) writeRunning(one.#shared.directory, runningText(describeOrigin(origin), origin));
    }
  };

  constructor(directory: string, alarms: Alarms | null) {
    this.ends = new Ends(directory);
    this.#shared = {
      running: sharedInteger(),
      itemLength: sharedInteger(),
      item: new Uint16Array(new SharedArrayBuffer(2 * MAX_ITEM_LENGTH)),
      progress: sharedInteger(),
      isInspected: sharedInteger(),
      directory: path.resolve(directory),
      alarms,
    };
    this.ready = new Promise((resolve) => {
      const options = { workerData: this.#shared, execArgv: [] };
      this.#thread = new Worker(new URL('./long-runs-thread.js', import.meta.url), options);
      this.#thread.once('message', resolve).on('error', resolve);
    }).catch(() => {});
    this.#inspectorCheck = setInterval(
      () => Atomics.store(this.#shared.isInspected, 0, Number(isInspectorOpen())),
      INSPECTOR_CHECK_MS,
    );
  }

  /** Call this once the member owns its directory. Returns the code that ended its last process. */
  begin(): string {
    if (LongRuns.#begun.has(this)) return '';
    if (LongRuns.#begun.size === 0) process.on('exit', LongRuns.#onExit);
    LongRuns.#begun.add(this);
    return this.ends.load();
  }

  onSwitch(origin: Origin | undefined): void {
    const { running, itemLength, item } = this.#shared;
    this.#origin = origin;
    const text = origin?.item;
    itemLength[0] = text?.length ?? -1;
    for (let at = 0; at < itemLength[0]; at += 1) item[at] = text!.charCodeAt(at);
    Atomics.store(running, 0, origin === undefined ? 0 : this.#numberFor(origin));
  }

  onProgress(): void {
    this.#shared.progress[0]! += 1;
  }

  async stop(): Promise<void> {
    const hasBegun = LongRuns.#begun.delete(this);
    if (LongRuns.#begun.size === 0) process.off('exit', LongRuns.#onExit);
    clearInterval(this.#inspectorCheck);
    this.ends.stop();
    await this.#thread?.terminate();
    if (hasBegun) writeRunning(this.#shared.directory, '');
  }

  #numberFor(origin: Origin): number {
    const { kind, name } = origin;
    this.#numbers[kind] ??= new Map();
    const byName = this.#numbers[kind]!;
    let number = byName.get(name);
    if (number === undefined) {
      number = ++this.#lastNumber;
      this.#thread?.postMessage([number, describeOrigin(origin), { kind, name }] satisfies Named);
      byName.set(name, number);
    }
    return number;
  }
}
