/**
 * A command with all processes that it starts.
 *
 * Node can give a child its own process group only together with its own session, which has no
 * terminal. So at a terminal the job stays in our group, where /dev/tty, Ctrl-C and Ctrl-Z work.
 * Programs also leave their group (`timeout`, `setsid`). Therefore a process belongs to the job if
 * its group, its parent or a mark in its environment says so.
 */
import type { ChildProcess } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { closeSync, constants as files, openSync } from 'node:fs';
import { constants } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Gated, spawnGated } from './gate.ts';
import { environmentOf, listProcesses, type ProcessInfo } from './process-table.ts';
import { Watchdog } from './watchdog.ts';

/** Interval between scans of the process table while the first process runs, ms. */
const SCAN_INTERVAL = 1000;
/** After it has exited, the interval starts at MIN_POLL and doubles up to MAX_POLL, ms. */
const MIN_POLL = 5;
const MAX_POLL = 200;

export class Job {
  /** Whether the terminal's Ctrl-C reaches the job directly. */
  readonly sharesTerminal = process.platform === 'win32' || hasTerminal();
  /** The first process's exit code, or 128 plus its signal. Rejects if it cannot be started. */
  readonly exitCode: Promise<number>;
  readonly #mark = randomUUID();
  readonly #watchdog = new Watchdog(this.#mark);
  readonly #first: ChildProcess;
  /** The job's processes at the last scan. */
  #processes = new Map<number, ProcessInfo>();
  /** Process groups that only the job uses. */
  #groups = new Set<number>();
  #isKilled = false;

  constructor(command: readonly string[], env: NodeJS.ProcessEnv) {
    // A job within a job belongs to both.
    const marks = `${env.SEEDRAFT_JOB ?? ''} ${this.#mark}`.trim();
    let gated: Gated;
    try {
      gated = spawnGated(command, {
        env: { ...env, SEEDRAFT_JOB: marks },
        detached: !this.sharesTerminal,
      });
    } catch (error) {
      this.#watchdog.dismiss();
      throw error;
    }

    this.#first = gated.child;
    const { pid } = this.#first;
    if (pid !== undefined && !this.sharesTerminal) this.#groups.add(pid);
    const scanning = setInterval(() => this.#scan(), SCAN_INTERVAL);
    this.exitCode = new Promise<number>((resolve, reject) => {
      this.#first.on('error', (error) => {
        // With a pid, the error means that a signal could not be sent; the process still runs.
        if (pid !== undefined) return;
        this.#watchdog.dismiss();
        reject(error);
      });
      this.#first.once('exit', (code, signal) => resolve(code ?? 128 + constants.signals[signal!]));
    }).finally(() => clearInterval(scanning));

    if (pid === undefined) return;
    this.#scan();
    this.#watchdog.whenInformed(gated.open);
  }

  /** The processes at the last scan. */
  get pids(): number[] {
    return [...this.#processes.keys()];
  }

  /** Resolves when all processes are gone. */
  async ended(): Promise<void> {
    await this.exitCode;
    // One scan can miss a process that forks and exits while the table is read.
    for (let empty = 0, delay = MIN_POLL; empty < 2; delay = Math.min(2 * delay, MAX_POLL)) {
      if (this.#isKilled) this.kill();
      else this.#scan();
      empty = this.#processes.size === 0 ? empty + 1 : 0;
      if (empty === 0) await sleep(delay);
    }
    this.#watchdog.dismiss();
  }

  terminate(): void {
    this.#signal('SIGTERM');
    // A stopped process handles signals only when it continues.
    if (process.platform !== 'win32') this.#signal('SIGCONT');
  }

  kill(): void {
    this.#isKilled = true;
    this.#signal('SIGKILL');
  }

  #signal(signal: NodeJS.Signals): void {
    this.#scan();
    for (const target of this.#targets()) {
      try {
        process.kill(target, signal);
      } catch {
        // It has ended, or is another user's and can only be waited for.
      }
    }
  }

  /** Lists what to signal. Groups are preferred: they include children forked since the scan. */
  #targets(): number[] {
    const others = [...this.#processes.values()].filter(({ group }) => !this.#groups.has(group));
    return [...[...this.#groups].map((group) => -group), ...others.map(({ pid }) => pid)];
  }

  #scan(): void {
    const table = listProcesses() ?? this.#firstOnly();
    const self = table.find(({ pid }) => pid === process.pid);
    const found = new Map<number, ProcessInfo>();
    const candidates = table.filter((one) => one !== self && one.started >= (self?.started ?? 0));
    for (const one of candidates) if (this.#owns(one)) found.set(one.pid, one);

    for (const { pid } of found.values()) {
      for (const one of candidates) {
        if (one.parent === pid || one.group === pid) found.set(one.pid, one);
      }
    }

    // An empty group is forgotten, because the system may give its number to another.
    const groups = [...found.values()].map(({ group }) => group);
    this.#groups = new Set(groups.filter((group) => this.#groups.has(group) || found.has(group)));
    this.#processes = found;
    this.#watchdog.watch(this.#targets());
  }

  #owns({ pid, group, started }: ProcessInfo): boolean {
    return (
      (pid === this.#first.pid && this.#isFirstRunning) ||
      this.#groups.has(group) ||
      this.#processes.get(pid)?.started === started ||
      environmentOf(pid).includes(this.#mark)
    );
  }

  /** Replaces the process table on systems that have none. */
  #firstOnly(): ProcessInfo[] {
    if (!this.#isFirstRunning) return [];
    const pid = this.#first.pid!;
    return [{ pid, parent: process.pid, group: this.sharesTerminal ? -1 : pid, started: 0 }];
  }

  get #isFirstRunning(): boolean {
    const { pid, exitCode, signalCode } = this.#first;
    return pid !== undefined && exitCode === null && signalCode === null;
  }
}

function hasTerminal(): boolean {
  try {
    closeSync(openSync('/dev/tty', files.O_RDONLY | files.O_NONBLOCK));
    return true;
  } catch {
    return false;
  }
}
