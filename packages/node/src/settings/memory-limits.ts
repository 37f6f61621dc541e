/**
 * Derives size limits from this process's memory. V8's heap limit is far below the host's memory,
 * and the process dies when the heap is full. So the state gets a share of the heap, and the rest
 * is left for the in-memory log, messages and garbage. Large values live outside the heap, where
 * the memory of the host or container is the limit.
 */
import { constants } from 'node:buffer';
import { totalmem } from 'node:os';
import { getHeapStatistics } from 'node:v8';
import { PRODUCTION } from '../../../replica/src/index.ts';

const MIB = 1024 * 1024;
const HEAP_RESERVE = 128 * MIB;
/** The part of `HEAP_RESERVE` that stands for V8's young generation. */
const YOUNG_GENERATION = 48 * MIB;
const HEAP_SHARE = 0.6;
/**
 * A member's memory peaks during its start, when it holds both the snapshot and the state read from
 * it. This is the peak as a multiple of the state's size, measured with values of 1 kB and 100 kB.
 */
const START_PEAK_FACTOR = 2.5;
const BASE_MEMORY = 200 * MIB;
/**
 * A start reads the whole log, which takes up to three times its size in memory, and about 10 s per
 * gigabyte.
 */
const STORED_SHARE = 1 / 16;

export interface StateLimits {
  /** The default if no other limit is set. */
  readonly maxStateBytes: number;
  readonly maxHeapBytes: number;
  /**
   * The default limit for the log on disk. A follower with a large state needs minutes to receive a
   * snapshot, and then needs all entries written since.
   */
  readonly storedBytes: number;
}

export function stateLimits(heapLimit = usableHeap(), memory = memoryOfProcess()): StateLimits {
  const heapAvailable = Math.max(heapLimit - HEAP_RESERVE, heapLimit / 4);
  const memoryAvailable = Math.max(memory - BASE_MEMORY, memory / 4) / START_PEAK_FACTOR;
  return {
    maxStateBytes: Math.floor(Math.min(heapLimit, memoryAvailable)),
    maxHeapBytes: Math.floor(heapAvailable * HEAP_SHARE),
    storedBytes: Math.max(PRODUCTION.snapshot.storedBytes, Math.floor(memory * STORED_SHARE)),
  };
}

/**
 * A definition's snapshot is one buffer of at most 2 GiB, and is made with a Map of its objects,
 * which holds 2^24.
 */
export function limitsOfDefinition(
  limits: Omit<StateLimits, 'storedBytes'>,
): Omit<StateLimits, 'storedBytes'> {
  return {
    maxStateBytes: Math.min(limits.maxStateBytes, 1024 * MIB),
    maxHeapBytes: Math.min(limits.maxHeapBytes, 1024 * MIB),
  };
}

/**
 * The largest state that this process can load at all. It is well above the limits for writes,
 * because a member that exceeds those must still start, so that data can be deleted.
 */
export function stateCapacity(): { readonly bytes: number; readonly heapBytes: number } {
  const heapLimit = usableHeap();
  return {
    bytes: Math.min(memoryOfProcess() / 2, constants.MAX_LENGTH),
    heapBytes: Math.max(heapLimit - HEAP_RESERVE, heapLimit / 3),
  };
}

/**
 * V8 reports only the sum of both generations, but a state must fit into the old one. Beside a small
 * `--max-old-space-size`, the young generation of 96 MiB would be much of that sum.
 */
function usableHeap(): number {
  const flags = [process.env.NODE_OPTIONS, ...process.execArgv].join(' ');
  const given = [...flags.matchAll(/--max[-_]old[-_]space[-_]size=([1-9]\d*)/g)].at(-1)?.[1];
  const oldGeneration = Number(given ?? Infinity) * MIB;
  return Math.min(getHeapStatistics().heap_size_limit, oldGeneration + YOUNG_GENERATION);
}

/** Memory of the host, or of the container if that is less. */
function memoryOfProcess(): number {
  const total = totalmem();
  const constrained = process.constrainedMemory();
  return constrained > 0 ? Math.min(constrained, total) : total;
}
