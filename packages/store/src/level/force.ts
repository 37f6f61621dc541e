/**
 * The last resort when a majority of the members is lost permanently, or too damaged to repair
 * itself: the member in this directory continues alone, under a new cluster id. It keeps everything
 * that is intact, and adds one entry, in a term above all known ones, which makes it the only
 * voter.
 *
 * The change is one rename (generation.ts), so after a crash the directory holds either the old
 * member or the new one. Members with the old cluster id cannot connect to the new one. A directory
 * in which anything was damaged is kept beside the new one.
 */
import path from 'node:path';
import { type Configuration, firstConfiguration } from '../../../core/src/index.ts';
import { scanLevelDirectory } from '../leveldb-reader/scan.ts';
import { type Forcing, layOutForced, planForcing } from '../recovery/new-cluster.ts';
import { recover } from '../recovery/recovery.ts';
import {
  areOfDifferentClusters,
  type Salvage,
  type Salvaged,
  type Source,
  salvage,
} from '../recovery/salvage.ts';
import { examineRows } from './examine-rows.ts';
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
import { repairInterruptions } from './interrupted.ts';
import { planJump } from './planned-jump.ts';
import { type Refused, refused } from './refusal.ts';
import { forcingCommand } from './remedy.ts';
import { hasRows, setAside } from './row-folders.ts';

/** The consequences, for the operator to confirm. */
export interface Forceable {
  readonly identity: Identity;
  readonly forcing: Forcing;
  /** Describes the damage, or is '' if there is none. */
  readonly sentence: string;
  /** Where the member has kept its state. */
  readonly state: 'memory' | 'disk';
}

export type Forced =
  /** `kept`: paths of the damaged files, unchanged, for further attempts to rescue data. */
  | { readonly outcome: 'forced'; readonly identity: Identity; readonly kept: readonly string[] }
  /** The operator declined, and nothing was changed. */
  | { readonly outcome: 'left' }
  | Refused;

/**
 * Forces the configuration. `decide` is called once, after the directory was locked and verified.
 * It returns the new cluster id, or null to change nothing. The operation needs as much free space
 * as the directory takes. `others`: directories of other members, or copies of them. They are only
 * read, to replace what is damaged here. `jump`: as for `restoreDirectory`.
 */
export async function forceConfiguration(
  directory: string,
  decide: (what: Forceable) => Promise<string | null>,
  files = new DurableFiles(),
  others: readonly string[] = [],
  jump?: number,
): Promise<Forced> {
  const prepare = () => (isVacant(directory) ? noMember(directory) : undefined);
  return exclusively<Forced>(files, directory, prepare, (found) =>
    force(directory, found, decide, others, files, jump),
  );
}

async function force(
  directory: string,
  found: Found,
  decide: (what: Forceable) => Promise<string | null>,
  others: readonly string[],
  files: DurableFiles,
  amount: number | undefined,
): Promise<Forced> {
  if (found.newest === 0) return noMember(directory);
  removeUnfinished(files, directory, found);
  repairInterruptions(files, directory);
  const own = read(directory);
  if ('outcome' in own) return own;
  const { identity } = own;

  const more: MemberDirectory[] = [];
  for (const other of others) {
    const candidate = isVacant(other) ? noMember(other) : read(other);
    if ('outcome' in candidate) return candidate;
    const { clusterId } = candidate.identity;
    if (clusterId !== identity.clusterId) return wrongCluster(other, clusterId, identity.clusterId);
    if (areOfDifferentClusters(own.sources, candidate.sources)) {
      return namesake(other, directory, clusterId);
    }
    more.push(candidate);
  }

  const salvaged = salvageFor(own, more);
  if (salvaged.outcome === 'newer') {
    return refused('FORMAT_NEWER', `${salvaged.sentence}. Use the version that wrote it`);
  }
  const better = findBetterMember(salvaged, [own, ...more]);
  if (better !== undefined) return betterElsewhere(better, [own, ...more]);
  if (salvaged.outcome === 'groundless') return snapshotLost(directory, salvaged.upTo);

  const plan = salvaged.outcome === 'nothing' ? null : planForcing(identity.id, salvaged);
  if (plan === null) return noEntries(directory);
  const jump = planJump(plan.entries.at(-1)!.index, amount);
  if ('outcome' in jump) return jump;

  const [first] = own.sources;
  const damage = damageIn(first);
  const state = first.rows ? 'disk' : 'memory';
  const clusterId = await decide({ identity, forcing: plan, sentence: damage, state });
  if (clusterId === null) return { outcome: 'left' };
  if (clusterId === identity.clusterId) {
    return refused(
      'IDENTITY_MISMATCH',
      `the new cluster id must differ from the old one, ${clusterId}: old members are recognised and refused by it`,
    );
  }

  const renamed = { ...identity, clusterId };
  const fresh = layOutForced(salvaged as Salvaged, plan);
  const wasDamaged = damage !== '' || plan.missing.length > 0;
  // A start verifies large rows only later, and would build on them meanwhile.
  const areRowsLost = wasDamaged && first.rows === null && hasRows(directory);
  const kept = areRowsLost ? setAside(files, directory) : [];
  await makeGeneration(files, directory, found.newest + 1, renamed, fresh, jump);
  if (wasDamaged) kept.unshift(...keepReplaced(files, directory, 'old'));
  if (!wasDamaged) removeReplaced(files, directory);
  return { outcome: 'forced', identity: renamed, kept };
}

