/**
 * The interface between a run and the system under test: a Raft cluster, the same with a schedule,
 * or a user's protocol.
 */

import type { Operation } from '../../../packages/check/src/index.ts';
import type { Observer, WorldView } from '../plan/observer.ts';
import type { Observers } from '../plan/observers.ts';
import type { ChoiceLog } from '../time/choices.ts';
import type { Micros } from '../time/clock.ts';
import type { RunFindings } from './findings.ts';
import type { RunResult } from './result.ts';
import type { RunOutcome } from './stop-reason.ts';
import type { OperationCounts } from './tally.ts';

/** A wait that ends when `isMet` returns true (it is called after each event), or at `until`. */
export interface Wait {
  readonly until: Micros;
  readonly isMet: (() => boolean) | null;
}

/**
 * A phase of a run. It yields each condition for which it waits, and receives whether that was met.
 */
export type Phase<T> = Generator<Wait, T, boolean>;

export interface SystemWorld extends WorldView {
  readonly choices: ChoiceLog;
  readonly observers: Observers;
  /** Counts of notable events, by name. */
  readonly notes: ReadonlyMap<string, number>;
  /** Digests of its members after each of the requested events. */
  readonly digests: readonly string[];
  /** Adds the final state to the hash. */
  finish(): void;
}

export interface System {
  readonly world: SystemWorld;
  readonly clients: {
    readonly counts: OperationCounts;
    /** The operations that clients saw, for the check of histories. */
    history(): readonly Operation[];
    /** The run is over; open operations remain open. */
    finish(): void;
  };
  readonly trace: { readonly lines: readonly string[] } | null;
  /**
   * Boots the members, schedules the faults and starts the clients. Early observers see each event
   * before the rules, and the others after them.
   */
  start(earlyObservers: readonly Observer[], observers: readonly Observer[]): void;
  /**
   * Runs events until the wait is over, and returns whether its condition was met. Returns null if
   * it is not over yet, so that the host can do other work.
   */
  advance(wait: Wait): boolean | null;
  /**
   * The safety phase, for a system that does more than let the plan's duration pass. Returns true
   * if `isStopped` has ended it.
   */
  work?(isStopped: Wait['isMet']): Phase<boolean>;
  /** Ends all faults, and checks that the system recovers as it promises. */
  heal(): Phase<RunOutcome>;
  /** Checks the results that clients received. */
  checkHistory(): RunOutcome;
  /** Checks only linearizability, for a run that ended early. Open calls have unknown outcomes. */
  checkHistorySoFar?(): RunOutcome;
  /**
   * Tells whether each of the user's end-of-run checks has run, such as `history` or `settled`. A
   * system leaves out the checks that it already reports in `counts`.
   */
  finalChecks?(): Readonly<Record<string, boolean>>;
  /** Converts an error thrown by an event or a check to an outcome. */
  outcomeOfError(thrown: unknown): RunOutcome;
  /** The definition of a broken rule, if it is the user's own. */
  definitionOf?(rule: string | null): string | undefined;
  /** Frees what the system holds of the real host, when the run has ended. */
  close?(): void;
  /** Whether settings of this class have an effect on this system. */
  supports(knob: string): boolean;
  /** Counts of faults, rules, messages and other events. */
  counts(): Pick<
    RunResult,
    | 'faults'
    | 'strikes'
    | 'leaderChanges'
    | 'rules'
    | 'messages'
    | 'sometimes'
    | 'outcomes'
    | 'missedFaults'
    | 'handlers'
    | 'warnings'
    | 'races'
    | 'knownCrashes'
    | 'testsClients'
  >;
  /** Called before the start, for a system that can go on after a known finding. */
  seek?(findings: RunFindings): void;
}
