/**
 * Proves that a log archive can be written and restored over a bad network. Real members reach the
 * store through a proxy that breaks one request in twenty. Each restore through that proxy must
 * give exactly the keys and values that were written. With `--retention` the members delete old
 * backups and segments meanwhile. With `--locked` the store refuses to delete or overwrite recently
 * written objects.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { paginateListObjectsV2, S3Client } from '@aws-sdk/client-s3';
import { connect } from 'seedraft/client';
import { BankMember, startBankMembers } from '../bench/tables/members.ts';
import { freePorts } from '../node/free-ports.ts';
import { canStrike, FAULTS, FaultyProxy } from '../server/faulty-proxy.ts';
import { S3Server } from '../server/s3-server.ts';
import { runSeedraft } from '../tools/command.ts';
import { until } from '../tools/until.ts';
import { drawFrom, one } from './draw.ts';
import { Report } from './report.ts';
import { startSeaweedFs } from './seaweedfs.ts';
import { timeoutsFor } from './timeouts.ts';

const BUCKET = 'backups';
const PREFIX = `s3://${BUCKET}/seedraft/`;
const KEYS = 200;
const ARCHIVE_EVERY_MS = 20;
const RETENTION = '--archive 4s --backup-every 2s --backup-keep 2';
/**
 * With `--locked`, S3 object lock protects each object for this long. That is longer than the
 * members retain objects, so their first attempts to delete one are refused.
 */
const LOCK_MS = 12_000;

const { values } = parseArgs({
  options: {
    segments: { type: 'string', default: '2000' },
    members: { type: 'string', default: '3' },
    seed: { type: 'string', default: '1' },
    short: { type: 'boolean', default: false },
    retention: { type: 'boolean', default: false },
    locked: { type: 'boolean', default: false },
    json: { type: 'boolean', default: false },
  },
});
const report = new Report('faulty-store', values.json);
const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-faulty-store-'));
process.once('exit', () => rmSync(folder, { recursive: true, force: true, maxRetries: 5 }));

const memory = new S3Server(BUCKET);
memory.pageKeys = 10;
memory.lockMs = values.locked ? LOCK_MS : 0;
const isInMemory = values.short || values.locked;
if (isInMemory) await memory.start();
Object.assign(process.env, memory.environment);
const store = isInMemory ? memory : await startSeaweedFs(path.join(folder, 'store'), BUCKET);
const proxy = new FaultyProxy(store.endpoint);
await proxy.start();
process.env.AWS_ENDPOINT_URL_S3 = proxy.endpoint;

const drawFault = drawFrom(Number(values.seed));
// A short run omits the faults that stall a request, since each costs seconds.
const faults = FAULTS.filter((fault) => !values.short || !/silence|trickle/.test(fault));
let nextFault = 0;
// Break one request in every block of twenty, so that even a short run has faults.
proxy.choose = (operation) => {
  if (proxy.requests < nextFault) return undefined;
  nextFault = 20 * (Math.floor(proxy.requests / 20) + 1) + drawFault(20);
  return one(
    drawFault,
    faults.filter((fault) => canStrike(fault, operation)),
  );
};

const everListed = new Set<string>();
const lastListed = new Set<string>();
const written = (suffix: string): string[] => [...everListed].filter((key) => key.endsWith(suffix));
const deleted = (suffix: string): number =>
  written(suffix).filter((key) => !lastListed.has(key)).length;

/** Counts segments independently of our code: without the proxy, and with the SDK's paging. */
async function countSegments(): Promise<number> {
  const client = new S3Client({ endpoint: store.endpoint, forcePathStyle: true });
  lastListed.clear();
  for await (const page of paginateListObjectsV2({ client }, { Bucket: BUCKET }))
    for (const { Key } of page.Contents ?? []) lastListed.add(Key!);
  for (const key of lastListed) everListed.add(key);
  client.destroy();
  return written('.segment').length;
}

async function seedraft(line: string): Promise<void> {
  const { code, stderr } = await runSeedraft({ cwd: folder }, ...line.split(' '));
  if (code !== 0) throw new Error(`seedraft ${line} has exited with ${code}: ${stderr}`);
}

const members = await startBankMembers(folder, [], {
  size: Number(values.members),
  machine: '',
  flags:
    `--backup ${PREFIX} ${values.retention ? RETENTION : '--archive 7d'} --archive-every ${ARCHIVE_EVERY_MS}ms`.split(
      ' ',
    ),
});
const timeouts = timeoutsFor(true);
const client = await connect({ endpoints: members.map((member) => member.client), timeouts });
await until('the first backup', () =>
  members.some((member) => /backup up to entry/.test(member.process.output)),
);

