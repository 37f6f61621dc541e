/**
 * A hunting ground: a process that runs the house with bugs planted in it, asked one task at a
 * time. No thread, since some bugs end V8 itself.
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
  Place,
  Probed,
  ProbeTask,
  ShrinkTask,
  Shrunk,
  Task,
} from './hunt.ts';
import type { Planted } from './mutant.ts';
import { ROOT } from './root.ts';

/** A shipped scenario under these seeds. */
export function place(scenario: string, seeds: readonly string[]): Place {
  const file = path.join(ROOT, 'scenarios', `${scenario}.yaml`);
  return { scenario, text: readFileSync(file, 'utf8'), seeds };
}

/** `count` seeds from `first` on. */
export function seedRange(first: number, count: number): string[] {
  return Array.from({ length: count }, (_, n) => String(first + n));
}

export class Ground {
  readonly #process: ChildProcess;
  /** Resolves with what the process wrote to stderr. */
  readonly #ended: Promise<string>;

  private constructor(file: string) {
    this.#process = fork(file, {
      execArgv: ['--max-old-space-size=1024'],
      stdio: ['ignore', 'inherit', 'pipe', 'ipc'],
    });
    this.#ended = text(this.#process.stderr!);
  }

  static async plant(mutants: readonly Planted[], folder: string): Promise<Ground> {
    const name = mutants.map(({ id }) => id).join('+') || 'clean';
    const file = path.join(folder, `${name}.mjs`);
    await buildWith(mutants, 'test/mutants/hunt.ts', file);
    return new Ground(file);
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

  async leave(): Promise<void> {
    this.#process.kill('SIGKILL');
    await this.#ended;
  }

  async #ask<T>(task: Task): Promise<T> {
    const answered = once(this.#process, 'message') as Promise<[{ readonly answer: T }]>;
    this.#process.send(task);
    const first = await Promise.race([answered, this.#ended]);
    if (typeof first === 'string') throw new Error(`the hunt has ended: ${first}`);
    return first[0].answer;
  }
}
