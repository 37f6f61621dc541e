/**
 * The snapshot of a defined machine. The first chunk is `['seedraft-machine', format, name,
 * version]`, and the others are the bytes of the state (values/cbor.ts).
 */
import type { Spec } from './spec.ts';
import { decodeState } from './values/cbor.ts';

const MARK = 'seedraft-machine';
const FORMAT = 1;
const CHUNK_BYTES = 64 * 1024;

/** A definition cannot open a snapshot that another one wrote. */
export class SnapshotError extends Error {}

export function* chunksOf({ name, version }: Spec, state: Uint8Array): Generator<unknown> {
  yield [MARK, FORMAT, name, version];
  for (let at = 0; at < state.length; at += CHUNK_BYTES) yield state.subarray(at, at + CHUNK_BYTES);
}

/** Returns the state, migrated if an earlier version wrote it, and the size of its encoding. */
export function readSnapshot(
  spec: Spec,
  [head, ...parts]: Iterable<unknown>,
): { readonly state: unknown; readonly size: number } {
  const version = versionIn(spec, head);

  const size = (parts as Uint8Array[]).reduce((sum, part) => sum + part.length, 0);
  const bytes = new Uint8Array(size);
  let at = 0;
  for (const part of parts as Uint8Array[]) {
    bytes.set(part, at);
    at += part.length;
  }

  const state = decodeState(bytes);
  return { state: version === spec.version ? state : spec.migrate!(state, version), size };
}

/** The machine that wrote a snapshot with this first chunk, or null if it was no definition. */
export function writerOf(head: unknown): Pick<Spec, 'name' | 'version'> | null {
  const [mark, , name, version] = Array.isArray(head) ? head : [];
  return mark === MARK ? { name, version } : null;
}

/** Throws unless this definition can open a snapshot with this first chunk. */
function versionIn(spec: Spec, head: unknown): number {
  const [mark, format, name, version] = Array.isArray(head) ? head : [];
  if (mark !== MARK) {
    throw new SnapshotError(
      'the snapshot is not of defineMachine: start the machine that wrote it',
    );
  }
  if (format !== FORMAT)
    throw new SnapshotError(`the snapshot has format ${format}: upgrade seedraft`);
  if (name !== null && name !== spec.name) {
    throw new SnapshotError(`the snapshot is of the machine ${name}: start that machine`);
  }

  const versions = `the snapshot has version ${version}, and the machine ${spec.version}`;
  if (version > spec.version)
    throw new SnapshotError(`${versions}: start version ${version} or later`);
  if (version < spec.version && spec.migrate === undefined) {
    throw new SnapshotError(`${versions}: add migrate: (state, version) => ... to its definition`);
  }
  return version;
}
