/** Measures the CPU time of this thread. The process's time would include LevelDB's compactions. */
import { openSync, readSync } from 'node:fs';

type Clock = () => number;

let waitClock: Clock | null | undefined;

/** Returns ms. */
export function cpuTime(): number {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1000;
}

/** Returns the ms that this thread has waited for a CPU. Only Linux counts them; elsewhere null. */
export function cpuWaitTime(): number | null {
  if (waitClock === undefined) waitClock = openWaitClock();
  return waitClock?.() ?? null;
}

/**
 * The file holds the nanoseconds on a CPU and those waiting for one. Both are 0 if the kernel does
 * not count them. A simulated host has no such file.
 */
function openWaitClock(): Clock | null {
  try {
    const [file, buffer] = [openSync('/proc/thread-self/schedstat', 'r'), Buffer.alloc(48)];
    const read = (at: number): number => {
      const text = buffer.toString('latin1', 0, readSync(file, buffer, 0, buffer.length, 0));
      return Number(text.split(' ')[at]) / 1e6;
    };
    return read(0) > 0 ? () => read(1) : null;
  } catch {
    return null;
  }
}
