/** The thread that samples the main thread for main-thread.ts. */
import { Session } from 'node:inspector/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { EndlessCall, PROBE, type Sample } from './probe.ts';

/** Connects only briefly, since a process that ends with a session open says that it waits. */
async function evaluate(parameters: { expression: string }): Promise<unknown> {
  const session = new Session();
  session.connectToMainThread();
  try {
    const answer: unknown = await session.post('Runtime.evaluate', parameters);
    return (answer as { readonly result: { readonly value: unknown } }).result.value;
  } finally {
    session.disconnect();
  }
}

// An open session does not keep a thread alive.
setInterval(() => {}, 60_000);
const call = new EndlessCall();
for (;;) {
  await sleep(1_000);
  const sentence = call.take((await evaluate(PROBE)) as Sample);
  if (sentence !== null)
    await evaluate({
      expression: `globalThis[Symbol.for('seedraft.exit')](${JSON.stringify(sentence)})`,
    });
}
