/** Reads the memory and CPU use of the member processes of all systems. */
import { spawn } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { type Command, MemberProcess } from '../../tools/members/process.ts';

/** Linux counts CPU time in these, whatever the kernel's own tick is. */
const TICKS_PER_SECOND = 100;

/** The time allowed for a graceful stop. */
const TIMEOUT_MS = 12_000;

/** Keeps one core busy until this process ends. */
export function spin(): void {
  const loop = `while (process.ppid === ${process.pid}) for (let n = 0; n < 1e8; n += 1);`;
  spawn(process.execPath, ['-e', loop], { stdio: 'ignore' }).unref();
}

export class MeasuredProcess extends MemberProcess {
  /** The address at which the member serves clients. */
  readonly client: string;
  readonly folder: string;

  constructor(client: string, command: Command, folder: string) {
    super(command);
    this.client = client;
    this.folder = folder;
    mkdirSync(folder, { recursive: true });
  }

  get pid(): number {
    return this.child?.pid ?? 0;
  }

  override end(signal: NodeJS.Signals): Promise<number | null> {
    const timer = setTimeout(() => this.signal('SIGKILL'), TIMEOUT_MS);
    return super.end(signal).finally(() => clearTimeout(timer));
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
