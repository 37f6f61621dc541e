/**
 * The port of a state machine whose commands only the leader runs. The log holds what they changed,
 * so members may differ in their code, clocks and randomness. `apply` and `onTime` are not called.
 */
import type { Index } from '../../../core/src/index.ts';
import type { ClientRefusalCode, Switch } from './request.ts';

/** @internal */
export interface Evaluation {
  /** Of the applied state: the version of its rows, and its last change. All are 0 at first. */
  head(): { readonly version: number; readonly index: Index; readonly date: number };
  /** Applies the change of a committed entry, on every member. */
  write(change: unknown, index: Index): void;
  /** The date that the handlers of a change have seen. */
  dateOf(change: unknown): number;

  /**
   * Runs the commands of each proposal on the applied state and all earlier evaluations, and may
   * stop before the last proposal. One without commands does what is due.
   */
  evaluate(
    proposals: readonly (readonly unknown[])[],
    context: EvaluationContext,
  ): { readonly entries: readonly EvaluatedEntry[] };
  /** Proposals wait while the evaluated entries that are not applied have this many bytes. */
  readonly maxPendingBytes: number;
  /** Returns the recent handler time of these commands' callers in ms, or 0 if it is negligible. */
  usageOf(commands: readonly unknown[]): number;
  /** Forgets the oldest evaluation, whose change was applied. */
  settle(): void;
  /** Forgets all evaluations but the oldest `kept`. */
  discard(kept: number): void;
  /** Forgets all evaluations, because this member no longer leads. */
  resign(): void;
  /** The date from which a proposal without commands has something to do. */
  dueAt(keepsUnique?: boolean): number;
  /** The date from which a migration, if there is one, may go on. */
  migrationAt(): number;

  /** Runs queries for up to `budget` ms. The result is null for a query that must keep waiting. */
  query(waiting: readonly WaitingQuery[], budget: number): readonly (QueryResult | null)[];
  /** Reads the clock of the supervisor. */
  now(): number;

  /** Null unless the rows have an earlier version than this machine. */
  dryRun(): DryRun | null;
  restartDryRun(): void;

  /** Explains why this machine's fields or tables would lose stored data, or returns null. */
  conflict(): string | null;
  /** The names of the stored fields, and those of them that this machine does not declare. */
  fields(): { readonly stored: readonly string[]; readonly lacked: readonly string[] };
  readonly indexes: Indexes;
  readonly live: LiveQueries;
  readonly effects: Effects;

  /** Who may send this command, query or watch. */
  senderOf(operation: unknown): Sender;
  /**
   * For a driver: replaces the token of a command or query with its caller, and gives its
   * idempotency key a scope. Null if it has neither. `operatorToken` is that of the connection,
   * and `tokens` are all that the member accepts.
   */
  authenticate(
    operation: unknown,
    operatorToken?: string,
    tokens?: readonly OperatorToken[],
  ): PromiseLike<{ readonly operation: unknown } | Refusal> | null;
  /**
   * For a driver: returns the function that an operation's answer must pass through before it is
   * sent, which hides errors from users. Null if the answer may be sent as it is.
   */
  answerFilterFor(operation: unknown): ((answer: unknown) => unknown) | null;
  tables(): readonly TableStatus[];
  builtIn(): BuiltInStatus;
  supervise(supervisor: Supervisor): void;
  /** See `Supervisor.reloading`. */
  isReloading(): boolean;
  /**
   * Uses the functions of another machine of the same definition from now on. Throws TypeError, and
   * changes nothing, if that machine declares something else.
   */
  replaceCode(machine: object): void;
}

/** @internal */
export interface WaitingQuery {
  readonly query: unknown;
  /** An overdue query is not deferred again. Its client is told to retry instead. */
  readonly isOverdue: boolean;
  /**
   * The free bytes in a connection's send buffer. All queries of the connection share this object,
   * and each subtracts its answer's size from `bytes`. They stop running once no bytes are left.
   */
  readonly room?: { bytes: number };
}

/** @internal */
export interface QueryResult {
  readonly answer: unknown;
  readonly readsTime: boolean;
}

/** @internal */
export type Sender = 'client' | 'admin' | 'member';

/** @internal */
export interface Refusal {
  readonly code: ClientRefusalCode;
  readonly reason: string;
}

/** @internal The watches of the machine. They are notified from `run`, not while it writes. */
export interface LiveQueries {
  readonly size: number;
  /** Whether one of them changes with the time alone. */
  readonly readsTime: boolean;
  /** `index` is the last applied one. */
  isDue(index: Index): boolean;
  /**
   * `isCurrent` returns whether a live query's subscriber already has the result for log index
   * `index` or later. `query` is the object with which it subscribed.
   */
  readonly progress: { isCurrent(query: object, index: Index): boolean };
  /** Runs some of those that are due, and returns the ms that this took. */
  run(index: Index, budget?: number): number;
}

