/**
 * `node probes.js [--seconds 600] [--json]`: probes `/readyz` of three members under steady writes.
 * One member's disk is three times slower than the others. No probe may fail. That member is then
 * restarted under the same load, and must become ready again, with all that it had missed.
 */
import { setTimeout as pause } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { isReady, statusAt } from '../../tools/members/process.ts';
import { until } from '../../tools/until.ts';
import { Report } from '../report.ts';
import { ServedCluster } from './served-cluster.ts';

const { values } = parseArgs({
  options: {
    seconds: { type: 'string', default: '600' },
    /** A host that is busy with other tests needs a longer one. */
    'election-timeout': { type: 'string', default: '1s' },
    json: { type: 'boolean', default: false },
  },
});

const report = new Report('probes', values.json);
const flags = ['--election-timeout', values['election-timeout']];
const cluster = await ServedCluster.start({ flags, syncDelays: [30, 30, 90] });
const slow = cluster.members[2]!;
if ((await statusAt(slow.http))?.role === 'leader') await cluster.client.transfer(1);
cluster.keepWriting(30, 100);
await until('all keep up', async () => {
  const statuses = await Promise.all(cluster.members.map(({ http }) => statusAt(http)));
  return statuses.every((status) => status?.keepsUp);
});

const wrong: string[] = [];
const counts = { probes: 0, withUnappliedEntries: 0 };
const end = report.seconds + Number(values.seconds);
// A short run goes on until it has met the case that matters.
for (; report.seconds < end || counts.withUnappliedEntries === 0; await pause(200)) {
  for (const { http } of cluster.members) {
    const response = await fetch(`http://${http}/readyz`);
    const text = await response.text();
    counts.probes += 1;
    if (!response.ok) wrong.push(`${http} after ${report.seconds.toFixed(0)} s: ${text.trim()}`);
  }
  const { appliedIndex, leaderCommitIndex = 0 } = (await statusAt(slow.http))!;
  if (appliedIndex < leaderCommitIndex) counts.withUnappliedEntries += 1;
}

await slow.process.end('SIGKILL');
const before = cluster.writes.ok;
await until('further writes', () => cluster.writes.ok > before + 100);
const { commitIndex } = await cluster.client.status();
slow.process.start();
await until('the slow member is ready again', () => isReady(slow.http));
const { appliedIndex } = (await statusAt(slow.http))!;
if (appliedIndex < commitIndex) wrong.push(`ready with ${appliedIndex} of ${commitIndex} entries`);

const { ok: writes } = cluster.writes;
await cluster.stop();
const summary = `${counts.probes} probes beside ${writes} writes; the slow member had unapplied entries ${counts.withUnappliedEntries} times`;
process.exitCode = report.end(summary, { ...counts, writes }, wrong);
