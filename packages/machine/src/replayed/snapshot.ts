/**
 * The snapshot of a replayed machine. The first chunk is `['seedraft-machine', format, name,
 * version, heapBytes]`, and the others are the bytes of the state (values/cbor.ts).
 */
import { assertReadable, MARK, SnapshotError, writerOf } from '../snapshot.ts';
import type { Spec } from '../spec.ts';
import { decodeState, encodeStateWithFormat } from '../values/cbor.ts';
import { unwrapReferences } from '../values/wrapped-references.ts';

const CHUNK_BYTES = 64 * 1024;

/** Encodes the state at once. Throws UnstorableError. */
export function chunksOf(
  spec: Spec,
  state: object,
  heapBytes: number,
  keepsOverlaps: boolean,
): Iterator<unknown> {
  const { bytes, format } = encodeStateWithFormat(state, keepsOverlaps);
  const chunks: unknown[] = [[MARK, format, spec.name, spec.version, heapBytes]];
  for (let at = 0; at < bytes.byteLength; at += CHUNK_BYTES) {
    chunks.push(bytes.subarray(at, at + CHUNK_BYTES));
  }
  return chunks.values();
}

/**
 * The first chunk stands for the whole state; that of 0.3.0 does not tell. Its estimate errs on the
 * high side, and a member that held the state must not refuse to load it.
 */
export function heapBytesIn(chunk: unknown): number {
  return Array.isArray(chunk) ? (chunk[4] ?? 0) / 2 : 0;
}

/** `state` decodes the state, and migrates it if an earlier `version` wrote it. */
export function readSnapshot(
  spec: Spec,
  [head, ...parts]: Iterable<unknown>,
): { readonly version: number; state(): unknown } {
  const version = versionIn(spec, head);
  const state = (): unknown => {
    const written = readWritten(parts);
    return version === spec.version ? written : spec.migrate!(written, version);
  };
  return { version, state };
}

/** The state in all chunks but the first, as it was written. */
export function readWritten(parts: readonly unknown[]): unknown {
  return decodeState(joined(parts as readonly Uint8Array[]));
}

/** Checks that the state in these chunks can be restored, or throws AmbiguousReferences. */
export function assertRestorable(chunks: Iterable<unknown>): void {
  const parts: unknown[] = [];
  for (const chunk of chunks) {
    // Tables may be larger than the memory, and have no such references.
    if (parts.length === 0 && writerOf(chunk)?.hasTables) return;
    parts.push(chunk);
  }
  unwrapReferences(joined(parts.slice(1) as Uint8Array[]));
}

function joined(parts: readonly Uint8Array[]): Uint8Array {
  const bytes = new Uint8Array(parts.reduce((sum, part) => sum + part.length, 0));
  let at = 0;
  for (const part of parts) {
    bytes.set(part, at);
    at += part.length;
  }
  return bytes;
}

/** Reads the version from a snapshot's first chunk. Throws if this definition cannot open it. */
function versionIn(spec: Spec, head: unknown): number {
  assertReadable({}, head);
  const { version } = writerOf(head)!;
  const versions = `the snapshot has version ${version}, but the definition has version ${spec.version}`;
  if (version > spec.version)
    throw new SnapshotError(`${versions}: start version ${version} or later`);
  if (version < spec.version && spec.migrate === undefined) {
    throw new SnapshotError(`${versions}: add migrate: (state, version) => ... to its definition`);
  }
  return version;
}
