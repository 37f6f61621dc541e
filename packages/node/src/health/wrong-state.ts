/** What a member does once its state has been found wrong, or is sound again. */
import type { MonitorContext } from './monitor.ts';

/** Returns a function that looks for such a change. Call it whenever the problems are listed. */
export function watchWrongState(context: MonitorContext): () => void {
  const { environment, replica, request, onWrongStateChange } = context;
  const { isKeyValueStore, evaluation } = environment.machine;
  let wasWrong = false;
  return () => {
    const isWrong = replica.whyWrong !== null;
    if (isWrong === wasWrong) return;
    wasWrong = isWrong;
    onWrongStateChange();
    // Code that is not deterministic cannot rebuild this state from the log, and the operator may
    // yet choose it.
    if (replica.dispute !== null && !isKeyValueStore && evaluation === undefined)
      void request({ type: 'Snapshot' });
  };
}
