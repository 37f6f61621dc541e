/**
 * Detects that a state will not fit into memory before it is loaded, since V8 would kill the
 * process.
 */
import { ownsDirectory, streamsRestore } from '../contract/classes.ts';
import type { StateMachine } from '../contract/ports.ts';
import { MACHINE, PieceReader } from '../contract/snapshot-stream.ts';
import { MemberStopped } from '../contract/stopped.ts';

/** The largest snapshot that a process can load, and the largest `machine.heapBytes` afterwards. */
export interface Capacity {
  readonly bytes: number;
  readonly heapBytes: number;
}

export const UNLIMITED: Capacity = { bytes: Infinity, heapBytes: Infinity };

/**
 * Adds up a snapshot's size. Both methods throw MemberStopped (STATE_TOO_LARGE) beyond the
 * capacity.
 */
export class SnapshotMeter {
  readonly #machine: StateMachine;
  readonly #capacity: Capacity;
  #bytes = 0;
  #heapBytes = 0;

  constructor(machine: StateMachine, capacity: Capacity) {
    this.#machine = machine;
    this.#capacity = capacity;
  }

  addBytes(bytes: number): void {
    this.#bytes += bytes;
    if (this.#bytes <= this.#capacity.bytes) return;
    throw this.#tooLarge(`${mebibytes(this.#capacity.bytes)} of memory`, 'more memory');
  }

  addChunk(chunk: unknown): void {
    this.#heapBytes += this.#machine.heapBytesOfChunk?.(chunk) ?? 0;
    if (this.#heapBytes <= this.#capacity.heapBytes) return;
    throw this.#tooLarge(
      `${mebibytes(this.#capacity.heapBytes)} of the JavaScript heap`,
      'a larger heap (NODE_OPTIONS=--max-old-space-size=MEGABYTES)',
    );
  }

  #tooLarge(available: string, remedy: string): MemberStopped {
    const onDisk =
      this.#machine.disk === undefined
        ? ''
        : "with --state disk (state: 'disk' of createNode), or ";
    const inChunks = needsStreaming(this.#machine) ? ', or make restore a generator' : '';
    return new MemberStopped(
      'STATE_TOO_LARGE',
      `The state does not fit into memory: it needs more than the ${available} that this member has for it. ` +
        `No data is lost. Start the member ${onDisk}with ${remedy}${inChunks}.`,
    );
  }
}

const needsStreaming = (machine: StateMachine): boolean =>
  ownsDirectory(machine) && !streamsRestore(machine);

/** Whether the snapshot with these bytes stays within a capacity. Holds one part at a time. */
export function snapshotFits(
  parts: Iterable<Uint8Array>,
  machine: StateMachine,
  capacity: Capacity,
): boolean {
  const meter = new SnapshotMeter(machine, capacity);
  const pieces = new PieceReader();
  try {
    for (const part of parts) {
      meter.addBytes(part.length);
      for (const { kind, value } of pieces.take(part)) if (kind === MACHINE) meter.addChunk(value);
    }
    return true;
  } catch (thrown) {
    if (thrown instanceof MemberStopped) return false;
    throw thrown;
  }
}

const mebibytes = (bytes: number): string => `${Math.floor(bytes / (1024 * 1024))} MiB`;
