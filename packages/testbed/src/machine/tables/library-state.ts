/**
 * Recognizes a library that keeps random bytes or a counter in its module, and that the simulator
 * does not reset as one for ids. That is harmless on a member. But what a run gets from it depends on all earlier runs of the
 * process, so the run could not be replayed.
 */

import { callerOf } from '../../../../../sim/src/index.ts';
import { framesIn, packageAround } from '../../../../basics/src/index.ts';

const FILLS_BYTES = /^crypto\.(getRandomValues|randomFillSync|randomBytes)$/;
/** This many repetitions exhaust a pool of any usual size, so that its refill can be observed. */
const MAX_REPETITIONS = 2000;

/** The clock and random functions called in one repetition, with the package that called each. */
let calls: Map<string, string | null> | null = null;

export function noteCall(name: string): void {
  if (calls === null || calls.has(name)) return;
  const { stack = '' } = callerOf({ kind: 'ambient', called: name, trap: noteCall });
  const frames = framesIn(stack);
  const caller = frames[frames.findIndex(({ called }) => /\btrap\b/.test(called)) + 1];
  calls.set(name, packageAround(caller?.file ?? ''));
}

/**
 * Returns the advice for an operation whose outcomes differ, or null if no library is the cause.
 */
export function blameLibrary(repeat: () => unknown): string | null {
  let before: [string, string | null] | undefined;
  for (let done = 0; done < MAX_REPETITIONS; done += 1) {
    const made = callsOf(repeat);
    const fill = [...made].find(([name]) => FILLS_BYTES.test(name));
    const clock = made.get('Date.now');
    if (clock != null && clock === fill?.[1]) return advice(clock, 'a counter');
    if (done > 0 && (fill === undefined) !== (before === undefined))
      return advice((fill ?? before)![1], 'a pool of random bytes');
    before = fill;
  }
  return null;
}

function callsOf(repeat: () => unknown): ReadonlyMap<string, string | null> {
  const made = new Map<string, string | null>();
  calls = made;
  try {
    repeat();
  } finally {
    calls = null;
  }
  return made;
}

function advice(library: string | null, kept: string): string {
  const subject = library === null ? 'a library' : `the package ${library}`;
  return `Likely cause: ${subject} keeps ${kept} between calls. That is harmless on a member, but a simulated run could not be replayed. Use crypto.randomUUID(), or give the library new bytes from crypto.getRandomValues() in each call.`;
}
