/** Lets a person follow one run, by its log lines or in a debugger. */
import inspector from 'node:inspector';
import type { Plan, RunOptions } from '../../../../../sim/src/index.ts';
import { sanitizeLine } from '../../../../support/src/index.ts';
import { note } from '../output.ts';

/** A trace has the log lines already. */
export function logLines({
  trace,
}: {
  readonly trace?: boolean;
}): NonNullable<RunOptions['debugging']> {
  return trace ? {} : { onLog: (line) => note(sanitizeLine(line)) };
}

/** A diagnosis repeats the run, and would stop at each breakpoint again. */
export const isInDebugger = ({ workload }: Plan): boolean =>
  workload.kind !== 'programs' && inspector.url() !== undefined;

export function awaitDebugger(): void {
  if (inspector.url() !== undefined) return;
  note('Waiting for a debugger: attach your editor, or open chrome://inspect in Chrome.');
  inspector.open(process.debugPort, '127.0.0.1', true);
}