/**
 * Whether a member without usable rows has lost the snapshot that its log builds on, so that it
 * cannot be forced to continue.
 */
export function isSnapshotLost(directory: string): boolean {
  const own = read(directory, () => null);
  return !('outcome' in own) && salvageFor(own, []).outcome === 'groundless';
}

/** A member's directory and its generations, the newest first. */
interface MemberDirectory {
  readonly directory: string;
  readonly identity: Identity;
  readonly sources: readonly [Source, ...Source[]];
}

function salvageFor(
  { identity, sources }: MemberDirectory,
  others: readonly MemberDirectory[],
): Salvage {
  return salvage(
    [...sources, ...others.flatMap((other) => other.sources)],
    soleVoterConfiguration(identity),
  );
}

/**
 * Finds another member that would lose fewer entries than the first of `all`, if it continued
 * instead. That can happen because only the member that continues can use its state on disk.
 */
function findBetterMember(
  salvaged: Salvage,
  all: readonly MemberDirectory[],
): MemberDirectory | undefined {
  let best: MemberDirectory | undefined;
  let least = entriesLost(salvaged);
  for (const candidate of all.slice(1)) {
    if (least === 0 || candidate.sources[0].rows === null) continue;
    const lost = entriesLost(salvageFor(candidate, without(candidate, all)));
    if (lost < least) [best, least] = [candidate, lost];
  }
  return best;
}

function entriesLost(salvaged: Salvage): number {
  if (salvaged.outcome !== 'salvaged') return Infinity;
  return salvaged.missing.reduce((sum, { from, to }) => sum + to - from + 1, 0);
}

const without = (one: MemberDirectory, all: readonly MemberDirectory[]): MemberDirectory[] =>
  all.filter((other) => other !== one);

/**
 * Reads the identity of a directory and everything that it holds, including files kept by an
 * unfinished repair.
 */
function read(directory: string, rowsOf = examineRows): MemberDirectory | Refused {
  const { newest, replaced } = findGeneration(directory);
  const newestPath = generationPath(directory, newest);
  const stored = readIdentity(newestPath);
  if (stored.status !== 'intact') {
    return refused(
      'DIRECTORY_DAMAGED',
      `${newestPath}: IDENTITY cannot be read (${stored.status})`,
    );
  }

  const { identity } = stored;
  const { incarnation } = identity;
  const sourceAt = (folder: string): Source => ({
    scan: scanLevelDirectory(new RealDirectory(folder)),
    incarnation,
  });
  const current = { ...sourceAt(newestPath), rows: rowsOf(directory, incarnation) };
  const earlier = replaced.map((name) => sourceAt(path.join(directory, name)));
  return { directory, identity, sources: [current, ...earlier] };
}

/** A configuration made from IDENTITY alone. The member announces its addresses when it starts. */
function soleVoterConfiguration({ id, incarnation, name }: Identity): Configuration {
  const addresses = { peerAddress: '', clientAddress: '' };
  return firstConfiguration([{ id, incarnation, name, ...addresses, role: 'voter', priority: 0 }]);
}

function damageIn({ scan, rows }: Source): string {
  const verdict = recover(scan, rows);
  return 'sentence' in verdict ? verdict.sentence : '';
}

function snapshotLost(directory: string, upTo: number): Refused {
  return refused(
    'DIRECTORY_DAMAGED',
    `${directory}: the snapshot of entries 1 to ${upTo} is damaged, and the state cannot be rebuilt without it. Add the data directories of other members with --also, or restore a backup`,
  );
}

function betterElsewhere(better: MemberDirectory, all: readonly MemberDirectory[]): Refused {
  const others = without(better, all).map(({ directory }) => directory);
  return refused(
    'DIRECTORY_DAMAGED',
    `the state on disk in ${better.directory} has entries that are lost in ${others[0]}, and only the member of that directory can use this state. ` +
      `Continue from that member: \`${forcingCommand(better.directory, others)}\``,
  );
}

function wrongCluster(directory: string, theirs: string, ours: string): Refused {
  return refused(
    'IDENTITY_MISMATCH',
    `${directory} belongs to cluster ${theirs}, not to ${ours}: name directories of members of the same cluster`,
  );
}

function namesake(other: string, own: string, clusterId: string): Refused {
  return refused(
    'IDENTITY_MISMATCH',
    `${other} and ${own} belong to two clusters that are both named ${clusterId}, and have no member in common: name directories of members of the same cluster`,
  );
}

function noMember(directory: string): Refused {
  return refused(
    'DIRECTORY_EMPTY',
    `${directory} holds no member: name the data directory (--data) of a member that survived`,
  );
}

function noEntries(directory: string): Refused {
  return refused(
    'DIRECTORY_EMPTY',
    `${directory} belongs to a member that never held an entry, so it has no data to continue with. Use the directory of another member, or restore a backup`,
  );
}
