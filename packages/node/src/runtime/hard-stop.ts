/**
 * Watchdogs interrupt synchronous code that runs for too long. Node offers two ways to do that. A
 * timeout of `vm` works everywhere, but starts a thread for each call, which costs more than all
 * the rest of a query. An evaluation by the inspector only sets a timer on a thread that exists.
 */
import type * as Inspector from 'node:inspector';
import { createRequire } from 'node:module';
import { createContext, runInThisContext, Script } from 'node:vm';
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

/**
 * Returns the inspector's watchdog if a trial shows that it interrupts, and otherwise that of `vm`.
 * Node can be built without an inspector, and other runtimes may ignore its timeout.
 */
export function cheapestWatchdog(): Watchdog {
  const cell = new Int32Array(new SharedArrayBuffer(4));
  try {
    const watchdog = inspectorWatchdog();
    if (!watchdog(() => void Atomics.wait(cell, 0, 0, TRIAL_MS), 1)) return watchdog;
  } catch {
    // There is no inspector that evaluates.
  }
  return vmWatchdog();
}

const ACTION = 'seedraft.watchedAction';
const EXPRESSION = `globalThis[Symbol.for('${ACTION}')]()`;
/**
 * While a session is connected, V8 keeps the last thousand objects that the process has logged. So a
 * session ends after this many ms, and releases them. Connecting costs more than an evaluation.
 */
const SESSION_MS = 1000;

function inspectorWatchdog(): Watchdog {
  // A test runner may have loaded this module in another context than the one that evaluates.
  const mainGlobal = runInThisContext('globalThis') as object;
  const setAction = (value: (() => void) | undefined): object =>
    Object.defineProperty(mainGlobal, Symbol.for(ACTION), { value, writable: true });
  const session = new inspector!.Session();
  let isConnected = false;

  function connect(): void {
    session.connect();
    isConnected = true;
    setTimeout(() => {
      if (!isInspectorOpen()) session.post('Runtime.discardConsoleEntries');
      session.disconnect();
      isConnected = false;
    }, SESSION_MS).unref();
  }

  return (action, timeout) => {
    if (!isConnected) connect();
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
