/**
 * `.seedraft/cluster.json`: the addresses of the local cluster in this directory, so that other
 * commands need none.
 */
import { accessSync, constants, mkdirSync, readFileSync, rmSync } from 'node:fs';
import path from 'node:path';
import { UsageError } from '#support/exit-codes';
import { replaceFile } from '#support/replace-file';
import { writeProblem } from '#support/write-problem';

export interface ClusterMember {
  readonly id: number;
  readonly name: string;
  readonly pid: number;
  readonly peer: string;
  readonly client: string;
  readonly http: string;
  /** Addresses of ports for other protocols. */
  readonly apis?: Readonly<Record<string, string>>;
  readonly data: string;
  /** Flags of `serve` that start it again. */
  readonly start?: readonly string[];
}

export interface ClusterFile {
  readonly version: 1;
  readonly cluster: string;
  /** Process id of `cluster up` or `dev`. */
  readonly pid: number;
  readonly members: readonly ClusterMember[];
}

export const CLUSTER_FILE = path.join('.seedraft', 'cluster.json');

/**
 * Throws UsageError if a cluster already runs in the directory, or if the cluster file cannot be
 * written. In the second case the message includes `remedy`.
 */
export function claimDirectory(directory: string, remedy: string): void {
  const running = readClusterFile(directory);
  if (running !== null && isAlive(running)) {
    throw new UsageError(
      `a cluster is already running in this directory (process ${running.pid}, ${CLUSTER_FILE}): stop it, or start this one elsewhere.`,
    );
  }
  try {
    const own = path.dirname(path.join(directory, CLUSTER_FILE));
    mkdirSync(own, { recursive: true });
    accessSync(own, constants.W_OK);
  } catch (error) {
    throw new UsageError(`${directory} ${writeProblem(error)}; ${remedy}.`);
  }
}

export function writeClusterFile(file: ClusterFile, folder = process.cwd()): string {
  const target = path.join(folder, CLUSTER_FILE);
  // Another command may be reading the file.
  replaceFile(target, `${JSON.stringify(file, null, 2)}\n`);
  return target;
}

/** Reads the file. Returns null if it is missing or invalid. */
export function readClusterFile(folder = process.cwd()): ClusterFile | null {
  try {
    const text = readFileSync(path.join(folder, CLUSTER_FILE), 'utf8');
    const file = JSON.parse(text) as Partial<ClusterFile>;
    return file.version === 1 && Array.isArray(file.members) ? (file as ClusterFile) : null;
  } catch {
    return null;
  }
}

/** Removes the file only if this process wrote it. */
export function removeClusterFile(folder = process.cwd()): void {
  if (readClusterFile(folder)?.pid !== process.pid) return;
  rmSync(path.join(folder, CLUSTER_FILE), { force: true });
}

/** Whether the process that wrote it still runs. */
export function isAlive({ pid }: ClusterFile): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EPERM';
  }
}
