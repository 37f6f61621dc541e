/**
 * Inspects a directory without locking it, for people who examine a member that runs, or that no
 * longer starts. The log is read from a copy, everything is judged as at a start, and nothing is
 * repaired. Tables are hard links where the file system allows it, since they never change.
 */
import { copyFileSync, linkSync, mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import type { SnapshotMetadata } from 'seedraft/core';
import type { RecoveredMember } from 'seedraft/replica';
import { TAIL_MARKER_FILE } from '../format/tail-marker.ts';
import { scanLevelDirectory } from '../leveldb-reader/scan.ts';
import { recover, type Verdict } from '../recovery/recovery.ts';
import { examineRows, stampOfRows } from './examine-rows.ts';
import { bytesBelow, RealDirectory } from './files.ts';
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
      /** Null if it cannot be read. */
      readonly identity: Identity | null;
      /** The verdict of a start. */
      readonly verdict: Verdict['outcome'];
      /** Describes the damage and what a start would do about it; '' if there is none. */
      readonly sentence: string;
      /** Null unless the member could start. */
      readonly member: RecoveredMember | null;
    }
  | Refused;

/** A running member may replace a table or the whole generation while it is being copied. */
const ATTEMPTS = 10;

/** Changes nothing; the directory may be in use. */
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

function inspect(place: string): Inspection {
  const copy = mkdtempSync(path.join(tmpdir(), 'seedraft-inspect-'));
  try {
    const directory = path.dirname(place);
    const stamp = stampOfRows(directory);
    copyFiles(place, copy);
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
      place,
      bytesOnDisk: bytesBelow(place),
      identity,
      verdict: verdict.outcome,
      sentence: 'sentence' in verdict ? `${verdict.sentence}${remedy}` : '',
      member: 'member' in verdict ? verdict.member : null,
    };
  } finally {
    rmSync(copy, { recursive: true, force: true });
  }
}

/**
 * The rows are too large for a copy. Undefined: a running member has written them since `stamp`,
 * and verifies them itself.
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
 * Copies the witness file first, since the logs that are copied later contain everything that it
 * names. Then the files that name the tables, then the rest. If a table is missing by then, it was
 * replaced, and the copy starts again.
 */
function copyFiles(from: string, to: string): void {
  const names = readdirSync(from).filter((name) => statSync(path.join(from, name)).isFile());
  const rank = (name: string) => {
    if (name === TAIL_MARKER_FILE || name === IDENTITY_FILE) return 0;
    return name === 'CURRENT' || name.startsWith('MANIFEST') ? 1 : 2;
  };
  for (const name of names.sort((one, other) => rank(one) - rank(other))) {
    const [source, target] = [path.join(from, name), path.join(to, name)];
    if (name.endsWith('.ldb') && linked(source, target)) continue;
    copyFileSync(source, target);
  }
}

function linked(source: string, target: string): boolean {
  try {
    linkSync(source, target);
    return true;
  } catch (thrown) {
    // Hard links fail between file systems, and on some of them.
    if (codeOf(thrown) === 'ENOENT') throw thrown;
    return false;
  }
}
