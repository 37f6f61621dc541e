/**
 * The search for races between two requests, which packages/programs runs (docs/services/races.md).
 */
import type { RaceKind, RacePlan } from '../plan/plan.ts';

export interface RaceStatement {
  /** The position of its request in `requests`. */
  readonly request: 0 | 1;
  readonly text: string;
  readonly result: string;
  /** `FILE:LINE` of the user's code that sent it, if that is known. */
  readonly line: string | null;
  /** Whether it waited for the other request, as for a lock. */
  readonly hasWaited: boolean;
  /** The event in which the server answered. */
  readonly event: number;
  /** The number of less relevant statements of its request that are left out before it. */
  readonly leftOut: number;
}

export interface RaceFinding {
  readonly race: RacePlan;
  /** What `allow` takes: the name of the step, or both names with ` + ` between them. */
  readonly name: string;
  readonly headline: string;
  /** How the outcome differs from that of the same requests in turn. */
  readonly differences: readonly string[];
  /** The titles of the two requests. */
  readonly requests: readonly [string, string];
  /** In the order in which they were answered. */
  readonly statements: readonly RaceStatement[];
  /** Other races with the same differences, by name. */
  readonly alsoIn: readonly string[];
  /** These entries of `races.allow` accept the finding, and keep its steps under test. */
  readonly allowEntries: readonly string[];
  /** These entries of `races.ignore` hide it. The list is empty if more than data differs. */
  readonly ignoreEntries: readonly string[];
  /** Says how far the search had come when this race ended. */
  readonly end: {
    readonly events: number;
    readonly hash: string;
    readonly simulatedMicros: number;
    readonly operations: number;
  };
}

export interface RaceReport {
  /** The most severe finding comes first. */
  readonly findings: readonly RaceFinding[];
  readonly steps: readonly string[];
  /** Says for each name of a step what was tried with it. */
  readonly coverage: readonly {
    readonly name: string;
    readonly kinds: readonly RaceKind[];
    readonly orders: number;
    /** Lists which of its calls within one iteration were chosen, from 1. */
    readonly rounds: readonly number[];
    /** Says why the step never succeeds, or is null if it does. */
    readonly refusal: string | null;
    /** Says why the step could not be tested. It is null for a read and for an allowed step. */
    readonly untested: string | null;
  }[];
  /** Lists the paths that were not compared exactly, since they differ between sequential runs. */
  readonly masked: readonly string[];
  /** The races that were tried, by kind. */
  readonly tried: Readonly<Record<RaceKind, number>>;
  /** The orders of statements that were tried, and those that a limit left out. */
  readonly orders: number;
  readonly ordersLeftOut: number;
  readonly notTried: readonly {
    readonly kind: RaceKind;
    readonly name: string;
    readonly reason: string;
    /** The iteration of a loop that was not tried. It is set only if another one was tried. */
    readonly round?: number;
  }[];
  /** What is no finding, but limits the verdict or may be of interest. */
  readonly notes: readonly string[];
}
