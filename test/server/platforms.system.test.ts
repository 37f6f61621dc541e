/** Proves that local clusters need no signal that Windows lacks, and trust no process id alone. */
import { ChildProcess } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import {
  CLUSTER_FILE,
  claimDirectory,
  readClusterFile,
  writeClusterFile,
} from '../../packages/server/src/local-cluster/cluster-file.ts';
import { LocalCluster } from '../../packages/server/src/local-cluster/local-cluster.ts';
import { freePorts } from '../node/free-ports.ts';
import { runInProcess } from '../tools/in-process.ts';
import { claimWindows } from '../tools/like-windows.ts';
import { temporaryFolder } from '../tools/members.ts';

test.each([
  ['is ready', [0]],
  ['is still loading', [0, 130]],
])('on Windows, a member that %s stops gracefully without a signal', async (state, codes) => {
  const options = { cluster: 'c', folder: temporaryFolder(), size: 1, flags: [] };
  const cluster = await LocalCluster.plan({ ...options, onLine() {}, onExit() {} });
  const member = cluster.start(cluster.members[0]);
  if (state === 'is ready') await member.ready;
  const kill = vi.spyOn(ChildProcess.prototype, 'kill');
  onTestFinished(() => kill.mockRestore());
  claimWindows();
  expect(codes).toContain((await member.stop(120_000)).code);
  expect(kill).not.toHaveBeenCalled();
});

test('on Windows, chaos refuses to pause a member', async () => {
  const cwd = temporaryFolder();
  writeFileSync(path.join(cwd, 'p.yaml'), 'name: p\nfaults: [{ at: 1s, pause: leader, for: 1s }]');
  await import('../../packages/seedraft/src/cli/commands/chaos.ts');
  claimWindows();
  for (const words of [['--faults', 'kill,stop'], ['p.yaml']]) {
    const { code, stderr } = await runInProcess({ cwd }, 'chaos', ...words);
    expect([code, stderr]).toEqual([64, expect.stringMatching(/Windows\s+has\s+no\s+signal/)]);
  }
});

test('a cluster file whose process id is in use again neither blocks nor attracts a command', async () => {
  const cwd = temporaryFolder();
  await claimDirectory(cwd, '');
  await writeClusterFile({ version: 1, cluster: 'c', pid: process.pid, members: [] }, cwd);
  await expect(claimDirectory(cwd, '')).rejects.toThrow('already running');

  const withPort = (livenessPort) =>
    writeFileSync(
      path.join(cwd, CLUSTER_FILE),
      JSON.stringify({ ...readClusterFile(cwd), livenessPort }),
    );
  withPort(await freePorts(1));
  await claimDirectory(cwd, '');
  expect((await runInProcess({ cwd }, 'status')).stderr).toMatch(/that\s+has\s+stopped/);

  // 0.5.0 writes no port.
  withPort(undefined);
  await expect(claimDirectory(cwd, '')).rejects.toThrow('If that process is not a cluster, delete');
});
