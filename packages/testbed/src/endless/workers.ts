/** Probes a worker thread of this process, and leaves the other workers alone. */
import { Session } from 'node:inspector';
import { PROBE, type Sample } from './probe.ts';

/** Returns a function that ends the wait for the sample, which a native call can delay for ever. */
export function probeWorker(threadId: number, onSample: (sample?: Sample) => void): () => void {
  const session = new Session();
  session.connect();
  session.on('NodeWorker.attachedToWorker', ({ params: { sessionId, workerInfo } }) => {
    // The inspector numbers workers in its own way, and only their titles have the thread's id.
    if (!workerInfo.title.startsWith(`[worker ${threadId}]`)) return;
    const message = JSON.stringify({ id: 1, method: 'Runtime.evaluate', params: PROBE });
    session.post('NodeWorker.sendMessageToWorker', { sessionId, message }, () => {});
  });
  session.on('NodeWorker.receivedMessageFromWorker', ({ params }) => {
    const { result } = JSON.parse(params.message) as { result?: { result: { value?: Sample } } };
    // The inspector calls this listener on top of whatever the main thread is doing.
    setImmediate(onSample, result?.result.value);
  });
  session.post('NodeWorker.enable', { waitForDebuggerOnStart: false });
  return () => session.disconnect();
}
