/** Errors for what the simulator cannot do. They are reported even if the program catches them. */
import { running } from '../kernel/context.ts';
import { callerLocation } from './stack-traces.ts';

export const SKIP = 'Skip it if process.env.SEEDRAFT_SIMULATION is set.';

export class NotSimulated extends Error {
  readonly code = 'ERR_NOT_SIMULATED';
}

/**
 * Reports a limit of the simulator, and returns the error to throw. `action` continues the name of
 * the program, such as `calls fs.watch`.
 */
export function notSimulated(action: string, remedy = SKIP): NotSimulated {
  return refusal(`${action}${callerLocation()}`, remedy);
}

export function describeLimit(action: string, remedy: string): string {
  return `${action}, which is not simulated. ${remedy}`;
}

/** Like `notSimulated`, for an action that says where it happens. */
export function refusal(action: string, remedy: string): NotSimulated {
  const message = describeLimit(action, remedy);
  running.scope?.limit(message);
  return new NotSimulated(`the program ${message}`);
}

/** Returns a function or class that throws when it is called. */
export function refused(name: string): () => never {
  return function refuse() {
    throw notSimulated(`calls ${name}`);
  };
}
