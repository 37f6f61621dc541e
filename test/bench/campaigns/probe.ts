/**
 * Loaded into the measured command, in every build alike. It writes a line to descriptor 3 when the
 * process exits, and, in a build with a planted bug, whenever a run ends. Needs Linux.
 */
import { readdirSync, readFileSync, writeSync } from 'node:fs';
import { isMainThread } from 'node:worker_threads';

export interface Reading {
  /** User and system time of the process and all its descendants, from its start. */
  readonly seconds: number;
  /** The peak of the process's resident memory. */
  readonly megabytes: number;
  /** The run that has just ended. Absent at the exit. */
  readonly run?: { readonly verdict: string; readonly rule: string | null };
}

/** Linux counts CPU time in these, whatever the kernel's own tick is. */
const TICKS_PER_SECOND = 100;

/** Includes the children that it has waited for, and those that still run, such as esbuild. */
function secondsOfTree(pid: string): number {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
    const ticks = stat.slice(stat.lastIndexOf(')')).split(' ').slice(12, 16);
    const children = readdirSync(`/proc/${pid}/task`).flatMap((thread) => childrenOf(pid, thread));
    const own = ticks.reduce((sum, one) => sum + Number(one), 0) / TICKS_PER_SECOND;
    return children.reduce((sum, child) => sum + secondsOfTree(child), own);
  } catch (error) {
    // A child may end at any time.
    if (pid === 'self') throw error;
    return 0;
  }
}

function childrenOf(pid: string, thread: string): string[] {
  try {
    return readFileSync(`/proc/${pid}/task/${thread}/children`, 'utf8').match(/\d+/g) ?? [];
  } catch (error) {
    // So may a thread. If the first one has no such file, this kernel does not list children.
    if (thread === String(process.pid)) throw error;
    return [];
  }
}

export function report(run?: Reading['run']): void {
  const reading: Reading = {
    seconds: secondsOfTree('self'),
    megabytes: process.resourceUsage().maxRSS / 1024,
    ...(run && { run: { verdict: run.verdict, rule: run.rule } }),
  };
  writeSync(3, `${JSON.stringify(reading)}\n`);
}

if (isMainThread) process.once('exit', () => report());
