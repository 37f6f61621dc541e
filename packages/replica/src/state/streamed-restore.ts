/**
 * Gives a snapshot to a class whose `restore` is a generator, while its bytes are being read.
 *
 * The checksum of a snapshot is known only after its last byte. So an error is kept until then: if
 * the bytes are damaged, the reader reports that instead, and never calls `end`.
 */
import type { StateMachine } from '../contract/ports.ts';
import { MACHINE, type Piece, PieceReader } from '../contract/snapshot-stream.ts';
import type { SnapshotMeter } from '../rows/capacity.ts';
import { RestoreSteps } from './restore-steps.ts';

/** The part of a restore that concerns the rest of the replicated state. */
interface Head {
  /** Throws if this version cannot read what follows the piece. */
  check(piece: Piece): void;
  /** Gets the header and the sessions, once the class has the whole state. */
  restore(pieces: readonly Piece[]): void;
}

export class StreamedRestore {
  readonly #pieces: PieceReader;
  readonly #steps: RestoreSteps;
  readonly #meter: SnapshotMeter;
  readonly #head: Head;
  readonly #headPieces: Piece[] = [];
  #failure: { readonly thrown: unknown } | null = null;

  constructor(machine: StateMachine, size: number, meter: SnapshotMeter, head: Head) {
    this.#pieces = new PieceReader(size);
    this.#steps = new RestoreSteps(machine);
    this.#meter = meter;
    this.#head = head;
  }

  take(bytes: Uint8Array): void {
    if (this.#failure !== null) return;
    try {
      for (const piece of this.#pieces.take(bytes)) this.#takePiece(piece);
    } catch (thrown) {
      this.#failure = { thrown };
    }
  }

  /** Called after the last bytes, once their checksum is verified. */
  end(): void {
    if (this.#failure !== null) throw this.#failure.thrown;
    this.#pieces.end();
    this.#steps.end();
    this.#head.restore(this.#headPieces);
  }

  abandon(): void {
    this.#steps.abandon();
  }

  #takePiece(piece: Piece): void {
    if (piece.kind === MACHINE) {
      this.#meter.addChunk(piece.value);
      this.#steps.take(piece.value);
    } else {
      this.#head.check(piece);
      this.#headPieces.push(piece);
    }
  }
}
