/**
 * The last resort when a majority of the members is lost for good, or too damaged to repair itself:
 * the member in this directory continues alone, under a new cluster id. It keeps everything that is
 * intact, and adds one entry, in a term above all known ones, which makes it the only voter.
 *
 * The change is one rename (generation.ts), so after a crash the directory holds either the old
 * member or the new one. Members with the old cluster id cannot connect to the new one. A directory
 * in which anything was damaged is kept beside the new one.
 */
import path from 'node:path';
import { type Configuration, firstConfiguration } from 'seedraft/core';
import { scanLevelDirectory } from '../leveldb-reader/scan.ts';
import { type Forcing, forcing, layOutForced } from '../recovery/new-cluster.ts';
import { recover } from '../recovery/recovery.ts';
import { type Salvage, type Salvaged, type Source, salvage } from '../recovery/salvage.ts';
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
import { planJump } from './planned-jump.ts';
import { type Refused, refused } from './refusal.ts';
import { forcingCommand } from './remedy.ts';
import { hasRows, setAside } from './row-folders.ts';

/** The consequences, for the operator to confirm. */
export interface Forceable {
  readonly identity: Identity;
  readonly forcing: Forcing;
  /** Describes the damage; '' if there is none. */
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
 * `decide` is called once, after the directory was locked and verified. It returns the new cluster
 * id, or null to change nothing. The operation needs as much free space as the directory takes.
 * `others`: directories of other members, or copies of them. They are only read, to replace what is
 * damaged here. `jump`: as for `restoreDirectory`.
 */
export async function forceConfiguration(
  directory: string,
  decide: (what: Forceable) => Promise<string | null>,
  files = new DurableFiles(),
  others: readonly string[] = [],
  jump?: number,
): Promise<Forced> {
  const prepare = () => (isVacant(directory) ? nothingThere(directory) : undefined);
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
  if (found.newest === 0) return nothingThere(directory);
  removeUnfinished(files, directory, found);
  const own = read(directory);
  if ('outcome' in own) return own;
  const { identity } = own;
  const more: Holder[] = [];
  for (const other of others) {
    const holder = isVacant(other) ? nothingThere(other) : read(other);
    if ('outcome' in holder) return holder;
    const { clusterId } = holder.identity;
    if (clusterId !== identity.clusterId) return foreign(other, clusterId, identity.clusterId);
    more.push(holder);
  }
  const salvaged = salvageFor(own, more);
  if (salvaged.outcome === 'newer') {
    return refused('FORMAT_NEWER', `${salvaged.sentence}. Use the version that wrote it`);
  }
  const better = betterThan(salvaged, [own, ...more]);
  if (better !== undefined) return betterElsewhere(better, [own, ...more]);
  if (salvaged.outcome === 'groundless') return groundless(directory, salvaged.upTo);
  const plan = salvaged.outcome === 'nothing' ? null : forcing(identity.id, salvaged);
  if (plan === null) return nothingHeld(directory);
  const jump = planJump(plan.entries.at(-1)!.index, amount);
  if ('outcome' in jump) return jump;

  const [first] = own.sources;
  const sentence = damageIn(first);
  const state = first.rows ? 'disk' : 'memory';
  const clusterId = await decide({ identity, forcing: plan, sentence, state });
  if (clusterId === null) return { outcome: 'left' };
  if (clusterId === identity.clusterId) {
    return refused(
      'IDENTITY_MISMATCH',
      `the new cluster id must differ from the old one, ${clusterId}: old members are recognised and refused by it`,
    );
  }
  const renamed = { ...identity, clusterId };
  const fresh = layOutForced(salvaged as Salvaged, plan);
  const wasDamaged = sentence !== '' || plan.missing.length > 0;
  // A start verifies large rows only later, and would build on them meanwhile.
  const areRowsLost = wasDamaged && first.rows === null && hasRows(directory);
  const kept = areRowsLost ? setAside(files, directory) : [];
  await makeGeneration(files, directory, found.newest + 1, renamed, fresh, jump);
  if (wasDamaged) kept.unshift(...keepReplaced(files, directory, 'old'));
  if (!wasDamaged) removeReplaced(files, directory);
  return { outcome: 'forced', identity: renamed, kept };
}

/**
 * For a member without usable rows: whether the state on which its log builds is lost, so that it
 * cannot be forced to continue.
 */
export function isGroundless(directory: string): boolean {
  const own = read(directory, () => null);
  return !('outcome' in own) && salvageFor(own, []).outcome === 'groundless';
}

/** A directory and what it holds, the newest generation first. */
interface Holder {
  readonly directory: string;
  readonly identity: Identity;
  readonly sources: readonly [Source, ...Source[]];
}

function salvageFor({ identity, sources }: Holder, others: readonly Holder[]): Salvage {
  return salvage([...sources, ...others.flatMap((other) => other.sources)], aloneBy(identity));
}

/**
 * Only the member that continues can use its state on disk. Returns the one that loses least,
 * unless the first of `all` does.
 */
function betterThan(salvaged: Salvage, all: readonly Holder[]): Holder | undefined {
  let best: Holder | undefined;
  let least = entriesLost(salvaged);
  for (const holder of all.slice(1)) {
    if (least === 0 || holder.sources[0].rows === null) continue;
    const lost = entriesLost(salvageFor(holder, without(holder, all)));
    if (lost < least) [best, least] = [holder, lost];
  }
  return best;
}

function entriesLost(salvaged: Salvage): number {
  if (salvaged.outcome !== 'salvaged') return Infinity;
  return salvaged.missing.reduce((sum, { from, to }) => sum + to - from + 1, 0);
}

const without = (one: Holder, all: readonly Holder[]): Holder[] =>
  all.filter((other) => other !== one);

/**
 * Reads the identity of a directory and everything that it holds, including files kept by an
 * unfinished repair.
 */
function read(directory: string, rowsOf = examineRows): Holder | Refused {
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
  const { incarnation } = identity;
  const sourceAt = (place: string): Source => ({
    scan: scanLevelDirectory(new RealDirectory(place)),
    incarnation,
  });
  const current = { ...sourceAt(newestPlace), rows: rowsOf(directory, incarnation) };
  const earlier = replaced.map((name) => sourceAt(path.join(directory, name)));
  return { directory, identity, sources: [current, ...earlier] };
}

/** A configuration made from IDENTITY alone. The member announces its addresses when it starts. */
function aloneBy({ id, incarnation, name }: Identity): Configuration {
  const addresses = { peerAddress: '', clientAddress: '' };
  return firstConfiguration([{ id, incarnation, name, ...addresses, role: 'voter', priority: 0 }]);
}

function damageIn({ scan, rows }: Source): string {
  const verdict = recover(scan, rows);
  return 'sentence' in verdict ? verdict.sentence : '';
}

function groundless(directory: string, upTo: number): Refused {
  return refused(
    'DIRECTORY_DAMAGED',
    `${directory}: the snapshot of entries 1 to ${upTo} is damaged, and the state cannot be rebuilt without it. Name directories of other members too (--also), or restore a backup`,
  );
}

function betterElsewhere(better: Holder, all: readonly Holder[]): Refused {
  const others = without(better, all).map(({ directory }) => directory);
  return refused(
    'DIRECTORY_DAMAGED',
    `the state on disk in ${better.directory} has entries that are lost in ${others[0]}, and only its own member can use it. ` +
      `Let that member continue: \`${forcingCommand(better.directory, others)}\``,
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
