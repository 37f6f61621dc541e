/**
 * `.seedraft/cluster.json`: the addresses of the local cluster in this directory, so that other
 * commands need none.
 */
import { once } from 'node:events';
import {
  accessSync,
  constants,
  existsSync,
  mkdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { type AddressInfo, connect, createServer } from 'node:net';
import path from 'node:path';
import { replaceFile, UsageError, writeProblem } from '../../../support/src/index.ts';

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
  /**
   * That process keeps this loopback port open as a sign of life, since another process may have
   * its id after a kill or a reboot. If the file has no port, the process id decides.
   */
  readonly livenessPort?: number;
  readonly members: readonly ClusterMember[];
}

export const CLUSTER_FILE = path.join('.seedraft', 'cluster.json');
const LOOPBACK = '127.0.0.1';
const CONNECT_TIMEOUT_MS = 5000;

/**
 * Checks that a cluster can use the directory. Throws UsageError if one already runs there, or if
 * the cluster file cannot be written. In the second case the message includes `remedy`.
 */
export async function claimDirectory(directory: string, remedy: string): Promise<void> {
  const running = readClusterFile(directory);
  if (running !== null && (await isAlive(running))) {
    throw new UsageError(
      `a cluster is already running in this directory (process ${running.pid}, ${CLUSTER_FILE}): stop it, or start the new cluster in another directory. If that process is not a cluster, delete ${CLUSTER_FILE}.`,
    );
  }
  try {
    const own = path.dirname(path.join(directory, CLUSTER_FILE));
    mkdirSync(own, { recursive: true });
    accessSync(own, constants.W_OK);
    const ignore = path.join(own, '.gitignore');
    if (!existsSync(ignore)) writeFileSync(ignore, '*\n');
  } catch (error) {
    throw new UsageError(`${directory} ${writeProblem(error)}; ${remedy}.`);
  }
}

export async function writeClusterFile(file: ClusterFile, folder = process.cwd()): Promise<void> {
  const server = createServer((socket) => socket.destroy()).listen(0, LOOPBACK);
  await once(server, 'listening');
  const livenessPort = (server.unref().address() as AddressInfo).port;
  const text = `${JSON.stringify({ ...file, livenessPort }, null, 2)}\n`;
  // Another command may be reading the file.
  replaceFile(path.join(folder, CLUSTER_FILE), text);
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
export async function isAlive({ pid, livenessPort }: ClusterFile): Promise<boolean> {
  return hasProcess(pid) && (livenessPort === undefined || (await isOpen(livenessPort)));
}

/** The kernel accepts connections for a suspended process too, and lets further ones wait. */
async function isOpen(port: number): Promise<boolean> {
  try {
    const socket = connect({
      host: LOOPBACK,
      port,
      signal: AbortSignal.timeout(CONNECT_TIMEOUT_MS),
    });
    await once(socket, 'connect');
    socket.destroy();
    return true;
  } catch (error) {
    return (error as Error).name === 'AbortError';
  }
}

function hasProcess(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EPERM';
  }
}
