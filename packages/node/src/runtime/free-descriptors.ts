/**
 * Each timeout of `vm` creates an event loop, and Node aborts the process if that finds no file
 * descriptors (nodejs/node#8555).
 */
import { closeSync, fstatSync, openSync } from 'node:fs';
import { devNull } from 'node:os';

/** For polling, io_uring, a pipe for signals, and wake-ups. */
const OF_EVENT_LOOP = 5;
/**
 * A trial is trusted for this many calls, since the limit can be lowered from outside. No clock can
 * be used here, because the testbed traps all of them.
 */
const TRUSTED_CALLS = 100;

/** Other systems may give this folder a size that means something else. */
let folder: number | null | undefined = process.platform === 'linux' ? undefined : null;
let lastTrial = { open: 0, callsLeft: 0 };

/** Throws EMFILE or ENFILE. Another thread can still take the descriptors after this check. */
export function assertFreeDescriptors(): void {
  if (process.platform === 'win32') return;
  // A trial costs some percent of a command, so it is repeated only if more files are open.
  const open = countOpen();
  lastTrial.callsLeft -= 1;
  if (open > 0 && open <= lastTrial.open && lastTrial.callsLeft > 0) return;
  tryToOpen();
  lastTrial = { open, callsLeft: TRUSTED_CALLS };
}

/** Since Linux 6.2 the size of this folder is the number of open descriptors. Before, it is 0. */
function countOpen(): number {
  try {
    if (folder === undefined) folder = openSync('/proc/self/fd', 'r');
    return folder === null ? 0 : fstatSync(folder).size;
  } catch {
    folder = null;
    return 0;
  }
}

function tryToOpen(): void {
  const opened: number[] = [];
  try {
    while (opened.length < OF_EVENT_LOOP) opened.push(openSync(devNull, 'r'));
  } catch (thrown) {
    const { code } = thrown as NodeJS.ErrnoException;
    if (code === 'EMFILE' || code === 'ENFILE') throw thrown;
  } finally {
    for (const descriptor of opened) closeSync(descriptor);
  }
}
