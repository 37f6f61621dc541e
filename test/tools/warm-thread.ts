/**
 * Lets the `fuzz` commands that a test file runs in its own process share a simulator's thread.
 * Loading and compiling the simulator is most of the work of a short campaign.
 *
 * A thread is reused only under the same environment, and only if nothing was aborted in it, and no
 * config has loaded other modules or changed its globals. It does remember the secrets that it has
 * learned, so a file that tests secrets, or the threads themselves, must not share one.
 */
import { afterAll, beforeAll } from 'vitest';
import { loadsOtherModules } from '../../packages/support/src/index.ts';
import { simulatorThread } from '../../packages/testbed/src/campaign/task-thread.ts';
import { Threads } from '../../packages/testbed/src/campaign/threads.ts';

/** An errand without work. A thread whose globals have changed refuses it, like any other. */
const NOTHING = {
  name: 'outline',
  input: { scenarios: [], root: '', seeds: { first: 1, last: 1 }, workers: 1, forMilliseconds: 0 },
};

/** Call this at the top level of a test file. */
export function shareSimulatorThread(): void {
  let spare = null;
  const keep = async (next) => {
    const before = spare;
    spare = next;
    await before?.thread.close();
  };

  beforeAll(() => {
    Threads.startSimulator = (measures) => {
      // Coverage is counted only in code that is loaded after the meter.
      if (measures) return simulatorThread(true);
      const environment = JSON.stringify(Object.entries(process.env).sort());
      const isSpare = spare?.environment === environment;
      const thread = isSpare ? spare.thread : simulatorThread(false);
      if (isSpare) spare = null;
      return lent(thread, () => keep({ thread, environment }));
    };
  });
  afterAll(() => {
    Threads.startSimulator = simulatorThread;
    return keep(null);
  });
}

/** The thread as one command sees it. Closing gives it back, if it is as good as new. */
function lent(thread, giveBack) {
  let isClosed = false;
  let isSpoiled = false;
  /** A job that has failed stays unfinished. */
  let unfinished = 0;

  async function job(bundle, start) {
    if (isClosed) throw new Error('the thread is closed');
    isSpoiled ||= Boolean(bundle) && loadsOtherModules(bundle);
    unfinished += 1;
    const result = await start();
    unfinished -= 1;
    return result;
  }

  return {
    get id() {
      return thread.id;
    },
    get isClosed() {
      return isClosed;
    },
    running: thread.running,
    load: (work) => job(work.config, () => thread.load(work)),
    run: (task, signal) => job(null, () => thread.run(task, signal)),
    ask: (errand) => job(errand.input.bundle, () => thread.ask(errand)),
    async close() {
      if (isClosed) return;
      isClosed = true;
      const isGood =
        !isSpoiled && unfinished === 0 && (await thread.ask(NOTHING).catch(() => null));
      await (isGood ? giveBack() : thread.close());
    },
  };
}