/** @internal */
export interface Effects {
  /** The date from which `start` has something to do. */
  dueAt(): number;
  /** For a leader with the current rows. The endings go to `Supervisor.propose`. */
  start(date: number): void;
  /** While effects are held, `start` only finishes those that have started. */
  hold(isHeld: boolean): void;
  /** Whether an effect has started here, and its outcome is not committed yet. */
  areRunning(): boolean;
  status(): EffectsStatus;
  stop(): void;
}

/** The effects of a definition that have been emitted, and have no result yet. */
export interface EffectsStatus {
  readonly waiting: number;
  /** The number of effects that have failed at least three times. */
  readonly failing: number;
  /** An operator, a restore or a forced configuration pauses effects. */
  readonly isPaused: boolean;
}

/** What the state of a definition holds besides its own tables and fields. */
export interface BuiltInStatus {
  /** The number of idempotency keys, and their size with their answers. */
  readonly keys: number;
  readonly keyBytes: number;
  readonly effectBytes: number;
  /** There is one backlog for each name whose effects are pending, or were lately abandoned. */
  readonly backlogs: readonly {
    readonly name: string;
    readonly waiting: number;
    /** The earliest date at which one of them is or was due, in ms since 1970. */
    readonly dueAt?: number;
    /** The number of consecutive runs that have failed. */
    readonly failedRuns: number;
    /**
     * Whether at least three consecutive runs have failed: the first at least 3 s ago, or the last
     * for an effect that was then abandoned.
     */
    readonly isFailing: boolean;
    /** After such an abandonment: the date at which the failures cease to count. */
    readonly failsUntil?: number;
    /** Some of the owners whose last runs have failed, the latest first. */
    readonly failingOwners?: readonly {
      readonly owner: string | number;
      readonly failedRuns: number;
      readonly waiting: number;
    }[];
    /** The effects that were lately abandoned at a bound, after failed attempts. */
    readonly abandoned?: {
      readonly effects: number;
      /** Whether they had at least three attempts together. */
      readonly isFailing: boolean;
      /** The date at which they cease to count, unless another one follows. */
      readonly until: number;
    };
  }[];
}

/** @internal */
export interface EvaluationContext {
  /** In ms since 1970. The machine keeps its time from decreasing. */
  readonly date: number;
  /** The size of an entry. */
  readonly maxBytes: number;
  /** Whether the state is at its limit. */
  readonly isFull: boolean;
  /** The bytes by which the state may still grow; negative beyond its limit. Default: no limit. */
  readonly freeBytes?: number;
  /** Whether nothing has changed the state since a restore or a forced configuration. */
  readonly isRestored?: boolean;
  /** The time in ms after which no further proposal is evaluated. */
  readonly budget?: number;
  /** For each proposal, whether its client is only to be told to retry. */
  readonly overdue?: readonly boolean[];
  readonly paused?: readonly Switch[];
  /** Whether the unique indexes that this code lacks stay, so that writes to their tables wait. */
  readonly keepsUnique?: boolean;
}

/** @internal */
export interface OperatorToken {
  readonly token: string;
  readonly role: string;
}

/** @internal */
export interface EvaluatedEntry {
  /** Those that have run. They stay in the log for its readers. */
  readonly commands: readonly unknown[];
  /** One for each command of the proposal. */
  readonly results: readonly unknown[];
  readonly change: unknown;
}

/** @internal */
export type DryRunStatus = 'running' | 'passed' | 'failed';

/** @internal Tries the migration to this machine's version on all rows, and writes nothing. */
export interface DryRun {
  readonly status: DryRunStatus;
  /** How many rows it has tried. */
  readonly rows: number;
  /** Grows with every try, also in a later pass over the same rows. */
  readonly tests: number;
  /** After it has passed, it still tries the rows that change. */
  readonly hasWork: boolean;
  step(maxBytes: number, budget?: number): void;
}

/** @internal Indexes are named like `users.email`. */
interface Indexes {
  /** The names of this machine's tables and unique indexes. */
  readonly declared: readonly string[];
  /** The unique indexes of the rows that a leader with these declarations would remove. */
  readonly droppedBy: (declared: readonly string[]) => readonly string[];
  /** Null unless the rows have the version of this machine, and no conflict with it. */
  check(): IndexCheck | null;
  /** The changes that follow come from another leader than the earlier ones. */
  noteLeader(isSelf: boolean): void;
}

/** @internal Looks for indexes whose functions give other entries than the rows have. */
interface IndexCheck {
  readonly edited: ReadonlySet<string>;
  readonly hasWork: boolean;
  /** Whether commands should wait for the next step of the check. */
  readonly isUrgent: boolean;
  /** Whether an index cannot be used until the check has reached all rows of its table. */
  readonly isHolding: boolean;
  step(budget?: number): void;
  /** Checks all rows against an index again, in the background. */
  recheck(index: string): void;
}

/** The rows of one table of a definition. */
export interface TableStatus {
  readonly name: string;
  readonly rows: number;
  /** Of its rows and their index entries. */
  readonly bytes: number;
  /** While its rows are migrated or indexed in the background: how many are done. */
  readonly migratedRows: number | null;
  readonly unbuiltIndexes: readonly string[];
}

/**
 * @internal `deadline` is a timer's `at`, `catalog` records the tables that the code has, and
 * `bookkeeping` changes the built-in tables.
 */
