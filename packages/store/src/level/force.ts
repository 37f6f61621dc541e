/**
 * The last resort when a majority of the members is lost for good, or too damaged to repair itself: the member in this directory continues
 * alone, under a new cluster id. It keeps everything that is intact, and adds one entry, in a term above all known ones, which makes it the only
 * voter.
 *
 * The change is one rename (generation.ts), so after a crash the directory holds either the old member or the new one. Members with the old
 * cluster id cannot connect to the new one. A directory in which anything was damaged is kept beside the new one.
 */
import path from 'node:path';
import { type Configuration, firstConfiguration } from 'seedraft/core';
import { scanLevelDirectory } from '../leveldb/scan.ts';
import { type Forcing, forcing, layOutForced } from '../rebirth.ts';
import { recover } from '../recovery.ts';
import { type Salvaged, type Source, salvage } from '../salvage.ts';
import { exclusively } from './exclusive.ts';
import { DurableFiles, RealDirectory } from './files.ts';
import {
  type Found,
  findGeneration,
  generationPath,
  isVacant,
  keepReplaced,
  makeGeneration,
  removeReplaced,
  removeUnfinished,
} from './generation.ts';
import { type Identity, readIdentity } from './identity.ts';
import { type Refused, refused } from './refusal.ts';

/** The consequences, for the operator to confirm. */
export interface Forceable {
  readonly identity: Identity;
  readonly forcing: Forcing;
  /** Describes the damage; '' if there is none. */
  readonly sentence: string;
}

export type Forced =
  /** `kept`: paths of the damaged files, unchanged, for further attempts to rescue data. */
  | { readonly outcome: 'forced'; readonly identity: Identity; readonly kept: readonly string[] }
  /** The operator declined, and nothing was changed. */
  | { readonly outcome: 'left' }
  | Refused;

/**
 * `decide` is called once, after the directory was locked and verified. It returns the new cluster id, or null to change nothing. The operation
 * needs as much free space as the directory takes. `others`: directories of other members, or copies of them. They are only read, to replace
 * what is damaged here.
 */
export async function forceConfiguration(
  directory: string,
  decide: (what: Forceable) => Promise<string | null>,
  files = new DurableFiles(),
  others: readonly string[] = [],
): Promise<Forced> {
  const prepare = () => (isVacant(directory) ? nothingThere(directory) : undefined);
  return exclusively<Forced>(files, directory, prepare, (found) =>
    force(directory, found, decide, others, files),
  );
}

async function force(
  directory: string,
  found: Found,
  decide: (what: Forceable) => Promise<string | null>,
  others: readonly string[],
  files: DurableFiles,
): Promise<Forced> {
  if (found.newest === 0) return nothingThere(directory);
  removeUnfinished(files, directory, found);
  const own = read(directory);
  if ('outcome' in own) return own;
  const { identity, sources } = own;
  const all = [...sources];
  for (const other of others) {
    const more = isVacant(other) ? nothingThere(other) : read(other);
    if ('outcome' in more) return more;
    const { clusterId } = more.identity;
    if (clusterId !== identity.clusterId) return foreign(other, clusterId, identity.clusterId);
    all.push(...more.sources);
  }
  const [first, ...rest] = all;
  const salvaged = salvage([first!, ...rest], aloneBy(identity));
  if (salvaged.outcome === 'newer') {
    return refused('FORMAT_NEWER', `${salvaged.sentence}. Use the version that wrote it`);
  }
  if (salvaged.outcome === 'groundless') return groundless(directory, salvaged.upTo);
  const plan = salvaged.outcome === 'nothing' ? null : forcing(identity.id, salvaged);
  if (plan === null) return nothingHeld(directory);

  const sentence = damageIn(first!);
  const clusterId = await decide({ identity, forcing: plan, sentence });
  if (clusterId === null) return { outcome: 'left' };
  if (clusterId === identity.clusterId) {
    return refused(
      'IDENTITY_MISMATCH',
      `the new cluster id must differ from the old one, ${clusterId}: old members are recognised and refused by it`,
    );
  }
  const renamed = { ...identity, clusterId };
  const fresh = layOutForced(salvaged as Salvaged, plan);
  await makeGeneration(files, directory, found.newest + 1, renamed, fresh);
  const wasDamaged = sentence !== '' || plan.missing.length > 0;
  const kept = wasDamaged ? keepReplaced(files, directory, 'old') : [];
  if (!wasDamaged) removeReplaced(files, directory);
  return { outcome: 'forced', identity: renamed, kept };
}

/** Whether the state on which its log builds is lost, so that the member cannot be forced to continue. */
export function isGroundless(directory: string): boolean {
  const own = read(directory);
  if ('outcome' in own) return false;
  const [first, ...rest] = own.sources;
  return salvage([first!, ...rest], aloneBy(own.identity)).outcome === 'groundless';
}

/** Reads the identity of a directory and everything that it holds, including files kept by an unfinished repair. */
function read(directory: string): { identity: Identity; sources: Source[] } | Refused {
  const { newest, replaced } = findGeneration(directory);
  const newestPlace = generationPath(directory, newest);
  const whose = readIdentity(newestPlace);
  if (whose.status !== 'intact') {
    return refused(
      'DIRECTORY_DAMAGED',
      `${newestPlace}: IDENTITY cannot be read (${whose.status})`,
    );
  }
  const { identity } = whose;
  const places = [newestPlace, ...replaced.map((name) => path.join(directory, name))];
  const scans = places.map((place) => scanLevelDirectory(new RealDirectory(place)));
  const { incarnation } = identity;
  return { identity, sources: scans.map((scan) => ({ scan, incarnation })) };
}

/** A configuration made from IDENTITY alone. The member announces its addresses when it starts. */
function aloneBy({ id, incarnation, name }: Identity): Configuration {
  const addresses = { peerAddress: '', clientAddress: '' };
  return firstConfiguration([{ id, incarnation, name, ...addresses, role: 'voter', priority: 0 }]);
}

function damageIn({ scan }: Source): string {
  const verdict = recover(scan);
  return 'sentence' in verdict ? verdict.sentence : '';
}

function groundless(directory: string, upTo: number): Refused {
  return refused(
    'DIRECTORY_DAMAGED',
    `${directory}: the snapshot of entries 1 to ${upTo} is damaged, and the state cannot be rebuilt without it. Name directories of other members too (--also), or restore a backup`,
  );
}

function foreign(directory: string, theirs: string, ours: string): Refused {
  return refused(
    'IDENTITY_MISMATCH',
    `${directory} belongs to cluster ${theirs}, not to ${ours}: name directories of members of the same cluster`,
  );
}

function nothingThere(directory: string): Refused {
  return refused(
    'DIRECTORY_EMPTY',
    `${directory} holds no member: name the data directory (--data) of a member that survived`,
  );
}

function nothingHeld(directory: string): Refused {
  return refused(
    'DIRECTORY_EMPTY',
    `${directory} belongs to a member that never held an entry, so it has no data to continue with. Use the directory of another member, or restore a backup`,
  );
}
