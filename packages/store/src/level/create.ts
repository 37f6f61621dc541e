/**
 * Creates a data directory: a join request, or a member. It needs an explicit call and exclusive
 * access, and leaves either a complete directory or none.
 */
import type { Configuration } from '../../../core/src/index.ts';
import { createDirectory as layOutNew } from '../log/fresh.ts';
import { exclusively } from './exclusive.ts';
import { DurableFiles } from './files.ts';
import {
  generationPath,
  makeGeneration,
  markCreationStarted,
  refusalOfUnfinishedRestore,
  removeReplaced,
} from './generation.ts';
import { type Identity, readIdentity } from './identity.ts';
import { type Refused, refused } from './refusal.ts';

export type Created = { readonly outcome: 'ok' } | Refused;

/**
 * Records a join request, with an incarnation of 32 hex digits. It is refused if the directory
 * holds a member, unless that has the incarnation `over`, in which case it is replaced.
 */
export function beginJoin(
  directory: string,
  request: Omit<Identity, 'id'>,
  files = new DurableFiles(),
  over = '',
): Promise<Created> {
  const prepare = (): undefined => void markCreationStarted(files, directory);
  return exclusively(files, directory, prepare, async ({ newest }) => {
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
  const prepare = (): undefined => void markCreationStarted(files, directory);
  return exclusively(files, directory, prepare, async ({ newest }) => {
    const refusal =
      newest === 0
        ? refusalOfUnfinishedRestore(directory)
        : refusalToReplace(directory, newest, identity);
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

/** Returns a refusal unless the directory holds the join request of this identity. */
function refusalToReplace(directory: string, newest: number, identity: Identity): Refused | null {
  const read = readIdentity(generationPath(directory, newest));
  if (read.status !== 'intact' || read.identity.id !== 0) return occupied(directory);
  const { clusterId, incarnation } = read.identity;
  if (clusterId === identity.clusterId && incarnation === identity.incarnation) return null;
  return refused(
    'IDENTITY_MISMATCH',
    `${directory} was created to join cluster ${clusterId} as incarnation ${incarnation}, ` +
      `not ${identity.clusterId} as ${identity.incarnation}: start the member with the same flags as the first time, or name an empty directory`,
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
