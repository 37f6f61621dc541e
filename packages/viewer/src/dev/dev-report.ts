/** The requests that the page of `seedraft dev` sends, with their answers. */
import type { ReportedEvent, ReportedRows } from '../member/cluster-report.ts';

export interface DevRoutes {
  report(request: object): DevReport;
  rows(request: RowsRequest): RowsPage;
  /** Returns the result as text. The input and the caller are JSON or empty strings. */
  call(request: { readonly name: string; readonly input: string; readonly caller: string }): string;
  effect(request: { readonly verb: 'retry' | 'drop'; readonly key: string }): null;
  choose(request: { readonly choice: Choice }): null;
}

/**
 * `reset` begins with empty tables, and `restore` returns to the rows before a migration. After an
 * edit of the migration, `migrate` runs it again, and `keep` leaves the rows as they are.
 */
export type Choice = 'reset' | 'restore' | 'migrate' | 'keep';

export interface DevProblem {
  readonly title: string;
  readonly detail: string;
  readonly remedy: string;
  readonly choices: readonly Choice[];
}

export interface FuzzReport {
  readonly status: 'off' | 'running' | 'passed' | 'found' | 'failed';
  readonly text: string;
}

export interface DevReport {
  readonly file: string;
  readonly apiUrl: string;
  /** Why the saved code does not run. */
  readonly problem: DevProblem | null;
  /** What is wrong with the rows of the code that runs. */
  readonly warning: DevProblem | null;
  readonly fuzz: FuzzReport;
  /** The oldest line comes first. */
  readonly log: readonly ReportedEvent[];
  /** This is null while no definition is running. */
  readonly running: RunningReport | null;
}

export interface RunningReport {
  /** The Unix time in ms at which the code was loaded. */
  readonly since: number;
  /** The revision changes whenever a row may have changed. */
  readonly revision: string;
  readonly tables: readonly {
    readonly name: string;
    readonly size: number;
    readonly indexes: readonly string[];
  }[];
  readonly hasFields: boolean;
  readonly operations: readonly {
    readonly name: string;
    readonly group: 'commands' | 'queries';
    /** Whether the operation has `access: 'server'`, and so takes no caller. */
    readonly isForServer: boolean;
    /** A sample input as JSON, or null if the operation takes no input. */
    readonly sample: string | null;
  }[];
  /** A caller as JSON, or null if the definition has none. */
  readonly sampleCaller: string | null;
  readonly effects: readonly {
    readonly key: string;
    readonly name: string;
    readonly input: string;
    readonly failures: number;
    readonly error: string;
  }[];
  readonly rows: ReportedRows | null;
}

export interface RowsRequest {
  /** Null selects the fields of the state. */
  readonly table: string | null;
  /** The index to sort by. The empty string selects the primary key. */
  readonly index: string;
  /** Each bound is JSON, an unquoted string, or empty. */
  readonly bounds: Readonly<Record<'key' | 'prefix' | 'from' | 'to', string>>;
  readonly reverse: boolean;
  /** The first page is 0. */
  readonly page: number;
}

export interface RowsPage {
  readonly head: readonly string[];
  /** The first cell of each row is its key. */
  readonly rows: readonly (readonly string[])[];
  readonly hasMore: boolean;
}
