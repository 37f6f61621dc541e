/** Defines a race, the schedules in which its requests are sent, and the record of one trial. */
import type { RaceKind } from '../../../../../sim/src/index.ts';
import type { RowChange } from '../../servers/changes/changes.ts';
import type { Statement } from '../../servers/sessions/session.ts';
import type { Facts, Period } from './facts.ts';
import type { Origin } from './origins.ts';

/** A step is a call of `operation`. */
export interface ClientStep {
  readonly name: string;
  /** Counts the calls with this name in one iteration, from 1. */
  readonly occurrence: number;
  /** Says why the step was refused, or is null if it succeeded. */
  readonly error: string | null;
}

export interface Race {
  readonly kind: RaceKind;
  /** A race has one step or two. */
  readonly steps: readonly ClientStep[];
  /** For two steps that are not neighbours: whether those between them are sent before the race. */
  readonly between?: 'skipped' | 'sent' | undefined;
  /** Seeds `Math.random` of the client, so that it makes the same choices. Null leaves it alone. */
  readonly choices: number | null;
  /** The two users need different iterations, since with the same one they are one user. */
  readonly isApart?: boolean;
  /** This many iterations use up all items but the last. */
  readonly earlierUsers?: number;
  /** The client cannot build the second request before the first has ended. */
  readonly startsLate?: boolean;
  /** Each trial needs a new user, because restoring the databases does not undo a trial. */
  readonly needsNewUsers?: boolean;
  /** Names a crash, hang or server error of an earlier attempt, which restoring may have caused. */
  readonly suspicion?: string | undefined;
  /** A step sets off a job, for which the second request of a sequence waits. */
  readonly hasJob?: boolean;
  /** The step at this position reads from a cache in memory, and is sent again after each trial. */
  readonly cachedRead?: 0 | 1;
}

export const raceName = ({ steps }: Pick<Race, 'steps'>): string =>
  steps.map(({ name }) => name).join(' + ');

/** Lists which of the race's steps or users send a request, by their position. */
export type Order = readonly (0 | 1)[];

/** Identifies a statement of the first request or its job in every trial. See `pointAt`. */
export type Point = string;

export interface Interference {
  /**
   * - `hold` delays the answer to the statement.
   * - `pause` delivers the answer, lets the request wait for its timer, and delays its next
   *   statement. The request's connection is back in its pool meanwhile.
   * - `defer` delays the statement itself, so that a job does not begin.
   * - `cut` breaks the connection in place of the answer.
   */
  readonly type: 'hold' | 'pause' | 'defer' | 'cut';
  /** A cut can also be at `RESPONSE`. */
  readonly at: Point;
}

/** This point stands for the answer to the client. */
export const RESPONSE: Point = 'response';

export interface Schedule {
  readonly order: Order;
  readonly isConcurrent: boolean;
  readonly interference?: Interference;
  /** A delay ends after this many µs at the latest, since it may block the other request. */
  readonly patience?: number;
}

/** Records a statement for a database, or a call to another program. */
export interface Executed extends Origin {
  readonly statement: Statement;
  /**
   * A request is the sender until it is answered, and its `aftermath` from then on. A `worker`
   * cannot be traced to a request, and is counted with the one that was sent last.
   */
  readonly sender: 'request' | 'aftermath' | 'worker';
  /** This is true if the request waited for a timer or the thread pool after the answer. */
  precedesPause: boolean;
  /** This is null until the server has answered. */
  answer: { readonly text: string; readonly isError: boolean; readonly event: number } | null;
  /** This is true if the statement waited for the other request, as for a lock. */
  hasWaited: boolean;
}

export interface Reply {
  /** The outcome is `unknown` if the client gave up or its connection broke. */
  readonly outcome: 'ok' | 'refused' | 'unknown' | 'hung';
  readonly isServerError: boolean;
  /** Holds the status, flags and words of the answer, without its ids, numbers and lists. */
  readonly gist: string;
  /** Describes the answer to the user. */
  readonly reason: string;
  /** This is true if the method, the path or the step's name says that it deletes something. */
  readonly isDeletion: boolean;
  readonly micros: number;
}

export interface Trial {
  readonly schedule: Schedule;
  /** Trials with the same number began with the same data, or with equivalent new users. */
  readonly start: number;
  readonly period: Period;
  readonly replies: readonly Reply[];
  readonly changes: readonly RowChange[];
  readonly facts: Facts;
  /** Holds the answered statements, in the order of their answers. */
  readonly statements: readonly Executed[];
  /** This is false if the first request did not get to the schedule's interference. */
  readonly isAsPlanned: boolean;
  /** Says how a program has died during the trial. */
  readonly crash: string | null;
}

/** A race cannot be tried, and the message says why. */
export class NotTried extends Error {}

/** The race could exist, but the client or the setup keeps the search from trying it. */
export class Untestable extends NotTried {}

/** A race must begin again with other settings. */
export class NeedsChange extends NotTried {
  readonly setting: 'startsLate' | 'needsNewUsers' | 'hasJob';
  readonly suspicion: Race['suspicion'];

  constructor(setting: NeedsChange['setting'], suspicion?: string) {
    super(
      setting === 'startsLate'
        ? 'the two requests of this race cannot be sent one after the other'
        : setting,
    );
    this.setting = setting;
    this.suspicion = suspicion;
  }
}
