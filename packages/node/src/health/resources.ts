/**
 * Problems with limited resources: disk space, slow disks, the size limit of the state, and client
 * connections. This code only reports them; the limits are enforced elsewhere.
 */
import type { Raft } from '../../../core/src/index.ts';
import type { StateMachine } from '../../../replica/src/index.ts';
import { freeBytesOf, RESERVE_BYTES } from '../../../store/src/level/index.ts';
import type { ClientConnections } from '../clients/clients.ts';
import type { ReplicaDriver } from '../driver/driver.ts';
import { type ConnectionMetrics, connectionLimit } from '../net/connection-limit.ts';
import type { NodeEnvironment } from '../node-environment.ts';
import type { Clock } from '../runtime/clock.ts';
import type { Problems } from '../runtime/problems.ts';
import { describeBuiltInSize } from './tables.ts';

/** Free space on the volume of the data directory. */
export interface DiskSpace {
  readonly directory: string;
  readonly freeBytes: number;
}

export interface Resources {
  readonly clock: Clock;
  /** Returns the free space, or null if the storage is not on a volume. */
  space(): DiskSpace | null;
  /** Whether this member leads, and refuses growth for lack of disk space. */
  lacksHeadroom?(): boolean;
  /** How long entries have waited for the disk without progress, in ms; 0 if none are waiting. */
  writeAge(): number;
  stateBytes(): number;
  /** The part of the state on the JavaScript heap. */
  heapBytes(): number;
  readonly maxStateBytes: number;
  readonly maxHeapBytes: number;
  /** Returns sentences that describe what the state holds besides the user's data. */
  describeState?(): readonly string[];
  /** Describes recent refusals of clients at a limit of connections, or returns null. */
  refusesClients(): string | null;
}

const MIB = 1024 * 1024;
/** DISK_LOW is raised when less than this is free beyond the reserve and the size of a snapshot. */
const LOW_SPACE_MARGIN = 192 * MIB;
/** Time after which a write counts as slow, ms. */
const SLOW_WRITE_MS = 5000;
/**
 * A problem is cleared only after it has been absent for this long, in ms, so that a flapping one
 * is reported once.
 */
const CLEAR_AFTER_MS = 10_000;
const NEAR_LIMIT_SHARE = 0.85;

/** Current use and limits. */
export interface ResourceMetrics {
  /** Free space on the data volume, or null if the storage is not on a volume. */
  readonly diskFreeBytes: number | null;
  readonly maxStateBytes: number;
  readonly stateHeapBytes: number;
  readonly maxStateHeapBytes: number;
  readonly places: ConnectionMetrics;
}

export interface ResourceWatch {
  /** Explains why writes are refused. Returns null if the disk has enough space. */
  whyFull(): string | null;
  metrics(): ResourceMetrics;
}

export function watchResources(
  environment: NodeEnvironment,
  machine: StateMachine,
  driver: () => ReplicaDriver,
  clients: ClientConnections,
): ResourceWatch {
  const { options, settings, runningClock: clock, problems, isDiskNearlyFull } = environment;
  const space = () => (options.storage === undefined ? spaceOf(options.directory) : null);
  watchAll(problems, {
    ...settings,
    clock,
    space,
    lacksHeadroom: () => isDiskNearlyFull() && driver().replica.raft.role === 'leader',
    writeAge: writeAge(clock, () => driver().replica.raft),
    stateBytes: () => driver().replica.stateBytes,
    heapBytes: () => machine.heapBytes?.() ?? 0,
    describeState: () => describeBuiltInSize(machine),
    refusesClients: () => connectionLimit().problem() ?? clients.problem(),
  });
  problems.watch(
    'CLIENTS_SLOW',
    debounced(
      clock,
      withFirstMessage(() => clients.slowness()),
    ),
  );

  return {
    whyFull: () => diskFull(space()),
    metrics: () => ({
      diskFreeBytes: space()?.freeBytes ?? null,
      maxStateBytes: settings.maxStateBytes,
      stateHeapBytes: machine.heapBytes?.() ?? 0,
      maxStateHeapBytes: settings.maxHeapBytes,
      places: connectionLimit().metrics,
    }),
  };
}

export function watchAll(problems: Problems, resources: Resources): void {
  const { clock } = resources;
  const withContents = (problem: string | null): string | null =>
    problem && [problem, ...(resources.describeState?.() ?? [])].join(' ');
  const checks = {
    DISK_FULL: withFirstMessage(() => diskFull(resources.space())),
    DISK_LOW: withFirstMessage(() => diskLow(resources.space(), resources.stateBytes())),
    DISK_SLOW: () => diskSlow(resources.space(), resources.writeAge()),
    STATE_LIMIT: () => withContents(stateAtLimit(resources)),
    STATE_NEAR_LIMIT: () => withContents(stateNearLimit(resources)),
    CLIENTS_REFUSED: () => resources.refusesClients(),
  };

  for (const [code, check] of Object.entries(checks)) {
    problems.watch(code as keyof typeof checks, debounced(clock, check));
  }
}

