/**
 * Each timeout of `vm` creates an event loop, and Node aborts the process if that finds no file
 * descriptors (nodejs/node#8555).
 */
import { closeSync, openSync } from 'node:fs';
import { devNull } from 'node:os';

/** For polling, io_uring, a pipe for signals, and wake-ups. */
const OF_EVENT_LOOP = 5;

/** Throws EMFILE or ENFILE. Another thread can still take the descriptors after this check. */
export function assertFreeDescriptors(): void {
  if (process.platform === 'win32') return;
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
