/** Runs a task of the user's program for each term in which a member leads with a sound state. */
import type { RunningNode } from '../../node/src/index.ts';

export type LeaderTask = (signal: AbortSignal, term: number) => unknown;

const BRIEF = { digest: false } as const;
/** A new leader checks this often whether it has applied its log, in ms. */
const POLL_MS = 10;

/** Returns a function that aborts the task, and starts no further one. */
export function whileLeader(node: RunningNode, task: LeaderTask): () => void {
  let leading: AbortController | null = null;
  const onRole = (role: string): void => {
    if (role !== 'leader' || node.isStateWrong) {
      const ended = leading;
      leading = null;
      // Roles change in the middle of a Raft step, where the listeners of the signal must not run.
      queueMicrotask(() => ended?.abort());
    }
    if (role === 'leader' && leading === null) {
      leading = new AbortController();
      void run(node, task, leading.signal);
    }
  };

  const unsubscribe = node.onChange(onRole);
  onRole(node.status(BRIEF).role);
  return () => {
    unsubscribe();
    leading?.abort();
  };
}

async function run(node: RunningNode, task: LeaderTask, signal: AbortSignal): Promise<void> {
  // After the step that has elected it, a leader's log has every acknowledged entry, and its own.
  await null;
  const { lastIndex, term } = node.status(BRIEF);
  while (!signal.aborted && (node.status(BRIEF).appliedIndex < lastIndex || node.isStateWrong))
    await new Promise((resolve) => setTimeout(resolve, POLL_MS));

  const now = node.status(BRIEF);
  if (signal.aborted || now.role !== 'leader' || now.term !== term) return;
  try {
    await task(signal, term);
  } catch (error) {
    // A task usually ends with the error of a call that its signal has aborted.
    if (signal.aborted) return;
    const detail = error instanceof Error ? error.stack : undefined;
    process.emitWarning(
      `The task of whileLeader has failed, and starts again only when this member is next elected: ${error}. Catch errors inside the task to go on.`,
      { code: 'SEEDRAFT_TASK_FAILED', detail },
    );
  }
}
