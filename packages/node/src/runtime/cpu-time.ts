/** Measures the CPU time of this thread. The process's time would include LevelDB's compactions. */
import { openSync, readSync } from 'node:fs';

type Clock = () => number;

let clock: Clock | undefined;
let waitClock: Clock | null | undefined;

/** Returns ms. Before Node 22.19, systems other than Linux report the whole process instead. */
export function cpuTime(): number {
  const { threadCpuUsage } = process as { threadCpuUsage?: () => NodeJS.CpuUsage };
  clock ??= threadCpuUsage
    ? clockOf(threadCpuUsage)
    : (openSchedstat(0) ?? clockOf(process.cpuUsage));
  return clock();
}

/** Returns the ms that this thread has waited for a CPU. Only Linux counts them; elsewhere null. */
export function cpuWaitTime(): number | null {
  if (waitClock === undefined) waitClock = openSchedstat(1);
  return waitClock?.() ?? null;
}

function clockOf(usage: () => NodeJS.CpuUsage): Clock {
  return () => {
    const { user, system } = usage();
    return (user + system) / 1000;
  };
}

/**
 * The file holds the nanoseconds on a CPU and those waiting for one. Both are 0 if the kernel does
 * not count them. A simulated host has no such file.
 */
function openSchedstat(field: 0 | 1): Clock | null {
  try {
    const [file, buffer] = [openSync('/proc/thread-self/schedstat', 'r'), Buffer.alloc(48)];
    const read = (at: number): number => {
      const text = buffer.toString('latin1', 0, readSync(file, buffer, 0, buffer.length, 0));
      return Number(text.split(' ')[at]) / 1e6;
    };
    return read(0) > 0 ? () => read(field) : null;
  } catch {
    return null;
  }
}
