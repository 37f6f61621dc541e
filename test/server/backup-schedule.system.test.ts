/**
 * Proves for scheduled backups of real members into a local S3 store: only the leader makes them,
 * once when due, across leader changes and store outages; an invalid backup is made again; and
 * other clusters' backups are left alone.
 */

import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import type { RunningNode } from '../../packages/node/src/index.ts';
import { S3Backups } from '../../packages/server/src/s3/backups.ts';
import { S3Bucket } from '../../packages/server/src/s3/bucket.ts';
import {
  BackupSchedule,
  type BackupSettings,
} from '../../packages/server/src/serve/backup-schedule.ts';
import type { Logger } from '../../packages/server/src/serve/log.ts';
import { metricsText } from '../../packages/server/src/serve/metrics.ts';
import { NO_METRICS } from '../deploy/no-metrics.ts';
import { DEFAULT_TIMES, NodeCluster } from '../tools/members.ts';
import { S3Server } from './s3-server.ts';

const HOUR = 3_600_000;

let server: S3Server;
let cluster: NodeCluster;
let output: string[];
const schedules = new Map<number, BackupSchedule>();

beforeEach(async () => {
  output = [];
  server = new S3Server('backups');
  await server.start();
  for (const [name, value] of Object.entries(server.environment)) vi.stubEnv(name, value);
});
afterEach(async () => {
  await Promise.all([...schedules.values()].map((schedule) => schedule.stop()));
  schedules.clear();
  await cluster.stop();
  await server.stop();
  vi.unstubAllEnvs();
});

/** On every member alike, as an operator would set it. */
async function scheduled(size: number, plan: BackupSettings): Promise<void> {
  // An unplanned election would abandon a backup, and tests count them.
  cluster = await NodeCluster.start(size, DEFAULT_TIMES);
  await cluster.put('k', 'v');
  await cluster.converged();
  for (const node of cluster.running()) await schedule(node, plan);
  cluster.onEvent = (event, id) => schedules.get(id)?.onEvent(event);
}

async function schedule(node: RunningNode, plan: BackupSettings): Promise<void> {
  const say = (_: unknown, text: string): unknown => output.push(`n${node.id} ${text}`);
  const logger = { info: say, warn: say, error: say } as unknown as Logger;
  const backups = new S3Backups(await S3Bucket.open('backups', ''), 'team/');
  const made = new BackupSchedule(backups, plan, logger);
  for (const event of cluster.events) if (event.node === node.id) made.onEvent(event);
  schedules.set(node.id, made);
  const directory = { id: 'here', copies: 0, recordedAt: 0 };
  made.options.scheduledBackups.attach({ directory, forkHistory() {} });
  made.begin(node);
}

const metricsOf = (node: RunningNode) => schedules.get(node.id)!.metrics;
const storeProblems = () => [
  ...schedules.get(1).options.scheduledBackups.problems('BACKUP_STORE').values(),
];
const keys = () => server.keys('backups');
/** Whole objects; the leader reads its own back, a new one reads what it finds. */
const reads = () =>
  server.asked.filter(({ method, path }) => method === 'GET' && path.endsWith('.backup')).length;
const puts = () => server.asked.filter(({ method }) => method === 'PUT').length;

/** To a member that has made no backup: the one that has would not look at it again. */
async function handOver(): Promise<RunningNode> {
  const old = await cluster.leader();
  const isNew = (node: RunningNode): boolean =>
    node.id !== old.id && metricsOf(node).duration === 0;
  const target = cluster.running().find(isNew)!.id;
  return cluster.until('another leads', async () => {
    const leader = await cluster.leader();
    if (leader.id === target) return leader;
    await leader.request({ type: 'TransferLeadership', target });
    return false;
  });
}

async function firstBackup(): Promise<void> {
  const leader = await cluster.leader();
  await cluster.until('a first backup', () => metricsOf(leader).lastSuccess > 0);
}

test('only the leader backs up, once per interval, and keeps the configured number', async () => {
  let began = Infinity;
  const putAt: number[] = [];
  server.meanwhile = ({ method }) => {
    const now = performance.now();
    began = Math.min(began, now);
    if (method === 'PUT') putAt.push(now);
    return undefined;
  };
  await scheduled(3, { every: 300, keep: 2 });
  await cluster.until('five of them', () => puts() >= 5);
  await cluster.until('the older ones are gone', () => keys().length === 2);
  const leaders = cluster.events.flatMap((event) =>
    event.type === 'Raft' && event.event.type === 'BecameRole' && event.event.role === 'leader'
      ? [`${event.node}`]
      : [],
  );
  const makers = output.flatMap((line) => /^n(\d) backup up to/.exec(line)?.[1] ?? []);
  expect(makers.length).toBeGreaterThanOrEqual(4);
  expect(makers.filter((maker) => !leaders.includes(maker))).toEqual([]);
  // Backups may be late but never early; the two clocks differ slightly.
  const early = putAt.filter((at, before) => at - began < 300 * before - 20);
  expect(early).toEqual([]);
});

test('a new leader finds the last one in the store, and makes none before it is due', async () => {
  await scheduled(3, { every: HOUR, keep: 0 });
  await firstBackup();
  const next = await handOver();
  await cluster.until('it has looked', () => reads() >= 2 && metricsOf(next).lastSuccess > 0);
  expect(metricsOf(next).url).toBe(`s3://backups/${keys()[0]}`);
  expect([reads(), puts()]).toEqual([2, 1]);
});

