/** The situations that the alerts name, and how to bring real members into each. */
import path from 'node:path';
import { ROOT } from '../../mutants/root.ts';
import { freePort } from '../../node/free-ports.ts';
import type { S3Server } from '../../server/s3-server.ts';
import type { ServedCluster, ServedOptions } from './served-cluster.ts';

export interface Situation extends ServedOptions {
  readonly alerts: readonly string[];
  /** Whether the members write backups and an archive to the object store. */
  readonly hasStore?: boolean;
  /** Whether Prometheus scrapes no second cluster. */
  readonly isAlone?: boolean;
  /** Begins the situation. */
  begin?(cluster: ServedCluster, store: S3Server): Promise<unknown>;
  /** What goes on happening in the situation. */
  repeat?(cluster: ServedCluster): Promise<unknown>;
  /** A member that has noticed the situation has a series of each pattern above that value. */
  readonly noticed?: readonly (readonly [series: RegExp, above: number])[];
}

const machine = (name: string): string[] => [
  '--machine',
  path.join(ROOT, `test/soak/monitoring/${name}.ts`),
];

const problem = (code: string) => [new RegExp(`^seedraft_problem.*"${code}"`), 0] as const;

async function killFollowers(cluster: ServedCluster, count: number): Promise<void> {
  for (const { process } of (await cluster.followers()).slice(0, count))
    await process.end('SIGKILL');
}

const killAll = ({ members }: ServedCluster): Promise<unknown> =>
  Promise.all(members.map(({ process }) => process.end('SIGKILL')));

export const SITUATIONS: Readonly<Record<string, Situation>> = {
  'one-down': {
    alerts: ['SeedraftMemberDown', 'SeedraftProblem'],
    begin: (cluster) => killFollowers(cluster, 1),
    noticed: [problem('PEER_UNREACHABLE')],
  },
  'two-down': {
    alerts: ['SeedraftNoMajority', 'SeedraftNoLeader'],
    begin: (cluster) => killFollowers(cluster, 2),
    noticed: [problem('NO_LEADER')],
  },
  'all-down': { alerts: ['SeedraftNoMajority'], begin: killAll },
  'nothing-scraped': { alerts: ['SeedraftNothingScraped'], isAlone: true, begin: killAll },
  'endless-join': {
    alerts: ['SeedraftStartTakesLong'],
    async begin(cluster) {
      const address = async (): Promise<string> => `127.0.0.1:${await freePort()}`;
      const ports = ['--peer-listen', await address(), '--client-listen', await address()];
      cluster.add(['--join', await address(), ...ports], await address());
    },
    noticed: [[/^seedraft_is_started.*pod-3/, -1]],
  },
  'full-state': {
    alerts: ['SeedraftSevereProblem'],
    flags: ['--max-state', '1MiB'],
    repeat: ({ client }) => client.kv().put(crypto.randomUUID(), new Uint8Array(400_000)),
    noticed: [problem('STATE_LIMIT')],
  },
  paused: {
    alerts: ['SeedraftPaused'],
    begin: ({ client }) => client.setSwitches({ type: 'Pause', switches: ['commands'] }),
    noticed: [[/^seedraft_paused/, 0]],
  },
  diverged: {
    alerts: ['SeedraftStateDiverged'],
    flags: machine('diverging-machine'),
    begin: ({ client }) => client.command(['draw']),
    noticed: [problem('STATE_DIVERGED')],
  },
  'failing-handler': {
    alerts: ['SeedraftHandlerFails'],
    flags: machine('failing-machine'),
    repeat: ({ client }) => client.command(['fail']),
    noticed: [[/^seedraft_handler_calls_total.*"failed"/, 0]],
  },
  'follower-behind': {
    alerts: ['SeedraftFollowerBehind'],
    async begin(cluster) {
      await killFollowers(cluster, 1);
      cluster.keepWriting(200, 0);
    },
    noticed: [[/^seedraft_raft_follower_lag_entries/, 100_000]],
  },
  elections: { alerts: ['SeedraftElections'], repeat: ({ client }) => client.transfer() },
  'slow-disk': {
    alerts: ['SeedraftSlowDisk'],
    syncDelays: [0, 0, 300],
    begin: async (cluster) => cluster.keepWriting(2, 50),
  },
  'store-down': {
    alerts: ['SeedraftNoBackup', 'SeedraftNotRestorable', 'SeedraftArchiveLags'],
    hasStore: true,
    async begin(cluster, store) {
      await store.stop();
      cluster.keepWriting(1, 200);
    },
    noticed: [[/^seedraft_archive_lag_seconds/, 70]],
  },
};
