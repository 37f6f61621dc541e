/**
 * A child process that runs the simulator with planted bugs, one task at a time. It is not a
 * thread, because some bugs crash V8.
 */
import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import { buildWith } from './build.ts';
import type {
  HuntResult,
  HuntTask,
  Probed,
  ProbeTask,
  ShrinkTask,
  Shrunk,
  Target,
  Task,
} from './hunt.ts';
import type { Planted } from './mutant.ts';
import { ROOT } from './root.ts';

/** Reads a shipped scenario, to be run with these seeds. */
export function targetOf(scenario: string, seeds: readonly string[]): Target {
  const file = path.join(ROOT, 'scenarios', `${scenario}.yaml`);
  return { scenario, text: readFileSync(file, 'utf8'), seeds };
}

/** Returns `count` consecutive seeds, starting at `first`. */
export function seedRange(first: number, count: number): string[] {
  return Array.from({ length: count }, (_, n) => String(first + n));
}

export class HuntProcess {
  readonly #process: ChildProcess;
  /** Resolves with what the process wrote to stderr. */
  readonly #ended: Promise<string>;
  #previous: Promise<unknown> = Promise.resolve();

  private constructor(file: string) {
    this.#process = fork(file, {
      execArgv: ['--max-old-space-size=1024'],
      stdio: ['ignore', 'inherit', 'pipe', 'ipc'],
    });
    // The CPU time of a child is added to that of its parent only after its exit.
    const exited = new Promise((resolve) => this.#process.once('exit', resolve));
    this.#ended = Promise.all([text(this.#process.stderr!), exited]).then(([stderr]) => stderr);
  }

  static async plant(mutants: readonly Planted[], folder: string): Promise<HuntProcess> {
    const name = mutants.map(({ id }) => id).join('+') || 'clean';
    const file = path.join(folder, `${name}.mjs`);
    await buildWith(mutants, 'test/mutants/hunt.ts', file);
    return new HuntProcess(file);
  }

  hunt(task: Omit<HuntTask, 'type'>): Promise<HuntResult> {
    return this.#ask({ type: 'hunt', ...task });
  }

  shrink(task: Omit<ShrinkTask, 'type'>): Promise<Shrunk | null> {
    return this.#ask({ type: 'shrink', ...task });
  }

  probe(task: Omit<ProbeTask, 'type'>): Promise<Probed> {
    return this.#ask({ type: 'probe', ...task });
  }

  async stop(): Promise<void> {
    this.#process.kill('SIGKILL');
    await this.#ended;
  }

  /** An answer does not name its task, so a task is sent only once the one before it has ended. */
  #ask<T>(task: Task): Promise<T> {
    const answer = this.#previous.then(() => this.#send<T>(task));
    this.#previous = answer.catch(() => {});
    return answer;
  }

  async #send<T>(task: Task): Promise<T> {
    const answered = once(this.#process, 'message') as Promise<[{ readonly answer: T }]>;
    this.#process.send(task);
    const first = await Promise.race([answered, this.#ended]);
    if (typeof first === 'string') throw new Error(`the hunt process has exited: ${first}`);
    return first[0].answer;
  }
}
