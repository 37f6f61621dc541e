/** seedraft and etcd: how to start their members and their load generators. */
import { execFileSync, spawnSync } from 'node:child_process';
import path from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { ROOT } from '../../mutants/root.ts';
import { freePorts } from '../../node/free-ports.ts';
import type { Command } from '../../tools/members/process.ts';
import type { Contestant } from './cluster.ts';
import { OPERATIONS } from './load.ts';
import { MeasuredProcess } from './processes.ts';

const IDS = [1, 2, 3];
/** More clients do not raise its throughput. */
const ETCD_CONNECTIONS = 16;
const GO_PACKAGES = '/usr/share/gocode';
export const ON_DISK = ['--state', 'disk'];
/** A member with its state on disk must do with this heap, however large the state is. */
const SMALL_HEAP = '--max-old-space-size=256';
export const APT = 'apt-get install -y etcd-server golang-go golang-etcd-server-dev';

/** Returns the command for a Node program. `profile` is a folder for its CPU profile, or null. */
const node = (profile: string | null, ...args: string[]): Command => ({
  file: process.execPath,
  args: profile === null ? args : ['--cpu-prof', `--cpu-prof-dir=${profile}`, ...args],
});

/** `profile`: a folder for CPU profiles, or null. `flags`: more of `serve`. */
export function ours(
  profile: string | null,
  flags: readonly string[] = [],
  build = ROOT,
): Contestant {
  const client = pathToFileURL(path.join(build, 'packages/client/dist/index.js')).href;
  return {
    name: 'ours',
    operations: OPERATIONS,
    load: node(profile, fileURLToPath(new URL('./seedraft-load.js', import.meta.url)), client),
    connections: () => 1,
    async members(folder, electionTimeoutMs) {
      const first = await freePorts(2 * IDS.length);
      const timing = [
        '--election-timeout',
        `${electionTimeoutMs}ms`,
        '--heartbeat-interval',
        `${electionTimeoutMs / 10}ms`,
      ];
      return firstMembers(folder, first, [...timing, ...flags], profile, build);
    },
  };
}

/** Three members of one cluster. Each listens on two ports, from `first` on. */
export function firstMembers(
  folder: string,
  first: number,
  flags: readonly string[] | ((id: number) => readonly string[]),
  profile: string | null = null,
  build = ROOT,
): MeasuredProcess[] {
  const peer = (id: number): string => `127.0.0.1:${first + 2 * id - 2}`;
  const client = (id: number): string => `127.0.0.1:${first + 2 * id - 1}`;
  const all = IDS.map((id) => `${id}=${peer(id)}/${client(id)}`).join(',');
  return IDS.map((id) => {
    const founding = ['--bootstrap', '--cluster', 'bench', '--id', `${id}`, '--members', all];
    const port = first + 2 * id - 2;
    const own = typeof flags === 'function' ? flags(id) : flags;
    return member(path.join(folder, `n${id}`), port, [...founding, ...own], profile, build);
  });
}

/**
 * The command that a user starts, as deploy/ starts it (a nursery of 4 MB, two arenas of
 * malloc), with default durability. It listens on `port` and the next one.
 */
export function member(
  home: string,
  port: number,
  flags: readonly string[],
  profile: string | null = null,
  build = ROOT,
): MeasuredProcess {
  const client = `127.0.0.1:${port + 1}`;
  const command = node(
    profile,
    '--max-semi-space-size=4',
    ...(flags.includes('disk') ? [SMALL_HEAP] : []),
    path.join(build, 'packages/seedraft/bin/seedraft.js'),
    'serve',
    '--peer-listen',
    `127.0.0.1:${port}`,
    '--client-listen',
    client,
    '--http-listen',
    'off',
    '--data',
    path.join(home, 'data'),
    '--log-level',
    'warn',
    ...flags,
  );
  return new MeasuredProcess(client, { ...command, env: { MALLOC_ARENA_MAX: '2' } }, home);
}

/**
 * Builds the load generator offline from Debian's packages, which takes half a minute the first
 * time. Returns null if etcd is not installed.
 */
export function etcd(
  say: (line: string) => void,
  flags: readonly string[] = [],
): Contestant | null {
  if (etcdVersion() === null || !isThere('go', 'version')) return null;
  const load = fileURLToPath(new URL('./etcd-load', import.meta.url));
  say('building the load generator for etcd');
  execFileSync('go', ['build', '-o', load, '.'], {
    cwd: path.join(ROOT, 'test/bench/node/etcd-load'),
    env: { ...process.env, GOPATH: GO_PACKAGES, GO111MODULE: 'off', GOFLAGS: '' },
    stdio: ['ignore', 'ignore', 'inherit'],
  });
  return {
    name: 'etcd',
    operations: OPERATIONS.filter((operation) => operation !== 'lone puts'),
    load: { file: load, args: [] },
    connections: (clients) => Math.min(clients, ETCD_CONNECTIONS),
    members: (folder, electionTimeoutMs) => etcdMembers(folder, electionTimeoutMs, flags),
  };
}

/** Three members of etcd, not yet started. */
export async function etcdMembers(
  folder: string,
  electionTimeoutMs: number,
  flags: readonly string[] = [],
): Promise<MeasuredProcess[]> {
  const first = await freePorts(2 * IDS.length);
  const peer = (id: number): string => `http://127.0.0.1:${first + 2 * id - 2}`;
  const client = (id: number): string => `http://127.0.0.1:${first + 2 * id - 1}`;
  const all = IDS.map((id) => `n${id}=${peer(id)}`).join(',');
  return IDS.map((id) => {
    const home = path.join(folder, `n${id}`);
    const args = [
      '--name',
      `n${id}`,
      '--data-dir',
      path.join(home, 'data'),
      '--listen-peer-urls',
      peer(id),
      '--initial-advertise-peer-urls',
      peer(id),
      '--listen-client-urls',
      client(id),
      '--advertise-client-urls',
      client(id),
      '--initial-cluster',
      all,
      '--initial-cluster-state',
      'new',
      '--election-timeout',
      `${electionTimeoutMs}`,
      '--heartbeat-interval',
      `${electionTimeoutMs / 10}`,
      // It keeps every revision: with the default of 2 GB a long measurement would end in
      // NOSPACE.
      '--quota-backend-bytes',
      `${64 * 2 ** 30}`,
      '--log-level',
      'error',
      ...flags,
    ];
    const address = client(id).slice('http://'.length);
    return new MeasuredProcess(address, { file: 'etcd', args }, home);
  });
}

/** Returns the first line of its output, or null if it is not installed. */
export function etcdVersion(): string | null {
  const { status, stdout } = spawnSync('etcd', ['--version'], { encoding: 'utf8' });
  return status === 0 ? (stdout.split('\n')[0] ?? '').replace(' Version:', '') : null;
}

function isThere(command: string, ...args: string[]): boolean {
  return spawnSync(command, args).status === 0;
}
