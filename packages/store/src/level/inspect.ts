/**
 * Inspects the directory of a member that is running, or that no longer starts, without locking it.
 * The log is read from a copy and checked as at a start, and nothing is repaired. Tables never
 * change, so they are hard-linked where the file system allows it.
 */
import { copyFileSync, mkdtempDisposableSync, readdirSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import type { SnapshotMetadata } from '../../../core/src/index.ts';
import type { RecoveredMember } from '../../../replica/src/index.ts';
import { TAIL_MARKER_FILE } from '../format/tail-marker.ts';
import { scanLevelDirectory } from '../leveldb-reader/scan.ts';
import { recover, type Verdict } from '../recovery/recovery.ts';
import { examineRows, stampOfRows } from './examine-rows.ts';
import { bytesBelow, RealDirectory, tryLink } from './files.ts';
import { findGeneration, generationPath } from './generation.ts';
import { IDENTITY_FILE, type Identity, readIdentity } from './identity.ts';
import { codeOf, type Refused, refusalOf } from './refusal.ts';
import { remedyFor } from './remedy.ts';

export type Inspection =
  | { readonly outcome: 'empty' }
  | {
      readonly outcome: 'found';
      /** The folder of the current generation. */
      readonly place: string;
      readonly bytesOnDisk: number;
      /** The identity, or null if it cannot be read. */
      readonly identity: Identity | null;
      /** The verdict of a start. */
      readonly verdict: Verdict['outcome'];
      /** Describes the damage and what a start would do about it; '' if there is none. */
      readonly sentence: string;
      /** The recovered state, or null if the member could not start. */
      readonly member: RecoveredMember | null;
    }
  | Refused;

/** A running member may replace a table or the whole generation while it is being copied. */
const ATTEMPTS = 10;

/** Inspects a directory without changing it. It may be in use. */
export function inspectDirectory(directory: string): Inspection {
  try {
    for (let attempt = 1; ; attempt += 1) {
      const { newest } = findGeneration(directory);
      if (newest === 0) return { outcome: 'empty' };
      try {
        return inspect(generationPath(directory, newest));
      } catch (thrown) {
        if (codeOf(thrown) !== 'ENOENT' || attempt === ATTEMPTS) throw thrown;
      }
    }
  } catch (thrown) {
    return refusalOf(thrown, directory);
  }
}

function inspect(folder: string): Inspection {
  using temporary = mkdtempDisposableSync(path.join(tmpdir(), 'seedraft-inspect-'));
  const copy = temporary.path;
  const directory = path.dirname(folder);
  const stamp = stampOfRows(directory);
  copyFiles(folder, copy);

  const read = readIdentity(copy);
  const identity = read.status === 'intact' ? read.identity : null;
  const rows = identity === null ? undefined : rowsIfAtRest(directory, identity, stamp);
  const verdict = recover(scanLevelDirectory(new RealDirectory(copy)), rows);
  const remedy =
    verdict.outcome === 'damaged'
      ? `. ${remedyFor(directory, identity?.id ?? null, verdict.configuration)}`
      : '';

  return {
    outcome: 'found',
    place: folder,
    bytesOnDisk: bytesBelow(folder),
    identity,
    verdict: verdict.outcome,
    sentence: 'sentence' in verdict ? `${verdict.sentence}${remedy}` : '',
    member: 'member' in verdict ? verdict.member : null,
  };
}

/**
 * Examines the rows in place, since they are too large to copy. Returns undefined if a running
 * member has written to them since `stamp`; it verifies them itself.
 */
function rowsIfAtRest(
  directory: string,
  { incarnation }: Identity,
  stamp: string,
): SnapshotMetadata | null | undefined {
  const isAtRest = (): boolean => stampOfRows(directory) === stamp;
  try {
    const rows = isAtRest() ? examineRows(directory, incarnation) : undefined;
    return isAtRest() ? rows : undefined;
  } catch (thrown) {
    if (isAtRest()) throw thrown;
    return undefined;
  }
}

/**
 * Copies the tail marker first, since the logs that are copied later contain everything that it
 * names. Then the files that name the tables, then the rest. If a table is missing by then, it was
 * replaced, and the copy starts again.
 */
function copyFiles(from: string, to: string): void {
  // Windows lets nobody read the LOCK of a running member.
  const names = readdirSync(from).filter(
    (name) => name !== 'LOCK' && statSync(path.join(from, name)).isFile(),
  );
  const rank = (name: string) => {
    if (name === TAIL_MARKER_FILE || name === IDENTITY_FILE) return 0;
    return name === 'CURRENT' || name.startsWith('MANIFEST') ? 1 : 2;
  };
  for (const name of names.sort((one, other) => rank(one) - rank(other))) {
    const [source, target] = [path.join(from, name), path.join(to, name)];
    // Windows may refuse to delete a link to a table that a running member has open.
    if (name.endsWith('.ldb') && process.platform !== 'win32' && tryLink(source, target)) continue;
    copyFileSync(source, target);
  }
}
