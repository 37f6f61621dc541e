/**
 * Finds the line of a thread that never returns. Such a thread answers no message, but the
 * inspector can interrupt it, and run the probe on top of its stack. V8 can crash if optimised code
 * goes on after that, so only a thread that is about to be ended may be probed.
 */
import { userPositionOf } from '../../../support/src/index.ts';

export interface Sample {
  readonly position: string | undefined;
}

const KEY = 'seedraft.probe';
const MAX_FRAMES = 50;

/** The parameters of `Runtime.evaluate` whose value is a Sample. */
export const PROBE = { expression: `globalThis[Symbol.for('${KEY}')]?.()`, returnByValue: true };

/** Each thread that runs machines calls this. `onProbed` may end the process. */
export function installProbe(onProbed?: (sample: Sample) => void): void {
  const probe = (): Sample => {
    Error.stackTraceLimit = MAX_FRAMES;
    const sample = { position: userPositionOf(new Error()) };
    onProbed?.(sample);
    return sample;
  };
  Object.assign(globalThis, { [Symbol.for(KEY)]: probe });
}
