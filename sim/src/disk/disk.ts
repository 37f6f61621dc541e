/**
 * The interface of a simulated member's disk. There are two kinds: `object` stores objects by
 * reference, which is fast, and `bytes` runs the production store over a simulated LevelDB, so that
 * the production code must detect damaged bytes.
 */

import type { RecoveredMember, Row, RowStore, Store } from '../../../packages/replica/src/index.ts';
import type { StoreEvents } from '../../../packages/store/src/index.ts';
import type { DiskFault, RowStep } from '../plan/observer.ts';
import type { DiskKnobs } from '../plan/plan.ts';
import type { Micros } from '../time/clock.ts';
import { Text } from '../violations/text.ts';

/**
 * The functions of the simulated world that a disk needs. Completions become events. Scheduled
 * actions are dropped when the member crashes.
 */
export interface DiskHost extends StoreEvents {
  /** Runs `action` after this many simulated microseconds. */
  after(delay: number, action: () => void): void;
  /** @internal The member's name, for messages. */
  readonly name?: string;
  /** @internal If true, the store is read back and checked after every batch of writes. */
  readonly auditsAll?: boolean;
  /** Whether the member runs a definition with tables. */
  readonly hasTables?: boolean;
  /** Returns a random uint32. Each purpose has its own sequence. */
  draw(purpose: string): number;
}

/** The message for each fault on the disk of member `name`. */
export const DISK_FAULT_MESSAGES = {
  'bit-rot': (name: string) => `a bit flips on the disk of ${name}`,
  'record-rot': (name: string) =>
    `a bit flips in a record of ${name}, and LevelDB gives it new checksums`,
  'state-rot': (name: string) => `a bit flips in the state on the disk of ${name}`,
  'memory-rot': (name: string) => `a bit will flip in an entry that ${name} is about to write`,
  'misdirected-write': (name: string) => `a write of ${name} lands in the wrong place`,
  'stale-read': (name: string) => `${name} will read an older version of a block`,
  'short-read': (name: string) => `a read of ${name} returns too few bytes`,
  'read-error': (name: string) => `a sector of ${name} cannot be read any more`,
  'write-error': (name: string) => `the next write of ${name} fails`,
  'fsync-failure': (name: string) => `the next fsync of ${name} fails and loses the dirty pages`,
} as const;

/** Describes a disk fault, with the member as its subject. */
export function describeDiskFault(
  kind: keyof typeof DISK_FAULT_MESSAGES,
  { name }: { readonly name: string },
): Text {
  return new Text(DISK_FAULT_MESSAGES[kind](name), { members: [name] });
}

/**
 * The result of recovery. For damage, `sentence` names the file, the offset and the missing
 * entries.
 */
export type Recovery =
  | { readonly outcome: 'intact'; readonly member: RecoveredMember }
  /**
   * The newest hard state is proven, but entries are missing: the member starts with its id and
   * `repairUntil`.
   */
  | { readonly outcome: 'repairable'; readonly member: RecoveredMember; readonly sentence: string }
  /** The member must join again with a new id. */
  | { readonly outcome: 'damaged'; readonly sentence: string };

export interface Disk extends Store {
  /** Opens the rows of a state on disk. Returns null if the plan keeps every state in memory. */
  openRows?(): RowStore | null;
  /** The kind of write to the state on disk that is in progress, or null. */
  readonly rowStep: RowStep | null;
  /**
   * Simulates a process crash or a power loss: work in progress is lost, and unsynced data is kept,
   * dropped or torn.
   */
  crash(how: 'kept' | 'dropped' | 'torn' | 'drawn'): void;
  /** Reads everything back with the production code. Called once before each boot. */
  recover(): Recovery;
  /**
   * Copies what is durable now. The returned function rolls the disk back to the copy, between
   * `crash` and `recover`. Absent on a disk without bytes.
   */
  copy?(): () => void;
  /** Injects a fault; false if there was nothing to apply it to. */
  inject(fault: DiskFault): boolean;
  /**
   * For the liveness phase: from now on, every operation takes at most `latency` (the world
   * accelerates those in progress), and there are no stalls, full disks or errors. Damaged bytes
   * stay damaged.
   */
  heal?(latency: Micros): void;
  /** Whether a write is in progress; crashes are then more likely. */
  readonly pending: boolean;
  /** @internal Whether neither the log nor the rows have work in progress. */
  readonly isIdle?: boolean;
  /** @internal Whether the write in progress deletes records. */
  readonly isDeleting?: boolean;
  /** @internal The id of the durable snapshot, if its bytes are stored. */
  readonly storedSnapshot?: string | undefined;
  /** @internal The rows that the disk was given, or null while they are being deleted. */
  readonly storedRows?: ReadonlyMap<string, Row> | null;
  /** @internal Throws if an idle disk holds what the member does not need. */
  audit?(usesRows: boolean): void;
  /** Whether the disk was damaged since the last recovery. */
  readonly tainted: boolean;
  /** Whether an injected read error is still pending after a recovery. */
  readonly willFailRead?: boolean;
}

export interface DiskOptions {
  readonly host: DiskHost;
  readonly knobs: DiskKnobs;
  /** Whether members may have their state on disk. */
  readonly hasRows?: boolean;
  readonly incarnation: string;
  readonly bootstrap: RecoveredMember;
}
