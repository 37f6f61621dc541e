/**
 * What an initial member begins from: the ids of the initial members, and the state that it was
 * restored from. Members with different lists could form two majorities, and members with different
 * states would diverge, so they refuse each other until the cluster has begun.
 */
import { readdirSync } from 'node:fs';
import path from 'node:path';
import { hash64, hexOf } from '../../../codec/src/index.ts';
import { memberOf } from '../../../core/src/index.ts';
import { DurableFiles, refusalOf } from '../../../store/src/level/index.ts';
import type { OpenedStorage, StorageRefusal } from '../storage/storage.ts';

const hashOf = (text: string): string => hexOf(hash64(text).lo);
/** A forced configuration makes another cluster of a directory, which the file does not describe. */
const prefixOf = (clusterId: string): string => `restored-${hashOf(clusterId)}-`;

/** Creates the empty file `restored-CLUSTER-STATE`. Equal states have equal descriptions. */
export function recordRestore(
  directory: string,
  clusterId: string,
  description: string,
): StorageRefusal | null {
  try {
    const files = new DurableFiles();
    files.write(path.join(directory, prefixOf(clusterId) + hashOf(description)), new Uint8Array(0));
    files.syncDirectory(directory);
    return null;
  } catch (thrown) {
    return refusalOf(thrown, directory);
  }
}

/**
 * `IDS/STATE`, or undefined unless this is an initial member that has yet to meet the others. The
 * state is `empty`, a hash, or '' if it is unknown, as after a restore by 0.10.0.
 */
export function beginningOf(
  directory: string,
  { identity, recovered }: OpenedStorage,
): string | undefined {
  const { configuration, entries, snapshot } = recovered.core;
  if (entries.length > 0 || memberOf(configuration, identity.id)?.incarnation !== '')
    return undefined;
  const ids = configuration.members.map(({ id }) => id).toSorted((a, b) => a - b);
  if (snapshot === null) return `${ids}/empty`;
  const prefix = prefixOf(identity.clusterId);
  const file = readdirSync(directory).find((name) => name.startsWith(prefix));
  return `${ids}/${file?.slice(prefix.length) ?? ''}`;
}