export type TransactionKind =
  'command' | 'query' | 'timer' | 'deadline' | 'catalog' | 'migration' | 'dry run' | 'bookkeeping';

/** @internal */
export interface TransactionReport {
  /** The last two are no transactions: a run of an effect, and the check of a token. */
  readonly kind: TransactionKind | 'effect' | 'caller';
  /**
   * Of the command, query, timer, effect or table. Empty for an operation that the machine lacks.
   */
  readonly name: string;
  readonly milliseconds: number;
  readonly outcome: 'ok' | 'rejected' | 'failed';
  readonly error?: { readonly message: string; readonly frames: readonly string[] };
  /** The key, as JSON, of the row for which a timer or a migration has failed. */
  readonly row?: string | undefined;
  /** For a failed run of an effect. */
  readonly effect?: ReportedEffect & { readonly isLastAttempt: boolean };
}

/** @internal Tells an effect from the others of its name. The shared owner is ''. */
export interface ReportedEffect {
  readonly key: string;
  readonly owner: unknown;
}

/** @internal An error whose text may quote data, and which a caller or a visitor has run into. */
export interface HiddenError {
  readonly operation: string;
  readonly code: string;
  readonly text: string;
  /** The idempotency key of the call, with its scope. */
  readonly key?: readonly string[] | undefined;
}

/** @internal Logs the error, and returns the id under which the log has it. */
export type HideError = (error: HiddenError) => string;

/** @internal A piece of work that the cluster starts by itself, and that a member can hold back. */
export interface Work extends Pick<TransactionReport, 'kind' | 'name'> {
  /**
   * The encoded key of a row, the key of an effect (also for the command that gets its result), or
   * the hashes of a live query's input and caller. It is '' for a timer without rows.
   */
  readonly item: string;
}

/** @internal One run of a function that the user has written. */
export interface UserCode extends Pick<TransactionReport, 'kind' | 'name'> {
  /** See `Work.item`. */
  readonly item?: string | undefined;
  /** A text that must not appear in the log, such as a token. */
  readonly secret?: string;
  /** Fails the run with an error that has escaped from it, unless the run has ended. */
  fail?(thrown: unknown): void;
}

/**
 * @internal In ms: the time limit of a task, and the hard stop for one that does not use the state.
 * The hard stop must come well before the election timeout.
 */
export function timeLimitsOf(electionTimeout: number): { timeout: number; hardStop: number } {
  const timeout = Math.ceil(electionTimeout / 4);
  return { timeout, hardStop: 2 * timeout };
}

/** @internal What a real member adds to the machine: real time. */
export interface Supervisor {
  /** The time limit of one task, in ms. */
  readonly timeout: number;
  /** Returns false if `action` was ended by a hard stop, which may happen anywhere in it. */
  inTime(action: () => void): boolean;
  /** `code` is null if the stop has struck between two tasks. */
  onHardStop?(code: UserCode | null): void;
  /** This is set while the definition is evaluated anew. None of the user's code may begin then. */
  readonly reloading?: PromiseLike<void> | null;
  /** The work that was running when an earlier process of this member ended, once for each end. */
  readonly ends?: readonly Work[];
  setEnds?(ends: readonly Work[]): void;
  /** Work among `ends` is held back. This is repeated every few seconds while the work is due. */
  onHeld?(work: Work, key: string): void;
  /** A monotonic clock, in ms. */
  readonly now: () => number;
  /** The CPU time that was used so far, in ms. */
  readonly cpuTime: () => number;
  /** Surrounds the user's code, so that a stray error or a hang can be traced to it. */
  readonly around?: (<T>(code: UserCode, run: () => T) => T) | undefined;
  /** A transaction may be evaluated more than once, and is reported each time. */
  onTransaction(report: TransactionReport): void;
  /** An effect has reached a bound, or has failed for good. It is reported each time that the leader calls its command. */
  onAbandoned?(name: string, effect: ReportedEffect, reason: string): void;
  /** Without this, as in tests and under `dev`, callers and visitors get the text of errors. */
  readonly hideError?: HideError | undefined;
  /** A timer, a migration or the catalog has succeeded after a failure. */
  onRecovered(kind: TransactionKind, name: string): void;
  /** A dry run has passed, or `head().version` or a migration in `tables()` may have changed. */
  onMigration?(finishedAtOnce?: readonly FinishedWork[]): void;
  /** Reports that the replica's deadline may have moved without an input. */
  wake(): void;
  /**
   * Requests a command without a session. `done` gets its answer, or undefined if there is none.
   */
  propose(command: unknown, done: (answer: unknown) => void): void;
}

/** @internal Each completes a sentence whose subject is some data. */
export const HAS_TABLES =
  'was written by a definition with tables: use that definition as the state machine';
/** @internal */
export const HAS_NO_TABLES =
  'was written by a machine without tables. Take a backup with that machine, convert it with `npx seedraft migrate BACKUP --machine FILE --out CONVERTED`, and restore the result';

/** @internal The migration of a table, or the build of one of its indexes. */
export interface FinishedWork {
  readonly table: string;
  readonly index?: string;
}
