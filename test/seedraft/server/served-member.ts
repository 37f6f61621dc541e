/** Runs `seedraft serve` as a user does: a process with its output and exit. */
import { type ChildProcess, spawn } from 'node:child_process';
import type { MemberStatus } from 'seedraft/wire';

import { BIN } from '../../tools/command.ts';

export class ServedMember {
  readonly #process: ChildProcess;
  readonly ended: Promise<number | null>;
  output = '';
  #onOutput: () => void = () => {};

  constructor(
    flags: readonly string[],
    cwd: string,
    environment: Record<string, string> = {},
    node = process.execPath,
  ) {
    this.#process = spawn(node, [BIN, 'serve', ...flags], {
      stdio: ['ignore', 'pipe', 'pipe'],
      cwd,
      env: { ...process.env, ...environment },
    });
    for (const stream of [this.#process.stdout, this.#process.stderr]) {
      stream!.setEncoding('utf8').on('data', (text: string) => {
        this.output += text;
        this.#onOutput();
      });
    }
    this.ended = new Promise((resolve) => {
      this.#process.on('close', (code) => resolve(code));
    });
  }

  /** Resolves once its output since the last call has this. */
  async said(pattern: RegExp): Promise<string> {
    const gone = this.ended.then(() => 'gone');
    for (;;) {
      const found = pattern.exec(this.output);
      if (found !== null) {
        this.output = this.output.slice(found.index + found[0].length);
        return found[0];
      }
      const news = new Promise<string>((resolve) => {
        this.#onOutput = () => resolve('more');
      });
      const isOver = (await Promise.race([news, gone])) === 'gone';
      if (isOver && !pattern.test(this.output)) throw new Error(`never ${pattern}: ${this.output}`);
    }
  }

  signal(name: NodeJS.Signals): void {
    this.#process.kill(name);
  }

  end(name: NodeJS.Signals): Promise<number | null> {
    this.signal(name);
    return this.ended;
  }
}

/**
 * Returns the status of the member whose metrics are at `http`, or null if it is not serving yet.
 */
export async function statusAt(http: string): Promise<MemberStatus | null> {
  const response = await fetch(`http://${http}/status`).catch(() => null);
  return response?.ok ? ((await response.json()) as MemberStatus) : null;
}

export async function isReady(http: string): Promise<boolean> {
  return (await fetch(`http://${http}/readyz`).catch(() => null))?.ok === true;
}
