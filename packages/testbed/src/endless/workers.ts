/** Samples the worker threads of this process. */
import { Session } from 'node:inspector';
import { PROBE, type Sample } from './probe.ts';

export class WorkerProbes {
  readonly #session = new Session();
  /** Those that have answered: requests that pile up would look like samples a second apart. */
  readonly #workers = new Set<string>();

  constructor(onSample: (sample: Sample) => void) {
    const session = this.#session;
    session.connect();
    session.on('NodeWorker.attachedToWorker', ({ params }) => this.#workers.add(params.sessionId));
    session.on('NodeWorker.detachedFromWorker', ({ params }) =>
      this.#workers.delete(params.sessionId),
    );
    session.on('NodeWorker.receivedMessageFromWorker', ({ params }) => {
      this.#workers.add(params.sessionId);
      const { result } = JSON.parse(params.message) as { result?: { result: { value?: Sample } } };
      if (result?.result.value !== undefined) onSample(result.result.value);
    });
    session.post('NodeWorker.enable', { waitForDebuggerOnStart: false });
  }

  ask(): void {
    const message = JSON.stringify({ id: 1, method: 'Runtime.evaluate', params: PROBE });
    for (const sessionId of [...this.#workers]) {
      this.#workers.delete(sessionId);
      this.#session.post('NodeWorker.sendMessageToWorker', { sessionId, message }, () => {});
    }
  }

  close(): void {
    this.#session.disconnect();
  }
}
