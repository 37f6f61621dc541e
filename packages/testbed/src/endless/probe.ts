/**
 * Finds a handler that never returns. A thread in such a loop answers no message, but the inspector
 * can interrupt it. It then runs the probe on top of the loop, and so sees its stack.
 */
import { threadId } from 'node:worker_threads';
import { userPositionOf } from '#support/import-bundle';

export interface Sample {
  readonly threadId: number;
  /** The function of the user's machine that is running, and the number of such calls so far. */
  readonly handler: string | null;
  readonly calls: number;
  readonly position: string | undefined;
}

const KEY = 'seedraft.probe';

/** The parameters of `Runtime.evaluate` whose value is a Sample. */
export const PROBE = { expression: `globalThis[Symbol.for('${KEY}')]?.()`, returnByValue: true };

/** Called in each thread that runs machines. */
export function installProbe(current: Pick<Sample, 'handler' | 'calls'>): void {
  const probe = (): Sample => {
    const { stackTraceLimit } = Error;
    Error.stackTraceLimit = 50;
    const position = userPositionOf(new Error());
    Error.stackTraceLimit = stackTraceLimit;
    return { threadId, handler: current.handler, calls: current.calls, position };
  };
  Object.assign(globalThis, { [Symbol.for(KEY)]: probe });
}

/** A handler takes microseconds, so no load of the host explains this. */
const ENDLESS_SECONDS = 8;

/** Takes one sample of a thread each second. */
export class EndlessCall {
  #calls = -1;
  #seconds = 0;

  /** Returns a sentence once the same call has been running for too long. */
  take({ handler, calls, position }: Sample): string | null {
    this.#seconds = handler !== null && calls === this.#calls ? this.#seconds + 1 : 0;
    this.#calls = calls;
    if (this.#seconds < ENDLESS_SECONDS) return null;
    const at = position === undefined ? '' : ` at ${position}`;
    return `${handler} has not returned after ${ENDLESS_SECONDS} s${at}. Likely cause: an endless loop, which would stop every member`;
  }
}
