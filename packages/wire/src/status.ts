/**
 * The status of a member, as an object with named fields, since people and dashboards read it. All
 * of it may be outdated a moment later. It is sent as the value of an Ok; fields may be added, and
 * readers ignore unknown ones.
 */
import type { Configuration, Index, MemberId, Term } from '../../core/src/index.ts';
import type {
  ArchiveStatus,
  BackupScheduleStatus,
  BuiltInStatus,
  EffectsStatus,
  History,
  MachineInfo,
  Switch,
  TableStatus,
} from '../../replica/src/index.ts';

/** A lasting state of a member that an operator should know about. */
export interface Problem {
  /** The manual's page on monitoring lists the known codes; a newer member may send others. */
  readonly code: string;
  /**
   * Distinguishes problems with the same code: the id of a member, a file; '' if there is only one.
   */
  readonly subject: string;
  /** The message: the cause, then the remedy. */
  readonly sentence: string;
  /** ms since 1970, by the member's clock. */
  readonly since: number;
  /** The key, as JSON, of the row that has failed last. The port for monitoring leaves it out. */
  readonly rowKey?: string;
}

/** The runs of one command, query or timer on one member. */
export interface HandlerStatus {
  readonly kind: 'command' | 'query' | 'timer' | 'effect';
  /** Empty for imports, and for operations that the machine lacks. */
  readonly name: string;
  readonly ok: number;
  readonly rejected: number;
  /** Those that threw, or exceeded a limit. */
  readonly failed: number;
  /** The time of all of them. */
  readonly milliseconds: number;
}

export interface MemberStatus {
  readonly clusterId: string;
  readonly id: MemberId;
  readonly name: string;
  readonly incarnation: string;
  readonly version: string;
  /** The cluster's feature level (replica's levels.ts). */
  readonly level: number;
  /** The highest feature level that this member's version supports. */
  readonly highestLevel: number;
  /**
   * A message that names the members that keep the level from rising, and why. Null if there are
   * none.
   */
  readonly heldBack: string | null;
  readonly paused: readonly Switch[];
  /** Present from feature level 5 on. */
  readonly history?: History;
  /** Present on the member of `seedraft dev`, whose clients follow it to other data. */
  readonly isDev?: true;
  /** Present if this member archives the log. It is null below feature level 5. */
  readonly archive?: ArchiveStatus | null;
  /** Null if this member makes no scheduled backups. */
  readonly backupSchedule?: BackupScheduleStatus | null;
  readonly role: 'follower' | 'pre-candidate' | 'candidate' | 'leader';
  readonly term: Term;
  /** The leader's id, or 0 if unknown. */
  readonly leader: MemberId;
  /** The leader's address for clients, or '' if unknown. */
  readonly leaderAddress: string;
  readonly commitIndex: Index;
  /** The last entry that a leader has reported as committed. This member may lack it. */
  readonly leaderCommitIndex?: Index;
  /** Whether it has caught up with its present leader, and has applied entries in time since. */
  readonly keepsUp?: boolean;
  /** Why it refuses all reads, or null. */
  readonly whyNoReads?: string | null;
  readonly appliedIndex: Index;
  readonly lastIndex: Index;
  /** Term of the entry at lastIndex. */
  readonly lastTerm: Term;
  readonly firstIndex: Index;
  readonly snapshotIndex: Index;
  readonly clusterTime: number;
  /**
   * 16 hex digits, over state machine, sessions and cluster time at appliedIndex. Empty if it would
   * pause the member: a definition hashes its whole state.
   */
  readonly stateDigest: string;
  readonly stateBytes: number;
  /** Its state machine, such as `store` or `class:Bank`. A member of 0.10.0 names none. */
  readonly machineIdentity?: string;
  /** Present if the member runs a machine of `defineMachine`. */
  readonly machine?: MachineInfo;
  /** Present if that machine has tables. */
  readonly rows?: {
    /** The `version` of the definition that the rows have; 0 in a new cluster. */
    readonly version: number;
    /** Null unless this member runs a later version. `rows` counts those that it has tried. */
    readonly dryRun: {
      readonly status: 'running' | 'passed' | 'failed';
      readonly rows: number;
    } | null;
    /** Why its version of the machine cannot serve these rows, or null if it can. */
    readonly whyNoQueries: string | null;
    /** Empty while the rows cannot be read. */
    readonly tables: readonly TableStatus[];
    /** The names of the stored fields. */
    readonly fields: readonly string[];
    /** How its machine differs from the rows. */
    readonly differences: {
      /** The unique indexes that it lacks, such as `users.email`. */
      readonly lackedIndexes: readonly string[];
      /** The indexes for which its functions give other keys than the rows have. */
      readonly editedIndexes: readonly string[];
      readonly lackedTables: readonly string[];
      readonly lackedFields: readonly string[];
    };
    /** Since this member started. Commands and timers run on the leader only. */
    readonly handlers: readonly HandlerStatus[];
    /** How often this member has terminated running code. */
    readonly hardStops: number;
    /** Null while the rows cannot be read. */
    readonly effects: EffectsStatus | null;
    /** Null while the rows cannot be read. */
    readonly builtIn: BuiltInStatus | null;
    /** The subscribers that this member serves. */
    readonly liveQueries: number;
  };
  /** The last index at which another member had the same state; 0 if none. */
  readonly comparedIndex: number;
  /** What can make a user's machine differ between hosts. */
  readonly host?: { readonly node: string; readonly timeZone: string; readonly locale: string };
  /** Describes damage to this member's data. Null if there is none. */
  readonly damaged: string | null;
  /**
   * Explains why this initial member may not vote until the cluster has bootstrapped. Null if it is
   * not waiting for that.
   */
  readonly founding: string | null;
  /**
   * Explains why the cluster cannot count on the vote that this member has asked for. Null if it
   * can, or if the member asks for none.
   */
  readonly joining: string | null;
  /** Address of its status page, `host:port`. Empty if it has none. */
  readonly httpAddress: string;
  /** Its problems, the oldest first. */
  readonly problems: readonly Problem[];
  readonly configuration: Configuration;
  /** Index of the entry that holds the configuration. */
  readonly configurationIndex: Index;
  /** On the leader, one for each other member; elsewhere empty. */
  readonly progress: readonly MemberProgress[];
  /** True if the member is a voter in a configuration that may be in force. */
  readonly isElectable: boolean;
  /**
   * The current random election timeout, and the time since a leader was last heard, ms; 0 on the
   * leader.
   */
  readonly electionTimeout: number;
  readonly electionElapsed: number;
  /** ms since the member started. */
  readonly uptime: number;
}

/**
 * An uncommitted configuration may be lost with its leader, so decisions about members need a
 * committed one.
 */
export function isConfigurationCommitted(
  status: Pick<MemberStatus, 'configurationIndex' | 'lastIndex' | 'commitIndex'>,
): boolean {
  return (status.configurationIndex ?? status.lastIndex) <= status.commitIndex;
}

export interface MemberProgress {
  readonly id: MemberId;
  readonly matchIndex: Index;
  readonly nextIndex: Index;
  readonly state: 'probe' | 'replicate' | 'snapshot';
}
