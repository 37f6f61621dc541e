/** Commands of the command line. A command's own CPU time counts, beside that of the servers. */
import assert from 'node:assert/strict';
import { rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { type HistoryEvent, printHistory } from 'seedraft/check';
import { connect } from 'seedraft/client';
import { runProgram } from '../../tools/command.ts';
import { until } from '../../tools/until.ts';
import { secondsOfEndedChildren } from '../campaigns/cpu-time.ts';
import { makeHistory } from '../linearizability.ts';
import type { MeasuredProcess } from '../node/processes.ts';
import {
  type Feature,
  type Group,
  type Round,
  type Settings,
  scaled,
  TICK_SECONDS,
} from './feature.ts';
import { PATIENT } from './our-cluster.ts';
import { etcdStatus, type StoreCluster } from './stores.ts';

const OPERATIONS = 20_000;
const CLIENTS = 10;
const EXIT_ILLEGAL = 10;
const TIMEOUT_MS = 120_000;

/** Runs a program that must end with this exit code, and returns its CPU seconds. */
async function cpuSecondsOf([program, ...args]: readonly string[], exitCode = 0): Promise<number> {
  const before = secondsOfEndedChildren();
  const options = { env: { ETCDCTL_API: '3' }, timeout: TIMEOUT_MS };
  const { code, stderr } = await runProgram(program!, args, options);
  assert.equal(code, exitCode, `exit code ${code}, where -1 is a timeout: ${stderr}`);
  return Math.max(TICK_SECONDS, secondsOfEndedChildren() - before);
}

const seedraft = ({ build }: Settings, ...words: readonly string[]): string[] => [
  process.execPath,
  path.join(build, 'packages/seedraft/bin/seedraft.js'),
  ...words,
];

/** The rounds of `backup`, `restore` and a member's restart, for our cluster or for etcd's. */
export function storeCommands(
  settings: Settings,
  ours: StoreCluster,
): Record<string, (cluster: StoreCluster) => Round | Promise<Round>> {
  const fileOf = (cluster: StoreCluster): string => path.join(cluster.leader.folder, 'backup');

  async function backUp(cluster: StoreCluster): Promise<number> {
    const [file, endpoints] = [fileOf(cluster), `--endpoints=${cluster.leader.client}`];
    rmSync(file, { force: true });
    const before = cluster.cpuSeconds();
    const own = await cpuSecondsOf(
      cluster === ours
        ? seedraft(settings, 'backup', file, endpoints)
        : ['etcdctl', endpoints, 'snapshot', 'save', file],
    );
    return own + cluster.cpuSeconds() - before;
  }

  function restore(cluster: StoreCluster): Promise<number> {
    const [file, data] = [fileOf(cluster), path.join(cluster.leader.folder, 'restored')];
    rmSync(data, { recursive: true, force: true });
    return cpuSecondsOf(
      cluster === ours
        ? seedraft(settings, 'restore', file, '--data', data, '--members', '1=a:7400/a:7401')
        : ['etcdctl', 'snapshot', 'restore', file, '--data-dir', data],
    );
  }

  /** Counts until a follower has applied all that the leader had applied at its start. */
  async function restart(cluster: StoreCluster): Promise<number> {
    const appliedAt = cluster === ours ? ourAppliedIndex : etcdAppliedIndex;
    const follower = cluster.members.find((member) => member !== cluster.leader)!;
    await follower.end('SIGTERM');
    const goal = await appliedAt(cluster.leader);
    follower.start();
    await until('a restart', async () => (await appliedAt(follower)) >= goal);
    return follower.cpuSeconds();
  }

  return {
    backup: (cluster) => () => backUp(cluster),
    restore: (cluster) => backUp(cluster).then(() => () => restore(cluster)),
    restart: (cluster) => () => restart(cluster),
  };
}

async function ourAppliedIndex({ client: address }: MeasuredProcess): Promise<number> {
  const client = await connect({ endpoints: [address], timeouts: PATIENT });
  const { appliedIndex } = await client.status({ address });
  await client.close();
  return appliedIndex;
}

const etcdAppliedIndex = async (member: MeasuredProcess): Promise<number> =>
  Number((await etcdStatus(member))?.[7] ?? 0);

/** `seedraft check` on the history of a register. None of the peers has such a command. */
export async function checkGroup(settings: Settings): Promise<Group> {
  const feature = (name: string, format: 'ndjson' | 'edn', isLegal: boolean): Feature => ({
    name: `command: ${name}`,
    grows: 'operations',
    isProportional: true,
    async prepare(size) {
      const events = makeHistory(size * scaled(settings, OPERATIONS), CLIENTS, settings.seed);
      const file = path.join(settings.folder, `history.${format}`);
      writeFileSync(file, printHistory(isLegal ? events : withStaleRead(events), format));
      const command = seedraft(settings, 'check', file, '--model', 'register');
      return { ours: () => cpuSecondsOf(command, isLegal ? 0 : EXIT_ILLEGAL), peer: null };
    },
  });
  const features = [
    feature('check of NDJSON', 'ndjson', true),
    feature('check of EDN', 'edn', true),
    feature('check with a wrong read', 'ndjson', false),
  ];
  return { peer: null, features, stop: async () => {} };
}

/** The last read returns the first value that was written. */
function withStaleRead(events: readonly HistoryEvent[]): HistoryEvent[] {
  const at = events.findLastIndex(({ type, f }) => type === 'ok' && f === 'read');
  return events.with(at, { ...events[at]!, value: events.find(({ f }) => f === 'write')!.value });
}
