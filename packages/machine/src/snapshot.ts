/**
 * Identifies the definition that wrote a snapshot. With or without tables, the first chunk begins
 * with `['seedraft-machine', format, name, version]`.
 */
import { HAS_NO_TABLES, HAS_TABLES, type MachineInfo } from '../../replica/src/index.ts';

export const MARK = 'seedraft-machine';
/** See tables/rows/snapshot.ts. */
export const TABLES_FORMAT = 3;
const FORMATS: readonly unknown[] = [1, 2, TABLES_FORMAT];

/** A definition cannot open a snapshot that another one wrote. */
export class SnapshotError extends Error {}

/** The machine that wrote a snapshot with this first chunk, or null if it was no definition. */
export function writerOf(head: unknown): Writer | null {
  const [mark, format, name, version] = Array.isArray(head) ? head : [];
  return mark === MARK
    ? { name, version, ...(format === TABLES_FORMAT && { hasTables: true }) }
    : null;
}

type Writer = Pick<MachineInfo, 'name' | 'version' | 'hasTables'>;

/** Checks by its first chunk that a snapshot has a format that this definition reads, or throws. */
export function assertReadable(own: Pick<Writer, 'hasTables'>, head: unknown): void {
  const [mark, format] = Array.isArray(head) ? head : [];
  if (mark !== MARK) {
    throw new SnapshotError(
      'the snapshot was not written by a machine of defineMachine: start the machine that wrote it',
    );
  }
  if (!FORMATS.includes(format))
    throw new SnapshotError(
      `the snapshot has format ${format}, which this version cannot read: upgrade seedraft`,
    );
  if ((format === TABLES_FORMAT) !== (own.hasTables === true)) {
    throw new SnapshotError(`the snapshot ${own.hasTables ? HAS_NO_TABLES : HAS_TABLES}`);
  }
}
