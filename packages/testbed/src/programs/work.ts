/** Messages to and from the thread in which programs run. */
import type {
  Observer,
  Plan,
  PlayOptions,
  RaceFinding,
  Recording,
  RunResult,
} from '../../../../sim/src/index.ts';
import type { Bundle } from '../../../support/src/index.ts';

export interface Work {
  readonly bundle: Pick<Bundle, 'file' | 'module'>;
  /**
   * Shared memory: 1 when an answer has been posted, a count of the steps of all runs, and the id
   * of the host whose program is running, or 0.
   */
  readonly signal: Int32Array;
}

/** Wakes the thread that waits for an answer. */
export function notify(signal: Int32Array): void {
  Atomics.store(signal, 0, 1);
  Atomics.notify(signal, 0);
}

export interface RunRequest {
  readonly plan: Plan;
  /** The options that can be sent to another thread. */
  readonly options: Pick<PlayOptions, 'record' | 'stopAt' | 'sought'>;
  readonly isRecorded: boolean;
  readonly wantsProgress?: boolean;
  /** A campaign only counts known crashes. Other callers get the run that ends at one. */
  readonly isOfCampaign?: boolean;
  /** Take the place of real servers. */
  readonly replies?: Uint8Array | undefined;
}

export type Request =
  | RunRequest
  /** Sets real servers up, and asks for warnings about them. */
  | { readonly prepare: true }
  /** Asks for the further files of this plan's run folder. */
  | { readonly attachmentsOf: Plan };

/** May come before the answer. */
export interface Progress {
  readonly progress:
    | { readonly races: string | RaceFinding }
    | { readonly trace: readonly string[] }
    /** A progress report: which hosts keep the run busy by exchanging messages. */
    | { readonly exchange: string | null };
}

/** The start or end of a fault, to be passed to observers. */
export interface FaultEvent {
  readonly at: number;
  readonly fault: Parameters<NonNullable<Observer['onFault']>>;
}

export interface RunAnswer {
  readonly result: RunResult;
  readonly faults: readonly FaultEvent[];
  readonly recording: Recording | null;
  /** For a campaign: the hashes of the files that this thread has not reported yet, by path. */
  readonly filesRead?: readonly (readonly [string, string])[];
}

export type Answer =
  | {
      readonly value: unknown;
      /** Set if a program has changed built-in objects for good, and the thread ends. */
      readonly isLast: boolean;
    }
  | { readonly error: string; readonly isUsage?: boolean }
  /** What the program on this host has done in place of returning. */
  | { readonly error: string; readonly host: number };
