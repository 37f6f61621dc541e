/** Runs one plan for `run` and `replay`, and shows what a long run of programs does meanwhile. */
import { runInNewContext } from 'node:vm';
import type { Plan, RunOptions, RunResult } from '../../../../../sim/src/index.ts';
import { sanitizeLine } from '../../../../support/src/index.ts';
import { runWithStory } from '../../../../testbed/src/index.ts';
import { note, out, remark } from '../output.ts';
import { logLines } from './debugging.ts';

const SLOW_SECONDS = 20;

/** The diagnosis of a run with this many events takes long enough for somebody to wait. */
const LONG_RUN_EVENTS = 50_000;

/** Prints the verdict of a long run at once, since its diagnosis runs it again. */
export function announceFailure({ rule, events, summary, sentence }: RunResult): void {
  if (rule === null || events < LONG_RUN_EVENTS) return;
  const [what] = (summary ?? sentence ?? '').split('\n');
  remark(sanitizeLine(`The run broke ${rule}: ${what}. Looking for the cause...`));
}

/** Runs the plan. Trace lines that were printed during the run are omitted from the result. */
export function followRun(
  plan: Plan,
  own: RunOptions['own'],
  flags: { readonly trace?: boolean; readonly json?: boolean },
  breakAt?: number,
): ReturnType<typeof runWithStory> {
  const record = { trace: flags.trace === true };
  if (plan.workload.kind !== 'programs')
    return runWithStory(plan, own, record, { ...logLines(flags), breakAt });

  if (record.trace) makeStdoutBlocking();
  const began = performance.now();
  let exchange: string | null = null;
  let isTold = false;
  const onExchange = (sentence: string | null): void => {
    exchange = sentence && sanitizeLine(sentence);
    if (isTold || exchange === null || performance.now() - began < SLOW_SECONDS * 1000) return;
    isTold = true;
    note(`The run has taken over ${SLOW_SECONDS} s so far: ${exchange}`);
  };
  const onTrace = flags.json
    ? undefined
    : (lines: readonly string[]): void => out(lines.map(sanitizeLine).join('\n'));
  const { result, story } = untilInterrupted(
    () => runWithStory(plan, own, record, { onExchange, onTrace }),
    () => exchange !== null && note(`Interrupted: ${exchange}`),
  );
  return { result: flags.json ? result : { ...result, trace: [] }, story };
}

/**
 * Once a pipe is full, Node keeps further output until its event loop runs, which it does only
 * after the run. The trace would stop, fill the memory, and be lost at Ctrl-C.
 */
function makeStdoutBlocking(): void {
  const { _handle: handle } = process.stdout as { _handle?: { setBlocking?(on: boolean): void } };
  handle?.setBlocking?.(true);
}

/**
 * Lets Ctrl-C interrupt a synchronous action. Signal listeners cannot do that, but `node:vm` can.
 */
function untilInterrupted<T>(action: () => T, onInterrupt: () => unknown): T {
  try {
    return runInNewContext(
      'action()',
      { action },
      { breakOnSigint: true, displayErrors: false },
    ) as T;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ERR_SCRIPT_EXECUTION_INTERRUPTED') throw error;
    onInterrupt();
    // Re-raise SIGINT, since a shell aborts its script only if the command was killed by it.
    process.removeAllListeners('SIGINT').kill(process.pid, 'SIGINT');
    throw error;
  }
}
