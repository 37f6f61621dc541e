/** The child process of a member, with its output and exit. None outlives this process. */
import { type ChildProcess, spawn } from 'node:child_process';
import { EventEmitter, once } from 'node:events';
import path from 'node:path';
import type { MemberStatus } from 'seedraft/wire';
import { BIN } from '../command.ts';
import { waitFor } from '../until.ts';

export interface Command {
  readonly file: string;
  readonly args: readonly string[];
  readonly cwd?: string;
  /** Variables beside those of this process. */
  readonly env?: NodeJS.ProcessEnv;
  readonly hasIpc?: boolean;
}

const running = new Set<ChildProcess>();
process.once('exit', () => {
  for (const child of running) child.kill('SIGKILL');
});

export class MemberProcess {
  /** What the process has written to stdout and stderr since the last match of `said`. */
  output = '';
  /** Resolves with the exit code of the latest start, however long it runs. Tests await `ended`. */
  closed: Promise<number | null> = Promise.resolve(null);
  child: ChildProcess | null = null;
  readonly #command: Command;
  readonly #events = new EventEmitter();

  constructor(command: Command) {
    this.#command = command;
  }

  get isRunning(): boolean {
    return this.child !== null && running.has(this.child);
  }

  /** Waits for the exit code of the latest start. */
  get ended(): Promise<number | null> {
    return waitFor(`the end of ${this.#command.args.join(' ')}`, this.closed, () => this.output);
  }

  /** May be called again once the process has ended. */
  start(): this {
    const { file, args, cwd, env, hasIpc = false } = this.#command;
    const child = spawn(file, args, {
      stdio: ['ignore', 'pipe', 'pipe', hasIpc ? 'ipc' : 'ignore'],
      // Queries and their answers contain bytes, which JSON would not carry.
      serialization: 'advanced',
      cwd,
      env: { ...process.env, ...env },
    });
    for (const stream of [child.stdout!, child.stderr!]) {
      stream.setEncoding('utf8').on('data', (text: string) => {
        this.output += text;
        this.#events.emit('output');
      });
    }
    running.add(child);
    child.once('exit', () => running.delete(child));
    this.closed = new Promise((resolve) => child.once('close', resolve));
    this.child = child;
    return this;
  }

  /** Waits until the output matches, and consumes it up to the end of the match. */
  said(pattern: RegExp): Promise<string> {
    return waitFor(`${pattern} in the output:`, this.#match(pattern), () => this.output);
  }

  async #match(pattern: RegExp): Promise<string> {
    const gone = this.closed.then(() => 'gone');
    for (;;) {
      const found = pattern.exec(this.output);
      if (found !== null) {
        this.output = this.output.slice(found.index + found[0].length);
        return found[0];
      }
      const isOver = (await Promise.race([once(this.#events, 'output'), gone])) === 'gone';
      if (isOver && !pattern.test(this.output)) throw new Error(`never ${pattern}: ${this.output}`);
    }
  }

  signal(name: NodeJS.Signals): void {
    this.child?.kill(name);
  }

  end(name: NodeJS.Signals): Promise<number | null> {
    this.signal(name);
    return this.ended;
  }
}

/** Starts `seedraft serve`. With `--bootstrap`, the data directory is made absolute, as it must be. */
export function serve(
  flags: readonly string[],
  cwd: string,
  env: NodeJS.ProcessEnv = {},
  node = process.execPath,
): MemberProcess {
  const args = [BIN, 'serve', ...flags];
  if (flags.includes('--bootstrap')) {
    const at = args.lastIndexOf('--data') + 1;
    if (at === 0) args.push('--data', path.resolve(cwd, 'seedraft-data'));
    else args[at] = path.resolve(cwd, args[at]!);
  }
  return new MemberProcess({ file: node, args, cwd, env }).start();
}

/** Starts `seedraft compat`, the launcher that takes another system's flags. */
export function launch(
  words: readonly string[],
  cwd: string,
  env: NodeJS.ProcessEnv = {},
): MemberProcess {
  const args = [BIN, 'compat', ...words];
  return new MemberProcess({ file: process.execPath, args, cwd, env }).start();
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
