/** Messages to and from the thread in which programs run. */
import type { Observer, Plan, PlayOptions, Recording, RunResult } from 'seedraft/sim';
import type { Bundle } from '../config/bundle.ts';

export interface Work {
  readonly bundle: Pick<Bundle, 'file' | 'module'>;
  /** Shared memory: 1 when an answer has been posted. */
  readonly signal: Int32Array;
}

/** Wakes the thread that waits for an answer. */
export function notify(signal: Int32Array): void {
  Atomics.store(signal, 0, 1);
  Atomics.notify(signal, 0);
}

export interface Wanted {
  readonly plan: Plan;
  /** Without functions. */
  readonly options: Pick<PlayOptions, 'record' | 'stopAt'>;
  readonly isRecorded: boolean;
}

/** A fault, a start or an end that observers hear of. */
export interface Told {
  readonly at: number;
  readonly fault: Parameters<NonNullable<Observer['onFault']>>;
}

export type Answer =
  | {
      readonly result: RunResult;
      readonly told: readonly Told[];
      readonly recording: Recording | null;
    }
  | { readonly error: string };
