/**
 * What a local cluster with saved data needs for its next start: its name, which is in every data
 * directory, and its ports. The members' logs contain these ports, so with new ones the members
 * would not find each other.
 */
import { mkdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { replaceFile } from '../../../support/src/index.ts';

interface SavedCluster {
  readonly version: 1;
  readonly cluster: string;
  /** Three ports per member: peer, client and HTTP. */
  readonly ports: readonly number[];
}

const SAVED_FILE = 'cluster.json';

/** Returns null if there is no cluster in this folder. Throws if the file is not valid. */
export function readSavedCluster(folder: string): SavedCluster | null {
  const file = path.join(folder, SAVED_FILE);
  let text: string;
  try {
    text = readFileSync(file, 'utf8');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null;
    throw error;
  }

  const { version, cluster, ports } = JSON.parse(text) as Partial<SavedCluster>;
  const isValid = version === 1 && typeof cluster === 'string' && Array.isArray(ports);
  if (!isValid || ports.length === 0 || ports.length % 3 !== 0) {
    throw new Error(`${file} does not hold a valid name and ports of a cluster`);
  }
  return { version, cluster, ports };
}

export function writeSavedCluster(folder: string, saved: SavedCluster): void {
  mkdirSync(folder, { recursive: true });
  replaceFile(path.join(folder, SAVED_FILE), `${JSON.stringify(saved)}\n`);
}
