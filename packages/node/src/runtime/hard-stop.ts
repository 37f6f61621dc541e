/**
 * Watchdogs interrupt synchronous code that runs for too long. Node offers two ways to do that. A
 * timeout of `vm` works everywhere, but starts a thread for each call, which costs more than all
 * the rest of a query. An evaluation by the inspector only sets a timer on a thread that exists.
 */
import type * as Inspector from 'node:inspector';
import { createRequire } from 'node:module';
import { createContext, runInThisContext, Script } from 'node:vm';
import { isMainThread } from 'node:worker_threads';
import { assertFreeDescriptors } from './free-descriptors.ts';

/** Runs `action`. Returns false if it was interrupted after `timeout` ms. */
export type Watchdog = (action: () => void, timeout: number) => boolean;

/** Node can be built without an inspector, and loading the module then throws. */
const inspector = process.features.inspector
  ? (createRequire(import.meta.url)('node:inspector') as typeof Inspector)
  : null;

export const isInspectorOpen = (): boolean => inspector?.url() !== undefined;

/** Without free file descriptors, this watchdog throws EMFILE or ENFILE before the action begins. */
export function vmWatchdog(): Watchdog {
  const [script, context] = [new Script('action()'), createContext({ action: null })];
  return (action, timeout) => {
    assertFreeDescriptors();
    context.action = action;
    try {
      script.runInContext(context, { timeout, displayErrors: false });
      return true;
    } catch (thrown) {
      if ((thrown as NodeJS.ErrnoException | null)?.code !== 'ERR_SCRIPT_EXECUTION_TIMEOUT')
        throw thrown;
      return false;
    } finally {
      context.action = null;
    }
  };
}

/** The trial waits for this many ms, unless it is interrupted. */
const TRIAL_MS = 500;

/** All members of a process share it, since its session never ends. */
let ofInspector: Watchdog | null | undefined;

/** Returns the inspector's watchdog if it works here, and otherwise that of `vm`. */
export function cheapestWatchdog(): Watchdog {
  if (ofInspector === undefined) ofInspector = tryInspector();
  return ofInspector ?? vmWatchdog();
}

/** Other runtimes than Node may lack evaluations, or ignore their timeout. */
function tryInspector(): Watchdog | null {
  // In a worker, the end of an evaluation would also cancel `terminate` and `process.exit`.
  if (inspector === null || !isMainThread) return null;
  const cell = new Int32Array(new SharedArrayBuffer(4));
  try {
    const watchdog = inspectorWatchdog(new inspector.Session());
    return watchdog(() => void Atomics.wait(cell, 0, 0, TRIAL_MS), 1) ? null : watchdog;
  } catch {
    return null;
  }
}

const ACTION = 'seedraft.watchedAction';
const EXPRESSION = `globalThis[Symbol.for('${ACTION}')]()`;
const RELEASE_LOGGED_EVERY_MS = 1000;

/** The session stays connected, since its end would renumber the objects of heap snapshots. */
function inspectorWatchdog(session: Inspector.Session): Watchdog {
  // A test runner may have loaded this module in another context than the one that evaluates.
  const mainGlobal = runInThisContext('globalThis') as object;
  const setAction = (value: (() => void) | undefined): object =>
    Object.defineProperty(mainGlobal, Symbol.for(ACTION), { value, writable: true });
  session.connect();
  // While a session is connected, V8 keeps the last thousand objects that the process has logged.
  const releaseLogged = (): void => {
    if (!isInspectorOpen()) session.post('Runtime.discardConsoleEntries');
  };
  // Bun throws here. The first call is part of the trial, since a timer's would end the process.
  releaseLogged();
  setInterval(releaseLogged, RELEASE_LOGGED_EVERY_MS).unref();

  return (action, timeout) => {
    const run = { hasBegun: false, hasEnded: false, failure: null as { thrown: unknown } | null };
    // The inspector would only describe an exception, so the exception is passed around it.
    setAction(() => {
      run.hasBegun = true;
      try {
        action();
      } catch (thrown) {
        run.failure = { thrown };
      }
      run.hasEnded = true;
    });
    let error: Error | null = null;
    // A session in this thread evaluates, and calls back, before `post` returns.
    session.post('Runtime.evaluate', { expression: EXPRESSION, timeout }, (given) => {
      error = given;
    });
    setAction(undefined);
    if (run.failure !== null) throw run.failure.thrown;
    if (!run.hasBegun && error === null) throw new Error('the inspector has not run the action');
    return run.hasEnded;
  };
}
