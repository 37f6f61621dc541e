/** The running processes of this machine: from /proc on Linux, and from `ps` elsewhere. */
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';

export interface ProcessInfo {
  readonly pid: number;
  readonly parent: number;
  readonly group: number;
  /** Start time, in the system's unit. It tells apart two processes that had the same pid. */
  readonly started: number;
}

/**
 * Lists the processes without zombies, which in a container may never be reaped. Returns null if
 * the table cannot be read.
 */
export function listProcesses(): ProcessInfo[] | null {
  try {
    return process.platform === 'linux' ? fromProc() : fromPs();
  } catch {
    return null;
  }
}

/** The environment with which the process started; empty if it cannot be read. */
export function environmentOf(pid: number): string {
  if (process.platform === 'linux') return procFile(pid, 'environ');
  try {
    return ps('-wwE', '-o', 'command=', '-p', `${pid}`);
  } catch {
    return '';
  }
}

function fromProc(): ProcessInfo[] {
  const table: ProcessInfo[] = [];
  for (const pid of readdirSync('/proc').map(Number).filter(Number.isInteger)) {
    // The fields of proc_pid_stat(5) from the third on; the second may contain spaces.
    const stat = procFile(pid, 'stat');
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    const [state, parent, group] = fields;
    const threads = Number(fields[17]);
    if (stat === '' || ((state === 'Z' || state === 'X') && threads <= 1)) continue;
    table.push({ pid, parent: Number(parent), group: Number(group), started: Number(fields[19]) });
  }
  return table;
}

function procFile(pid: number, name: string): string {
  try {
    return readFileSync(`/proc/${pid}/${name}`, 'latin1');
  } catch {
    return '';
  }
}

function fromPs(): ProcessInfo[] {
  const columns = ['pid=', 'ppid=', 'pgid=', 'stat=', 'lstart='].flatMap((one) => ['-o', one]);
  const table: ProcessInfo[] = [];
  for (const line of ps('-A', ...columns).split('\n')) {
    const [pid, parent, group, state = 'Z', ...date] = line.trim().split(/\s+/);
    if (state.startsWith('Z')) continue;
    const started = Date.parse(date.join(' '));
    table.push({ pid: Number(pid), parent: Number(parent), group: Number(group), started });
  }
  return table;
}

function ps(...args: readonly string[]): string {
  const env = { ...process.env, LC_ALL: 'C' };
  return execFileSync('ps', args, { env, encoding: 'utf8', stdio: 'pipe', maxBuffer: 1 << 26 });
}
