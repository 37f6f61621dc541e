/** The thread that watches the main thread for main-thread.ts, and probes it once it is stuck. */
import { Session } from 'node:inspector';
import { workerData } from 'node:worker_threads';
import { EndlessCall, SAMPLE_MS } from './endless-call.ts';
import { PROBE } from './probe.ts';
import { PublishedHandler } from './published-handler.ts';

const running = new PublishedHandler(workerData as SharedArrayBuffer);
const call = new EndlessCall();
let session: Session | undefined;

// The timer goes on after the probe, since an open session does not keep a thread alive.
setInterval(() => {
  if (session !== undefined || call.take(running) === null) return;
  session = new Session();
  session.connectToMainThread();
  session.post('Runtime.evaluate', PROBE);
}, SAMPLE_MS);
