/**
 * Verifies a generation before LevelDB may open it: its identity, the verdict of recovery on its
 * bytes, and whether the two belong together. Every use of a member's data begins with this check,
 * which changes nothing.
 */
import path from 'node:path';
import type { Configuration, MemberId, SnapshotMetadata } from '../../../core/src/index.ts';
import type { Scan } from '../format/engine.ts';
import { scanLevelDirectory } from '../leveldb-reader/scan.ts';
import { recover, type Verdict } from '../recovery/recovery.ts';
import { RealDirectory } from './files.ts';
import { type Identity, readIdentity } from './identity.ts';
import { type Refused, refused } from './refusal.ts';
import { remedyFor } from './remedy.ts';

/** Verdicts after which the member may start. */
export type Usable = Extract<Verdict, { outcome: 'intact' | 'repairable' }>;

export interface Verified {
  readonly outcome: 'verified';
  readonly identity: Identity;
  /** True if both copies of IDENTITY can be read. */
  readonly isIdentityWhole: boolean;
  readonly scan: Scan;
  /** `empty`: there is a join request, but no database yet. */
  readonly verdict: Usable | Extract<Verdict, { outcome: 'empty' }>;
}

/**
 * Verifies the generation in `folder`. `rowsOf` returns the state in a member's rows; see
 * `recover`.
 */
export function verify(
  folder: string,
  rowsOf?: (incarnation: string) => SnapshotMetadata | null,
): Verified | Refused {
  const read = readIdentity(folder);
  if (read.status === 'newer') {
    return refused(
      'FORMAT_NEWER',
      `${folder} was written in format ${read.version}, which this version of seedraft cannot read: start the version that wrote it`,
    );
  }
  if (read.status !== 'intact') {
    const how = read.status === 'missing' ? 'missing' : 'unreadable in both copies';
    return damaged(folder, `IDENTITY is ${how}`, null, null);
  }

  const { identity, isWhole: isIdentityWhole } = read;
  const scan = scanLevelDirectory(new RealDirectory(folder));
  const verdict = recover(scan, rowsOf?.(identity.incarnation));
  const refusal = refusalFor(verdict, folder, identity);
  if (refusal !== null) return refusal;
  const usable = verdict as Verified['verdict'];
  return { outcome: 'verified', identity, isIdentityWhole, scan, verdict: usable };
}

/** Converts a verdict to a refusal. Returns null if the member may start or join. */
function refusalFor(verdict: Verdict, folder: string, identity: Identity): Refused | null {
  switch (verdict.outcome) {
    case 'empty':
      if (identity.id === 0) return null;
      return damaged(
        folder,
        `the database and the tail marker (WITNESS) of member ${identity.id} are missing`,
        identity.id,
        null,
      );
    case 'damaged':
      return damaged(folder, verdict.sentence, identity.id, verdict.configuration);
    case 'refused':
      return refused('FORMAT_NEWER', `${folder}: ${verdict.sentence}`);
    case 'intact':
    case 'repairable': {
      const { incarnation } = verdict.member;
      if (identity.id !== 0 && incarnation === identity.incarnation) return null;
      return refused(
        'IDENTITY_MISMATCH',
        `${folder}: the file IDENTITY and the database come from different data directories (incarnations ${identity.incarnation} and ${incarnation}): ` +
          'put back files that belong together, or start the member with an empty directory and --join',
      );
    }
  }
}

function damaged(
  folder: string,
  what: string,
  id: MemberId | null,
  configuration: Configuration | null,
): Refused {
  const remedy = remedyFor(path.dirname(folder), id, configuration);
  return refused('DIRECTORY_DAMAGED', `${folder}: ${what}. ${remedy}`);
}
