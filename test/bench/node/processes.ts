/**
 * Starts, kills and restarts member processes of both systems, and reads their memory and CPU use.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { closeSync, mkdirSync, openSync, readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';

/** Linux counts CPU time in these, whatever the kernel's own tick is. */
const TICKS_PER_SECOND = 100;

/** The time allowed for a graceful stop. */
const TIMEOUT_MS = 12_000;

const running = new Set<ChildProcess>();
process.once('exit', () => {
  for (const child of running) child.kill('SIGKILL');
});

export interface Command {
  readonly file: string;
  readonly args: readonly string[];
}

/** Keeps one core busy until this process ends. */
export function spin(): void {
  const loop = `while (process.ppid === ${process.pid}) for (let n = 0; n < 1e8; n += 1);`;
  const child = spawn(process.execPath, ['-e', loop], { stdio: 'ignore' });
  child.unref();
  running.add(child);
}

export class MemberProcess {
  readonly client: string;
  readonly #command: Command;
  /** The file with what it prints. */
  readonly log: string;
  #child: ChildProcess | null = null;

  /** `client`: where it serves clients. */
  constructor(client: string, command: Command, folder: string) {
    this.client = client;
    this.#command = command;
    mkdirSync(folder, { recursive: true });
    this.log = path.join(folder, 'log');
  }

  get pid(): number {
    return this.#child?.pid ?? 0;
  }

  get isRunning(): boolean {
    return this.#child !== null && this.#child.exitCode === null && this.#child.signalCode === null;
  }

  start(): void {
    const log = openSync(this.log, 'a');
    const { file, args } = this.#command;
    const child = spawn(file, args, { stdio: ['ignore', log, log] });
    closeSync(log);
    running.add(child);
    child.once('exit', () => running.delete(child));
    this.#child = child;
  }

  /** Resolves when the process is gone. */
  async end(signal: NodeJS.Signals): Promise<void> {
    const child = this.#child;
    if (child === null || !this.isRunning) return;
    const gone = new Promise((resolve) => child.once('exit', resolve));
    child.kill(signal);
    const timer = setTimeout(() => child.kill('SIGKILL'), TIMEOUT_MS);
    await gone;
    clearTimeout(timer);
  }

  /** CPU seconds it has used. */
  cpuSeconds(): number {
    const { user, kernel } = this.#times();
    return user + kernel;
  }

  kernelSeconds(): number {
    return this.#times().kernel;
  }

  /** How often its threads have waited for something. */
  wakeUps(): number {
    const threads = `/proc/${this.pid}/task`;
    return readdirSync(threads).reduce((sum, thread) => {
      const status = readFileSync(`${threads}/${thread}/status`, 'utf8');
      return sum + Number(/^voluntary_ctxt_switches:\s+(\d+)/m.exec(status)?.[1]);
    }, 0);
  }

  #times(): { user: number; kernel: number } {
    const stat = readFileSync(`/proc/${this.pid}/stat`, 'utf8');
    // The name, in parentheses, may hold spaces; user and system time are fields 14 and 15.
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    const seconds = (field: number): number => Number(fields[field]) / TICKS_PER_SECOND;
    return { user: seconds(11), kernel: seconds(12) };
  }

  residentMegabytes(): number {
    return this.#megabytes(/VmRSS:\s+(\d+) kB/);
  }

  /** Without files that are mapped. */
  ownMegabytes(): number {
    return this.#megabytes(/RssAnon:\s+(\d+) kB/);
  }

  #megabytes(line: RegExp): number {
    const status = readFileSync(`/proc/${this.pid}/status`, 'utf8');
    return Number(line.exec(status)?.[1] ?? 0) / 1024;
  }
}