export function writeAge(clock: Clock, raft: () => Raft): () => number {
  // No index is negative, so the first call starts the clock.
  let written = -1;
  let since = 0;
  return () => {
    const { durableIndex, lastIndex } = raft().status();
    if (durableIndex !== written || durableIndex >= lastIndex) since = clock.now();
    written = durableIndex;
    return clock.now() - since;
  };
}

/**
 * Returns the free space, or null if it is unknown. The store then reports errors when it writes.
 */
function spaceOf(directory: string): DiskSpace | null {
  try {
    return { directory, freeBytes: freeBytesOf(directory) };
  } catch {
    return null;
  }
}

function diskFull(space: DiskSpace | null): string | null {
  if (space === null || space.freeBytes >= RESERVE_BYTES) return null;
  return (
    `The disk is full: the volume of ${space.directory} has ${mebibytes(space.freeBytes)} free, and below ${mebibytes(RESERVE_BYTES)} nothing is written. ` +
    'This member accepts no writes, does not vote and cannot lead. Free space or enlarge the volume; the member then continues by itself.'
  );
}

function diskLow(space: DiskSpace | null, stateBytes: number): string | null {
  if (space === null || space.freeBytes < RESERVE_BYTES) return null;
  if (space.freeBytes >= RESERVE_BYTES + LOW_SPACE_MARGIN + stateBytes) return null;
  return (
    `The disk is nearly full: the volume of ${space.directory} has ${mebibytes(space.freeBytes)} free. Below ${mebibytes(RESERVE_BYTES)} this member accepts no ` +
    'writes, and a snapshot needs space for the whole state. Free space or enlarge the volume.'
  );
}

function diskSlow(space: DiskSpace | null, age: number): string | null {
  const isFull = space !== null && space.freeBytes < RESERVE_BYTES;
  if (isFull || age < SLOW_WRITE_MS) return null;
  return (
    `The disk is slow: writes have been waiting for more than ${SLOW_WRITE_MS / 1000} s. Until they are done, this member neither leads nor acknowledges entries. ` +
    'Check the volume, and which other processes use it.'
  );
}

const LARGER_HEAP = 'give every member a larger heap: NODE_OPTIONS=--max-old-space-size=MEGABYTES';

function stateAtLimit(resources: Resources): string | null {
  if (resources.lacksHeadroom?.())
    return `The volume of ${resources.space()?.directory} is nearly full: only reads and deletions are accepted. Delete data, free space or enlarge the volume.`;
  const limit = limitBeyond(resources, 1);
  if (limit === null) return null;
  return `The state has reached ${limit.name}: only reads and deletions are accepted. Delete data, or ${limit.remedy}.`;
}

function stateNearLimit(resources: Resources): string | null {
  const limit = limitBeyond(resources, NEAR_LIMIT_SHARE);
  if (limit === null || limitBeyond(resources, 1) !== null) return null;
  return (
    `The state has passed ${NEAR_LIMIT_SHARE * 100} % of ${limit.name}, beyond which only reads and deletions are accepted. Delete data, ` +
    `or ${limit.remedy}.`
  );
}

/** Returns the limit that the state has used more than `share` of, if any. */
function limitBeyond(
  { maxStateBytes, maxHeapBytes, ...state }: Resources,
  share: number,
): { readonly name: string; readonly remedy: string } | null {
  if (state.stateBytes() > share * maxStateBytes) {
    const remedy = 'raise --max-state (maxStateBytes of createNode) on every member';
    return { name: `its limit of ${mebibytes(maxStateBytes)}`, remedy };
  }
  if (state.heapBytes() > share * maxHeapBytes) {
    const name = `its share of the JavaScript heap, ${mebibytes(maxHeapBytes)}`;
    return { name, remedy: LARGER_HEAP };
  }
  return null;
}

/**
 * Keeps a problem's first message while it lasts. Free space changes constantly, and each new
 * message would be logged.
 */
function withFirstMessage(check: () => string | null): () => string | null {
  let message: string | null = null;
  return () => {
    const found = check();
    message = found === null ? null : (message ?? found);
    return message;
  };
}

/** Debounces a check: the problem is cleared only after it has been absent for a while. */
function debounced(clock: Clock, check: () => string | null): () => string | null {
  let message: string | null = null;
  let seenAt = 0;
  return () => {
    const found = check();
    const now = clock.now();
    if (found !== null) {
      message = found;
      seenAt = now;
    } else if (now - seenAt >= CLEAR_AFTER_MS) {
      message = null;
    }
    return message;
  };
}

function mebibytes(bytes: number): string {
  return bytes < MIB ? `${Math.floor(bytes / 1024)} KiB` : `${Math.floor(bytes / MIB)} MiB`;
}
