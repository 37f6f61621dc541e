/**
 * The worker threads of one CLI command. Besides simulations they run "errands": jobs such as
 * loading the config or formatting the report (../errands/errands.ts).
 */
import type { Attachments } from '../../../support/src/index.ts';
import { UsageError } from '../../../support/src/index.ts';
import type { Errand, ErrandName, InputOf, OutputOf } from '../errands/errands.ts';
import type { RemotePrograms } from '../programs/remote.ts';
import { programsThread, simulatorThread, type TaskThread } from './task-thread.ts';

/** Loads the simulator into this thread. */
export const loadErrands = (): Promise<typeof import('../errands/errands.ts')> =>
  import('../errands/errands.ts');

export class Threads {
  /** Tests that run many commands in one process replace this, to reuse a compiled simulator. */
  static startSimulator = simulatorThread;

  readonly #measures: boolean;
  readonly #threads: TaskThread[] = [];
  readonly #replaced: TaskThread[] = [];
  #programs: RemotePrograms | undefined;
  /** Called once, if a worker cannot repeat a failure that it has found. */
  onColdRepeat: (() => void) | undefined;

  /** If `measures` is true, each result includes the code coverage of its run. */
  constructor(measures: boolean) {
    this.#measures = measures;
  }

  /** Replaces the simulator threads by threads that run these programs. */
  usePrograms(programs: Attachments): void {
    this.#programs = programs as RemotePrograms;
    this.#replaced.push(...this.#threads.splice(0));
  }

  /**
   * Returns the thread at `index`, and starts it on first use. Threads must be started in order.
   */
  at(index: number): TaskThread {
    this.#threads[index] ??= this.#start(index);
    return this.#threads[index];
  }

  /**
   * Starts a new thread if all threads are closed, as they may be when the campaign ends. Later
   * jobs, such as formatting the report, run in the new thread.
   */
  keepOne(): void {
    if (this.#threads.every(({ isClosed }) => isClosed)) this.at(this.#threads.length);
  }

  #start(index: number): TaskThread {
    if (this.#programs === undefined || this.#measures)
      return Threads.startSimulator(this.#measures);
    // The first worker reuses the thread that set up the config's database servers, because that
    // thread has already loaded its code.
    return programsThread(index === 0 ? this.#programs : this.#programs.withOwnThread());
  }

  /**
   * Runs an errand in an idle worker, or in the current thread if no worker can run it. During the
   * campaign, the caller must choose the worker.
   */
  async ask<Name extends ErrandName>(
    name: Name,
    input: InputOf<Name>,
    thread: TaskThread | undefined = this.#threads.find(({ isClosed }) => !isClosed),
  ): Promise<OutputOf<Name>> {
    const errand: Errand = { name, input };
    // If the worker fails, retry in this thread, which reports the error if it recurs.
    const reply = await thread?.ask?.(errand).catch(() => null);
    if (reply && 'usage' in reply) throw new UsageError(reply.usage);
    if (reply) return reply.output as OutputOf<Name>;
    if (name === 'save' && thread?.ask !== undefined && !this.#measures) {
      this.onColdRepeat?.();
      this.onColdRepeat = undefined;
    }
    const { runErrand } = await loadErrands();
    return (await runErrand(errand, thread?.programs ?? this.#programs)) as OutputOf<Name>;
  }

  async close(): Promise<void> {
    const open = [...this.#threads, ...this.#replaced].filter(({ isClosed }) => !isClosed);
    await Promise.all(open.map((thread) => thread.close()));
  }
}
