/**
 * `node alerts.js [--only one-down,paused] [--json]`: evaluates deploy/prometheus-rules.yaml on
 * series that real members have printed. A healthy cluster under load must fire no alert. Each alert
 * must fire in its situation, although a healthy cluster of the same name runs in another namespace.
 */
import { readFileSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { S3Server } from '../../server/s3-server.ts';
import { statusAt } from '../../tools/members/process.ts';
import { until } from '../../tools/until.ts';
import { Report } from '../report.ts';
import { judge, type Recording, RULES, type Scrape, scrape, seriesOf } from './series.ts';
import { ServedCluster } from './served-cluster.ts';
import { SITUATIONS, type Situation } from './situations.ts';

const { values } = parseArgs({
  options: {
    only: { type: 'string', default: Object.keys(SITUATIONS).join() },
    json: { type: 'boolean', default: false },
  },
});

const RECORDING_MS = 1000;
const STORE_FLAGS = ['--backup', 's3://backups/', '--backup-every', '30s', '--archive', '1h'];

const report = new Report('alerts', values.json);
const wrong: string[] = [];

async function withCluster<T>(
  situation: Situation,
  use: (cluster: ServedCluster, store: S3Server) => Promise<T>,
): Promise<T> {
  const store = new S3Server('backups');
  await store.start();
  const flags = [...(situation.flags ?? []), ...(situation.hasStore ? STORE_FLAGS : [])];
  const cluster = await ServedCluster.start({ ...situation, flags, env: store.environment });
  try {
    if (situation.hasStore) await untilNoticed(cluster, [[/^seedraft_restorable\{/, 0]]);
    return await use(cluster, store);
  } finally {
    await cluster.stop();
    await store.stop();
  }
}

function untilNoticed(
  cluster: ServedCluster,
  signs: Situation['noticed'] = [],
  poke = async () => {},
) {
  return until(`series above their limits: ${signs.join('; ')}`, async () => {
    await poke();
    const series = [...(await scrape(cluster.members)).values];
    return signs.every(([name, above]) =>
      series.some(([one, value]) => name.test(one) && value > above),
    );
  });
}

async function record(cluster: ServedCluster, action: () => Promise<unknown>): Promise<Recording> {
  const first = await scrape(cluster.members);
  for (const end = Date.now() + RECORDING_MS; Date.now() < end; await pause(10)) await action();
  return [first, await scrape(cluster.members)];
}

/** Records writes, again if a busy host has caused a slow sync, an election or a problem. */
function recordHealthy(cluster: ServedCluster): Promise<Recording> {
  const statuses = () => Promise.all(cluster.members.map(({ http }) => statusAt(http)));
  cluster.keepWriting(4, 5);
  return until('a calm second', async () => {
    const before = await statuses();
    const recording = await record(cluster, async () => {});
    const all = [...before, ...(await statuses())];
    const isCalm = all.every((one) => one!.problems.length === 0 && one!.term === all[0]!.term);
    const [first, last] = recording;
    return isCalm && slowSyncs(first) === slowSyncs(last) && recording;
  });
}

function slowSyncs({ values: series }: Scrape): number {
  const upTo = (bound: string): number =>
    [...series]
      .filter(
        ([name]) => name.startsWith('seedraft_store_persist') && name.includes(`le="${bound}"`),
      )
      .reduce((sum, [, count]) => sum + count, 0);
  return upTo('+Inf') - upTo('0.25');
}

const healthy = await withCluster({ alerts: [], hasStore: true }, recordHealthy);
report.progress('a healthy cluster is recorded');
const staging = seriesOf('staging', healthy, healthy);
const names = values.only.split(',');
for (const name of names) {
  const situation = SITUATIONS[name]!;
  const complaint = await withCluster(situation, async (cluster, store) => {
    const repeat = async (): Promise<void> =>
      void (await situation.repeat?.(cluster).catch(() => {}));
    await situation.begin?.(cluster, store);
    await untilNoticed(cluster, situation.noticed, repeat);
    const production = seriesOf('production', healthy, await record(cluster, repeat));
    const series = [...production, ...(situation.isAlone ? [] : staging)];
    return judge(series, situation.alerts, 'staging', cluster.folder);
  });
  if (complaint !== null) wrong.push(`${name}: ${complaint}`);
  report.progress(`${name}: ${complaint === null ? situation.alerts.join(', ') : 'wrong'}`);
}

const named = Object.values(SITUATIONS).flatMap(({ alerts }) => alerts);
for (const [, alert] of readFileSync(RULES, 'utf8').matchAll(/alert: (\w+)/g))
  if (!named.includes(alert!)) wrong.push(`no situation fires ${alert}`);
const fired = [...new Set(names.flatMap((name) => SITUATIONS[name]!.alerts))];
const summary = `${fired.length} alerts in ${names.length} situations, beside ${staging.length} series of a healthy cluster`;
process.exitCode = report.end(summary, { fired, healthySeries: staging.length }, wrong);
