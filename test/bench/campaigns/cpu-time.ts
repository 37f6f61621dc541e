/** The CPU time of trees of processes. Needs Linux. */
import { readdirSync, readFileSync, readlinkSync } from 'node:fs';

/** Linux counts CPU time in these, whatever the kernel's own tick is. */
const TICKS_PER_SECOND = 100;

/** Where user and system time begin in /proc/PID/stat, counted from the end of the process's name. */
const OWN_FIELD = 12;
const ENDED_CHILDREN_FIELD = 14;

/** The time of this process's children that have ended, with their own children. */
export const secondsOfEndedChildren = (): number => secondsIn('self', ENDED_CHILDREN_FIELD);

/** The sum of the times from this field on. */
function secondsIn(pid: string, field: number): number {
  const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
  const ticks = stat
    .slice(stat.lastIndexOf(')'))
    .split(' ')
    .slice(field, ENDED_CHILDREN_FIELD + 2);
  return ticks.reduce((sum, one) => sum + Number(one), 0) / TICKS_PER_SECOND;
}

/** Includes the children that it has waited for, and those that still run, such as esbuild. */
export function secondsOfTree(pid: string): number {
  try {
    const children = readdirSync(`/proc/${pid}/task`).flatMap((thread) => childrenOf(pid, thread));
    const own = secondsIn(pid, OWN_FIELD);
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

const SAMPLE_MS = 100;

/**
 * The drivers of real servers leave the tree of their command, and are found by their executable in
 * `cache`. Returns a function that stops watching, and gives their seconds as last seen.
 */
export function watchServers(cache: string): () => number {
  const seconds = new Map<string, number>();
  const timer = setInterval(() => {
    for (const pid of readdirSync('/proc').filter((name) => /^\d+$/.test(name))) {
      try {
        if (!readlinkSync(`/proc/${pid}/exe`).startsWith(cache)) continue;
        seconds.set(pid, Math.max(seconds.get(pid) ?? 0, secondsOfTree(pid)));
      } catch {
        // It has ended, or belongs to another user.
      }
    }
  }, SAMPLE_MS).unref();
  return () => {
    clearInterval(timer);
    return [...seconds.values()].reduce((sum, one) => sum + one, 0);
  };
}
