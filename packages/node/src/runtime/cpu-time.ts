/** Measures the CPU time of this thread. The process's time would include LevelDB's compactions. */
import { openSync, readSync } from 'node:fs';

type Clock = () => number;

let clock: Clock | undefined;

/** Returns ms. Before Node 22.19, systems other than Linux report the whole process instead. */
export function cpuTime(): number {
  const { threadCpuUsage } = process as { threadCpuUsage?: () => NodeJS.CpuUsage };
  clock ??= threadCpuUsage
    ? clockOf(threadCpuUsage)
    : (openSchedstat() ?? clockOf(process.cpuUsage));
  return clock();
}

function clockOf(usage: () => NodeJS.CpuUsage): Clock {
  return () => {
    const { user, system } = usage();
    return (user + system) / 1000;
  };
}

/** The file begins with the nanoseconds on the CPU, or with 0 if the kernel does not count them. */
function openSchedstat(): Clock | null {
  try {
    const [file, buffer] = [openSync('/proc/thread-self/schedstat', 'r'), Buffer.alloc(24)];
    const read: Clock = () =>
      Number.parseInt(
        buffer.toString('latin1', 0, readSync(file, buffer, 0, buffer.length, 0)),
        10,
      ) / 1e6;
    return read() > 0 ? read : null;
  } catch {
    return null;
  }
}
