/**
 * What a local cluster with saved data needs for its next start: its name, which is in every data
 * directory, and its ports. The members' logs contain these ports, so with new ones the members would
 * not find each other.
 */
import { mkdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { replaceFile } from '../../support/replace-file.ts';

export interface KeptCluster {
  readonly version: 1;
  readonly cluster: string;
  /** Three ports per member: peer, client and HTTP. */
  readonly ports: readonly number[];
}

const KEPT_FILE = 'cluster.json';

/** Returns null if there is no cluster in this folder. Throws if the file is not valid. */
export function readKeptCluster(folder: string): KeptCluster | null {
  const file = path.join(folder, KEPT_FILE);
  let text: string;
  try {
    text = readFileSync(file, 'utf8');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null;
    throw error;
  }

  const { version, cluster, ports } = JSON.parse(text) as Partial<KeptCluster>;
  const isOne = version === 1 && typeof cluster === 'string' && Array.isArray(ports);
  if (!isOne || ports.length === 0 || ports.length % 3 !== 0) {
    throw new Error(`${file} does not say what cluster this is`);
  }
  return { version, cluster, ports };
}

export function writeKeptCluster(folder: string, kept: KeptCluster): void {
  mkdirSync(folder, { recursive: true });
  replaceFile(path.join(folder, KEPT_FILE), `${JSON.stringify(kept)}\n`);
}