test('a member that leads a second time makes backups again', async () => {
  await scheduled(3, { every: 300, keep: 0 });
  await firstBackup();
  const first = await cluster.leader();
  await handOver();
  const isOwn = (line) => line.startsWith(`n${first.id} backup up to`);
  const before = output.filter(isOwn).length;
  await cluster.until('it has made two more', async () => {
    const leader = await cluster.leader();
    if (leader.id !== first.id)
      await leader.request({ type: 'TransferLeadership', target: first.id });
    return output.filter(isOwn).length >= before + 2;
  });
});

test('leadership is lost during an upload: that one is given up, the new leader makes it', async () => {
  let isFirst = true;
  let release = (_: string): void => {};
  const blocked = new Promise<void>((resolve) => {
    server.meanwhile = ({ method }) => {
      if (method !== 'PUT' || !isFirst) return undefined;
      isFirst = false;
      resolve();
      return new Promise((refuse) => {
        release = refuse;
      });
    };
  });
  await scheduled(3, { every: HOUR, keep: 0 });
  await blocked;
  const before = await cluster.leader();
  const next = await handOver();
  await cluster.until('the new leader has made one', () => metricsOf(next).duration > 0);
  // A member that still wanted to upload would retry now.
  release('SlowDown');
  await schedules.get(before.id)!.stop();
  expect(keys()).toHaveLength(1);
  expect(metricsOf(before)).toMatchObject({ lastSuccess: 0, duration: 0, failuresTotal: 0 });
  // The captured state has been released.
  const free = await before.backup();
  expect(free).toMatchObject({ ok: true });
  if (free.ok) free.close();
});

test('a store outage is logged, counted and retried; after it the backup succeeds, and the metrics show it', async () => {
  await server.stop();
  await scheduled(1, { every: 400, keep: 0 });
  const node = cluster.node(1);
  await cluster.until('two failures', () => metricsOf(node).failuresTotal >= 2);
  expect(metricsOf(node).failure).toMatch(/^S3_UNREACHABLE: .*cannot be reached/);
  expect(output.join('\n')).toMatch(
    /backup failed: S3_UNREACHABLE: .*; the next try is in 0\.\d s/,
  );
  await server.start();
  await cluster.until('a backup', () => metricsOf(node).duration > 0);
  const metrics = metricsOf(node);
  expect(metrics).toMatchObject({ failure: '', interval: 400 });
  const page = await metricsText(NO_METRICS, metrics);
  const shown = (name: string) =>
    Number(new RegExp(`^seedraft_backup_${name} (\\S+)$`, 'm').exec(page)![1]);
  expect(shown('last_success_timestamp_seconds')).toBeCloseTo(metrics.lastSuccess / 1000, 2);
  expect(shown('failures_total')).toBeGreaterThanOrEqual(2);
  const { bytes } = server.objects.get(metrics.url.slice('s3://'.length))!;
  expect(shown('size_bytes')).toBe(bytes.length);
  expect(shown('duration_seconds')).toBeGreaterThan(0);
});

test('a store that loses metadata gets one backup per interval, and is reported as a problem', async () => {
  server.keepsMetadata = false;
  await scheduled(1, { every: HOUR, keep: 1 });
  await firstBackup();
  await cluster.until('the problem', () => storeProblems().length > 0);
  await schedules.get(1)!.stop();
  expect(puts()).toBe(1);
  expect(storeProblems()).toEqual([expect.stringMatching(/does not return the metadata/)]);
  expect(output.join('\n')).not.toMatch(/belongs to another cluster/);
});

test('without permission to delete, backups still succeed, and a problem says how to remove older ones', async () => {
  server.meanwhile = ({ method }) => (method === 'DELETE' ? 'AccessDenied' : undefined);
  await scheduled(1, { every: 200, keep: 1 });
  await cluster.until('four of them', () => keys().length >= 4);
  expect(metricsOf(cluster.node(1))).toMatchObject({ failure: '', failuresTotal: 0 });
  expect(storeProblems()).toEqual([expect.stringMatching(/may not delete .*--backup-keep 0/)]);
});

test('the next leader ignores an incomplete backup, and all ignore one of another cluster with the same name', async () => {
  const stranger = 'backups/team/test/20200101T000000.000Z-entry-999999.backup';
  const bytes = Buffer.from('somebody else');
  const metadata = { 'seedraft-members': 'unknown' };
  server.objects.set(stranger, { bytes, metadata, modified: new Date() });
  await scheduled(3, { every: HOUR, keep: 1 });
  await firstBackup();
  expect(output.join('\n')).toMatch(/entry-999999\.backup belongs to another cluster/);
  const [path] = [...server.objects.keys()].filter((key) => key !== stranger);
  const object = server.objects.get(path!)!;
  server.objects.set(path!, { ...object, bytes: object.bytes.subarray(0, -3) });
  const next = await handOver();
  await cluster.until('another one', () => metricsOf(next).duration > 0);
  expect(output.join('\n')).toMatch(/is damaged, and is not counted.*ends before its last record/);
  await cluster.until('the bad one is gone', () => keys().length === 2);
  expect(server.objects.has(stranger)).toBe(true);
  expect(server.objects.has(path!)).toBe(false);
});
