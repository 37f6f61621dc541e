/**
 * Creates a data directory: a join request, or a member. It needs an explicit call and exclusive
 * access, and leaves either a complete directory or none.
 */
import type { Configuration } from 'seedraft/core';
import { createDirectory as layOutNew } from '../log/fresh.ts';
import { exclusively } from './exclusive.ts';
import { DurableFiles } from './files.ts';
import { announceFirst, generationPath, makeGeneration, removeReplaced } from './generation.ts';
import { type Identity, readIdentity } from './identity.ts';
import { type Refused, refused } from './refusal.ts';

export type Created = { readonly outcome: 'ok' } | Refused;

/**
 * Records the request to join, with an incarnation of 32 hex digits. Refused if the directory is in
 * use, except by the member with incarnation `over`, which is given up.
 */
export function beginJoin(
  directory: string,
  request: Omit<Identity, 'id'>,
  files = new DurableFiles(),
  over = '',
): Promise<Created> {
  const announce = (): undefined => void announceFirst(files, directory);
  return exclusively(files, directory, announce, async ({ newest }) => {
    if (newest !== 0 && !isHeldBy(directory, newest, over)) return occupied(directory);
    await makeGeneration(files, directory, newest + 1, { ...request, id: 0 }, null);
    removeReplaced(files, directory);
    return { outcome: 'ok' };
  });
}

/**
 * Creates a member: at bootstrap in an empty directory, and for a joiner that has received its id
 * in the directory with its join request. Crash-safe: until the call returns, the directory counts
 * as unchanged.
 */
export function createDirectory(
  directory: string,
  identity: Identity,
  configuration: Configuration,
  files = new DurableFiles(),
): Promise<Created> {
  const announce = (): undefined => void announceFirst(files, directory);
  return exclusively(files, directory, announce, async ({ newest }) => {
    const refusal = newest === 0 ? null : refusalToReplace(directory, newest, identity);
    if (refusal !== null) return refusal;
    const { incarnation } = identity;
    const core = {
      hardState: { term: 0, votedFor: 0 },
      snapshot: null,
      entries: [],
      configuration,
      applied: 0,
      repairUntil: 0,
    };
    const fresh = layOutNew({ incarnation, core }, incarnation);
    await makeGeneration(files, directory, newest + 1, identity, fresh);
    removeReplaced(files, directory);
    return { outcome: 'ok' };
  });
}

/** Null if the directory holds the join request that belongs to this identity. */
function refusalToReplace(directory: string, newest: number, identity: Identity): Refused | null {
  const read = readIdentity(generationPath(directory, newest));
  if (read.status !== 'intact' || read.identity.id !== 0) return occupied(directory);
  const { clusterId, incarnation } = read.identity;
  if (clusterId === identity.clusterId && incarnation === identity.incarnation) return null;
  return refused(
    'IDENTITY_MISMATCH',
    `${directory} was created to join cluster ${clusterId} as incarnation ${incarnation}, ` +
      `not ${identity.clusterId} as ${identity.incarnation}: start it with the same flags as the first time, or name an empty directory`,
  );
}

function isHeldBy(directory: string, newest: number, incarnation: string): boolean {
  const read = readIdentity(generationPath(directory, newest));
  return read.status === 'intact' && read.identity.incarnation === incarnation;
}

function occupied(directory: string): Refused {
  return refused(
    'DIRECTORY_NOT_EMPTY',
    `${directory} already holds a member: start it without --bootstrap and --join, or name an empty directory`,
  );
}