type Model = ReadonlyMap<string, string>;
const model = new Map<string, string>();
const moments: { readonly index: number; readonly model: Model }[] = [];
const draw = drawFrom(Number(values.seed) + 1);
let writes = 0;

/** Values have up to 200 kB, so that the state of a long run is uploaded in parts. */
async function write(): Promise<void> {
  const key = `key ${draw(KEYS)}`;
  const value = `${++writes} `.padEnd(draw(values.short ? 20_000 : 200_000), `${draw(1e9)}`);
  if (draw(10) === 0) {
    await client.kv().delete(key);
    model.delete(key);
  } else {
    await client.kv().put(key, value);
    model.set(key, value);
  }
}

const wanted = Number(values.segments);
let segments = 0;
const hasExpired = (): boolean => deleted('.segment') > 0 && deleted('.backup') > 0;
const isRetentionDue = (): boolean => values.retention && !hasExpired() && report.seconds < 300;
while (segments <= wanted || isRetentionDue()) {
  for (let count = 0; count < wanted / 10; count += 1) {
    await write();
    await sleep(ARCHIVE_EVERY_MS);
  }
  const statuses = await Promise.all(members.map((member) => member.until(() => true)));
  const index = Math.max(...statuses.map(({ appliedIndex }) => appliedIndex));
  moments.push({ index, model: new Map(model) });
  segments = await countSegments();
  report.progress(`${writes} writes, ${segments} segments, ${proxy.struck.length} faults`);
}
const last = moments.at(-1)!;
await until('the archive has every write', async () => {
  const statuses = await Promise.all(members.map((member) => member.until(() => true)));
  return statuses.some(({ archive }) => archive!.index >= last.index);
});
const manual = `s3://${BUCKET}/manual.backup`;
if (!values.short) await seedraft(`backup ${manual} --endpoints ${members[0]!.client}`);
await client.close();
await Promise.all(members.map((member) => member.process.end('SIGKILL')));
segments = await countSegments();
const writing = proxy.struck.length;
// A short restore may make too few requests to meet a random fault, so the proxy always breaks the
// first request.
nextFault = 0;

const wrong: string[] = [];
if (values.retention && !hasExpired()) wrong.push('old backups or segments were never deleted');
const restores: { readonly source: string; readonly seconds: number }[] = [];

async function restore(source: string, expected: Model): Promise<void> {
  const place = path.join(folder, `restored-${restores.length}`);
  const member = new BankMember(place, await freePorts(3), [], [], { machine: '' });
  const began = report.seconds;
  await seedraft(
    `restore ${source} --data ${member.data} --members 1=${member.peer}/${member.client}`,
  );
  restores.push({ source, seconds: Math.round(report.seconds - began) });
  member.start([]);
  await member.until(({ leader }) => leader !== 0);
  const reader = await connect({ endpoints: [member.client], timeouts });
  for (let number = 0; number < KEYS; number += 1) {
    const key = `key ${number}`;
    if ((await reader.kv().get(key))?.value !== expected.get(key))
      wrong.push(`after restore ${source}, ${key} differs from the model`);
  }
  await reader.close();
  await member.process.end('SIGKILL');
  report.progress(`restore ${source} took ${restores.at(-1)!.seconds} s`);
}

await restore(`${PREFIX} --latest`, last.model);
for (const share of values.short || values.retention ? [] : [0.1, 0.4, 0.7]) {
  const moment = moments[Math.floor(share * moments.length)]!;
  await restore(`${PREFIX} --to ${moment.index}`, moment.model);
}
if (!values.short) await restore(manual, last.model);

const { requests, struck } = proxy;
const count = (name: 'fault' | 'operation'): Record<string, number> => {
  const counts: Record<string, number> = {};
  for (const hit of struck) counts[hit[name]] = (counts[hit[name]] ?? 0) + 1;
  return counts;
};
process.exitCode = report.end(
  `${writes} writes in ${segments} segments, ${restores.length} restores; ${struck.length} of ${requests} requests were broken`,
  {
    writes,
    segments,
    deleted: { segments: deleted('.segment'), backups: deleted('.backup') },
    refusedByLock: memory.refusedByLock,
    restores,
    requests,
    faults: { writing, restoring: struck.length - writing, ...count('fault') },
    brokenOperations: count('operation'),
  },
  wrong,
);
proxy.stop();
await store.stop();
