/**
 * Computes size limits from the memory of this process. V8's heap has its own limit, far below the
 * memory of the host, and the process ends when it is full. So the state gets a share of the heap,
 * and the rest is for the log in memory, messages and garbage. Large values lie outside the heap,
 * where the memory of the host or container is the limit.
 */
import { constants } from 'node:buffer';
import { totalmem } from 'node:os';
import { getHeapStatistics } from 'node:v8';

const MIB = 1024 * 1024;
const BESIDE_STATE = 128 * MIB;
const SHARE = 0.6;
/**
 * A member needs most memory while it starts: for its snapshot, the state read from it, and itself.
 * Measured with values of 1 kB and 100 kB.
 */
const STATES_AT_START = 2.5;
const MEMBER_ITSELF = 200 * MIB;
/**
 * A start reads the log, which takes up to three times its size in memory, and 10 s for a gigabyte.
 */
const MIN_STORED = 256 * MIB;
const STORED_SHARE = 1 / 16;

export interface StateLimits {
  /** The default if no other limit is set. */
  readonly maxStateBytes: number;
  readonly maxHeapBytes: number;
  /**
   * Default for the log on the disk: a follower with a large state needs minutes for a snapshot,
   * and then all entries since.
   */
  readonly storedBytes: number;
}

export function stateLimits(
  heapLimit = getHeapStatistics().heap_size_limit,
  memory = memoryOfProcess(),
): StateLimits {
  const room = Math.max(heapLimit - BESIDE_STATE, heapLimit / 4);
  const beside = Math.max(memory - MEMBER_ITSELF, memory / 4) / STATES_AT_START;
  return {
    maxStateBytes: Math.floor(Math.min(heapLimit, beside)),
    maxHeapBytes: Math.floor(room * SHARE),
    storedBytes: Math.max(MIN_STORED, Math.floor(memory * STORED_SHARE)),
  };
}

/**
 * The largest state that this process can load at all. It lies well above the limits for writes: a
 * member that is beyond those must start, so that data can be deleted.
 */
export function stateCapacity(): { readonly bytes: number; readonly heapBytes: number } {
  const heapLimit = getHeapStatistics().heap_size_limit;
  return {
    bytes: Math.min(memoryOfProcess() / 2, constants.MAX_LENGTH),
    heapBytes: Math.max(heapLimit - BESIDE_STATE, heapLimit / 3),
  };
}

/** Memory of the host, or of the container if that is less. */
function memoryOfProcess(): number {
  const total = totalmem();
  const constrained = process.constrainedMemory();
  return constrained > 0 ? Math.min(constrained, total) : total;
}
