/**
 * Loaded into the measured command, in every build alike. It writes a line to descriptor 3 when the
 * process exits, and, in a build with a planted bug, whenever a run ends. Needs Linux.
 */
import { writeSync } from 'node:fs';
import { isMainThread } from 'node:worker_threads';
import { secondsOfTree } from './cpu-time.ts';

export interface Reading {
  /** User and system time of the process and all its descendants, from its start. */
  readonly seconds: number;
  /** The peak of the process's resident memory. */
  readonly megabytes: number;
  /** The run that has just ended. Absent at the exit. */
  readonly run?: { readonly verdict: string; readonly rule: string | null };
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
