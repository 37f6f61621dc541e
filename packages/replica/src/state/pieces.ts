/** A state in memory as the pieces of a snapshot, and back. */
import { CodecError } from '../../../codec/src/index.ts';
import { BREACHES } from '../contract/classes.ts';
import type { SnapshotHeader } from '../contract/cluster-state.ts';
import {
  encodePiece,
  HEADER,
  MACHINE,
  type Piece,
  SESSIONS,
  SESSIONS_PER_PIECE,
} from '../contract/snapshot-stream.ts';
import { MachineError } from '../contract/stopped.ts';
import type { SnapshotMeter } from '../rows/capacity.ts';
import type { FrozenSession, Sessions } from '../sessions/sessions.ts';

/**
 * The first chunk is read at once, because a `snapshot` that is a generator function freezes its
 * state only then.
 */
export function piecesOf(
  header: SnapshotHeader,
  sessions: Sessions,
  chunks: Iterator<unknown>,
): Iterator<Uint8Array> {
  const all = pieces(header, sessions.freeze(), chunks.next(), chunks);
  return {
    next: () => all.next(),
    // Not in a `finally` of the generator, which would not run if it was never started.
    return: () => {
      chunks.return?.();
      return all.return(undefined);
    },
  };
}

function* pieces(
  header: SnapshotHeader,
  sessions: readonly FrozenSession[],
  first: IteratorResult<unknown>,
  rest: Iterator<unknown>,
): Generator<Uint8Array, undefined> {
  yield encodePiece(HEADER, header);
  for (let from = 0; from < sessions.length; from += SESSIONS_PER_PIECE) {
    yield encodePiece(SESSIONS, sessions.slice(from, from + SESSIONS_PER_PIECE));
  }
  for (let chunk = first; !chunk.done; chunk = rest.next()) {
    yield encodeChunk(chunk.value);
  }
}

function encodeChunk(chunk: unknown): Uint8Array {
  try {
    return encodePiece(MACHINE, chunk);
  } catch (thrown) {
    if (!(thrown instanceof CodecError)) throw thrown;
    const breach = BREACHES.unencodable('a chunk of the snapshot', thrown.code, thrown.message);
    throw new MachineError(0, breach, { cause: thrown });
  }
}

/** The remaining pieces, beginning with one that was already read. */
export function* machineChunks(
  first: IteratorResult<Piece, undefined>,
  rest: Iterator<Piece, undefined>,
  meter: SnapshotMeter,
): Generator<unknown, undefined> {
  for (let piece = first; !piece.done; piece = rest.next()) {
    meter.addChunk(piece.value.value);
    yield piece.value.value;
  }
}
