/**
 * What a member tells its page at /cluster: the cluster as this member sees it, and its own figures
 * of the last minutes.
 */

export interface ClusterReport {
  /** Who leads, or that nobody does, or what a member that starts waits for. */
  readonly title: string;
  /** A leader and a majority. */
  readonly isWell: boolean;
  /** A member does not answer, or reports a problem. */
  readonly hasWarnings: boolean;
  /** What is wrong and what helps, a line each; one that begins with two spaces is a command. */
  readonly advice: readonly string[];
  /** Null while it starts. */
  readonly self: {
    readonly name: string;
    readonly clusterId: string;
    readonly version: string;
    /** ms. */
    readonly uptime: number;
  } | null;
  readonly members: readonly ReportedMember[];
  /** Oldest first. */
  readonly history: readonly Sample[];
  /** The latest lines of this member's log about the cluster, oldest first. */
  readonly events: readonly ReportedEvent[];
}

export interface ReportedEvent {
  /** ms since 1970. */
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
  /** Null: it gives no answer. */
  readonly appliedIndex: number | null;
  /** Committed entries that it has not applied; null: not known. */
  readonly behind: number | null;
  /** `host:port`; '' if it has none. */
  readonly peerAddress: string;
  readonly clientAddress: string;
  /** Where its own page is; '' where that is not known. */
  readonly page: string;
}

/** Of this member; rates are per second since the sample before. */
export interface Sample {
  /** ms since 1970. */
  readonly at: number;
  readonly entries: number;
  readonly requests: number;
  /** Mean time until a write is durable, ms; 0 when there was none. */
  readonly writeTime: number;
  /** Bytes. */
  readonly memory: number;
}
