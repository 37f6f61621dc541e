/**
 * The type of a fault in a scenario that is written in TypeScript. A misspelt key does not compile.
 * A test compares these names with the faults' schemas.
 */
import type { SHAPES } from '../faults/partition.ts';
import type { TARGET_WORDS } from '../faults/target.ts';

/**
 * Editors suggest these strings. Other values also compile, because a string held in a variable has
 * the type `string`. They are validated when the scenario is read.
 */
type Suggested<Word> = Word | readonly Word[] | NonNullable<unknown> | null | undefined;

type Target = (typeof TARGET_WORDS)[number] | `n${1 | 2 | 3 | 4 | 5}`;
type Shape = (typeof SHAPES)[number];

/** The faults and parameters whose value is a target. */
type TargetKey =
  | 'hold'
  | 'late-messages'
  | 'crash'
  | 'pause'
  | 'peer-down'
  | 'slow'
  | 'wipe'
  | 'amnesia'
  | 'campaign'
  | 'clock-drift'
  | 'clock-step'
  | 'clock-freeze'
  | 'disk-stall'
  | 'disk-slow'
  | 'disk-full'
  | 'state-limit'
  | 'disk-error'
  | 'fsync-failure'
  | 'short-read'
  | 'bit-rot'
  | 'record-rot'
  | 'state-rot'
  | 'memory-rot'
  | 'misdirected-write'
  | 'stale-read'
  | 'old-copy'
  | 'old-store'
  | 'lost-store'
  | 'remove'
  | 'promote'
  | 'demote'
  | 'replace'
  | 'update'
  | 'reconfigure'
  | 'snapshot'
  | 'accept-state'
  | 'backup'
  | 'clients-cut'
  | 'slow-answers'
  | 'reboots'
  | 'hang'
  | 'crash-in-write'
  | 'wall-clock-step'
  | 'connection-reset'
  | 'connection-drop'
  | 'dns-slow'
  | 'dns-failure'
  | 'failover'
  | 'crash-again'
  | 'rolling-restart'
  | 'old-messages'
  | 'transfer'
  | 'isolate'
  | 'heal'
  | 'restart'
  | 'target'
  | 'around'
  | 'into'
  | 'from'
  | 'to';

type OtherFault =
  | 'network'
  | 'clog'
  | 'swizzle'
  | 'crash-all'
  | 'add'
  | 'joint-change'
  | 'interrupt-joint'
  | 'concurrent-changes'
  | 'mistaken-request'
  | 'stranded'
  | 'client-storm'
  | 'interrupt'
  | 'slow-handlers'
  | 'traffic-cut'
  | 'commit-cut'
  | 'election-cut'
  | 'clients-frozen'
  | 'switches'
  | 'wrong-state'
  | 'own';

type OtherParameter =
  | 'after'
  | 'again'
  | 'age'
  | 'alarm'
  | 'bandwidth'
  | 'by'
  | 'capacity'
  | 'changes'
  | 'clients'
  | 'code'
  | 'compact'
  | 'connections'
  | 'corrupt'
  | 'count'
  | 'delay'
  | 'direction'
  | 'disk'
  | 'drift'
  | 'drop'
  | 'duplicate'
  | 'factor'
  | 'fraction'
  | 'groups'
  | 'of'
  | 'how'
  | 'kind'
  | 'lag'
  | 'late'
  | 'latency'
  | 'leave'
  | 'length'
  | 'matching'
  | 'message'
  | 'name'
  | 'nth'
  | 'operation'
  | 'paused'
  | 'peerAddress'
  | 'port'
  | 'power'
  | 'priority'
  | 'queueBytes'
  | 'rate'
  | 'rejoin'
  | 'reorder'
  | 'reorderWindow'
  | 'request'
  | 'role'
  | 'settle'
  | 'share'
  | 'side'
  | 'spread'
  | 'stall'
  | 'store'
  | 'tear'
  | 'trigger'
  | 'truncate'
  | 'types'
  | 'unnamed'
  | 'when'
  | 'with'
  | 'within'
  | 'work'
  | 'write';

/**
 * One fault. It has a start time, a duration, and one key that is the fault's name. The fault's
 * parameters are siblings of that key, or nested under it. A time may be a range such as `1s..3s`,
 * and a target may be a list.
 */
export type FaultLineInput = {
  readonly at?: string | 0;
  readonly for?: string | 0;
  /** Repeats the line with this period, at most `times` times, and only before `until`. */
  readonly every?: string;
  readonly times?: number;
  readonly until?: string;
  readonly id?: number;
  readonly partition?: Suggested<Shape | Target>;
  readonly shape?: Suggested<Shape>;
} & { readonly [Key in TargetKey]?: Suggested<Target> } & {
  readonly [Key in OtherFault | OtherParameter]?: unknown;
};
