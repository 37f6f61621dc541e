/**
 * Proves that losing an acknowledged write to a restored old disk is never silent. A leader that
 * knows what the member had acknowledged reports the rollback. Without one, that member and a
 * lagging one can elect a leader that lacks the write. This cannot be prevented, so the member that
 * still has the write must report dropping it.
 */
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { connect } from 'seedraft/client';
import { afterAll, test } from 'vitest';
import {
  LocalCluster,
  type LocalMember,
} from '../../packages/server/src/local-cluster/local-cluster.ts';
import { memberPorts } from '../node/free-ports.ts';
import { runInProcess } from '../tools/in-process.ts';
import { statusAt } from '../tools/members.ts';
import { until } from '../tools/until.ts';

const root = mkdtempSync(path.join(tmpdir(), 'seedraft-old-copy-'));
const lines: string[] = [];
let heard = (): void => {};
let cluster: LocalCluster;
afterAll(async () => {
  for (const member of cluster.members) cluster.processOf(member)?.signal('SIGKILL');
  await cluster.stop();
  rmSync(root, { recursive: true, force: true });
});

/** Resolves once a member has logged a matching line. */
async function output(pattern: RegExp): Promise<string> {
  for (;;) {
    const line = lines.find((one) => pattern.test(one));
    if (line !== undefined) return line;
    await new Promise<void>((resolve) => {
      heard = resolve;
    });
  }
}

async function stop(member: LocalMember): Promise<void> {
  const running = cluster.processOf(member)!;
  running.signal('SIGTERM');
  await running.exited;
}

test('a member that must drop committed entries says so as an error, and names them', async () => {
  cluster = await LocalCluster.plan({
    cluster: 'old-copy',
    folder: root,
    size: 3,
    ports: await memberPorts(3),
    // Only the leader knows what a member had acknowledged, so it must stay leader while others
    // start.
    flags: ['--election-timeout', '1s', '--heartbeat-interval', '60ms'],
    onLine: ({ name }, line) => {
      lines.push(`${name} ${line}`);
      heard();
    },
    onExit: () => {},
  });
  const [one, two, three] = cluster.members as [LocalMember, LocalMember, LocalMember];
  const put = async (key: string, ...members: LocalMember[]): Promise<void> => {
    const endpoints = members.map(({ client }) => client);
    const client = await connect({ endpoints, timeouts: { connect: 20_000 } });
    await client.kv().put(key, 'x');
    await client.close();
  };
  await Promise.all(cluster.members.map((member) => cluster.start(member).ready));
  await put('early', one, two, three);
  await stop(two);
  const copy = path.join(root, 'copy');
  cpSync(two.data, copy, { recursive: true });
  const setBack = async (): Promise<void> => {
    await stop(two);
    cluster.wipe(two);
    cpSync(copy, two.data, { recursive: true });
  };
  await cluster.start(two).ready;
  await put('later', one, two, three);
  await until('the leader knows that member 2 has it', async () => {
    const statuses = await Promise.all([one, three].map(({ http }) => statusAt(http)));
    const leader = statuses.find((status) => status?.role === 'leader');
    if (leader) return leader.progress.find(({ id }) => id === 2)?.matchIndex === leader.lastIndex;
    // Member 2 may have won an election itself.
    await runInProcess({}, 'leader', 'transfer', '1', '--endpoints', one.client);
    return false;
  });
  await setBack();
  await cluster.start(two).ready;
  await output(/^n[13] .*warn .*member 2 has lost entries \d+ to \d+, which it had acknowledged/);
  await stop(one);
  await put('precious', two, three);
  await setBack();
  await stop(three);
  await Promise.all([one, two].map((member) => cluster.start(member).ready));
  await put('late', one, two);
  await cluster.start(three).ready;
  await output(/^n3 .*error .*drops entr(y \d+|ies \d+ to \d+), although committed/);
});
