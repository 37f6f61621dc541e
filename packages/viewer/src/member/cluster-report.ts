/**
 * The response of a member's /cluster endpoint: the cluster as that member sees it, and its recent
 * metrics.
 */

export interface ClusterReport {
  /** The headline: who leads, that nobody does, or what a starting member waits for. */
  readonly title: string;
  /** True if there is a leader and a majority. */
  readonly isWell: boolean;
  /** True if a member does not answer, or reports a problem. */
  readonly hasWarnings: boolean;
  /** Problems and remedies, one per line. A line that starts with two spaces is a command. */
  readonly advice: readonly string[];
  /** The responding member, or null while it starts. */
  readonly self: {
    readonly name: string;
    readonly clusterId: string;
    readonly version: string;
    /** In ms. */
    readonly uptime: number;
  } | null;
  readonly members: readonly ReportedMember[];
  /** Present for a definition with tables. */
  readonly rows?: ReportedRows;
  /** Oldest first. */
  readonly history: readonly Sample[];
  /** The latest lines of this member's log about the cluster, oldest first. */
  readonly events: readonly ReportedEvent[];
}

export interface ReportedRows {
  /** The version of the rows, and the dry runs of members with a later one. */
  readonly lines: readonly string[];
  readonly tables: TextTable;
  /** The runs of commands, queries and timers on all members, since each has started. */
  readonly handlers: TextTable;
}

export interface TextTable {
  readonly head: readonly string[];
  readonly rows: readonly (readonly string[])[];
}

export interface ReportedEvent {
  /** Unix time in ms. */
  readonly at: number;
  readonly level: 'info' | 'warn' | 'error';
  readonly message: string;
}

export interface ReportedMember {
  readonly id: number;
  readonly name: string;
  /** `leader`, `learner`, ..., or why it has none. */
  readonly role: string;
  readonly isSelf: boolean;
  /** The last applied index, or null if the member does not answer. */
  readonly appliedIndex: number | null;
  /** Number of committed entries that it has not applied, or null if unknown. */
  readonly behind: number | null;
  /** `host:port`; '' if it has none. */
  readonly peerAddress: string;
  readonly clientAddress: string;
  /** The URL of its own page. Empty if unknown. */
  readonly page: string;
  /** Name and version, if it runs a machine of `defineMachine`. */
  readonly machine?: string;
}

/** One sample of this member's metrics. Rates are per second, since the previous sample. */
export interface Sample {
  /** Unix time in ms. */
  readonly at: number;
  readonly entries: number;
  readonly requests: number;
  /** Mean time until a write is durable, ms; 0 when there was none. */
  readonly writeTime: number;
  /** Memory of the process, in bytes. */
  readonly memory: number;
}
