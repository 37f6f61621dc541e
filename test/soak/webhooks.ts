/**
 * Proves on three real members that no webhook of a sound tenant is sent twice or abandoned through
 * three rolling restarts and a new version, while one tenant hangs. Before that, it measures the
 * sound tenants' delays with and without that tenant, and the leader's CPU time for a delivery.
 */
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { connect } from 'seedraft/client';
import { startBankMembers } from '../bench/tables/members.ts';
import { until } from '../tools/until.ts';
import { quantile, Report } from './report.ts';
import { timeoutsFor } from './timeouts.ts';
import machine, { TENANTS } from './webhook-jobs.ts';

const HANGING_TENANT = 7;
/** A sound endpoint answers after this many ms, so that every handover meets running effects. */
const ANSWER_MS = 20;
const JOBS_PER_CALL = 500;
/** Jobs are due this many ms after they are added, at the earliest. */
const LEAD_MS = 500;

const { values } = parseArgs({
  options: {
    jobs: { type: 'string', default: '20000' },
    rate: { type: 'string', default: '200' },
    restarts: { type: 'string', default: '3' },
    'effect-grace': { type: 'string', default: '5s' },
    'election-timeout': { type: 'string', default: '1s' },
    json: { type: 'boolean', default: false },
  },
});
const report = new Report('webhooks', values.json);
const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-webhooks-'));
process.once('exit', () => rmSync(folder, { recursive: true, force: true, maxRetries: 5 }));
const members = await startBankMembers(folder, [], {
  flags: (['effect-grace', 'election-timeout'] as const).map((name) => `--${name}=${values[name]}`),
  machine: fileURLToPath(new URL('webhook-jobs.js', import.meta.url)),
});
const endpoints = members.map(({ client }) => client);
const client = await connect({ endpoints, machine, timeouts: timeoutsFor(true) });

/** By the id of a job: its deadline, and the dates at which its requests arrived. */
const jobs: { readonly dueAt: number; readonly arrivals: number[] }[] = [];
let hangsFrom = Infinity;
let hungRequests = 0;
const hangs = (id: number): boolean => id >= hangsFrom && id % TENANTS === HANGING_TENANT;
const soundJobs = (from: number) => jobs.filter((_, id) => id >= from && !hangs(id));

const server = createServer((request, response) => {
  const id = Number(request.url!.slice(1));
  jobs[id]!.arrivals.push(Date.now());
  if (hangs(id)) hungRequests += 1;
  else setTimeout(() => response.end(), ANSWER_MS);
});
// Closing an idle connection could fail the only attempt of a request that is just reusing it.
server.keepAliveTimeout = 0;
await once(server.listen(0, '127.0.0.1'), 'listening');
const { port } = server.address() as AddressInfo;

/** Adds jobs that are due at this rate a second, and returns the date of the last. */
async function add(count: number, rate: number, lead = LEAD_MS): Promise<number> {
  const first = Date.now() + lead;
  const added = Array.from({ length: Math.ceil(count) }, (_, n) => {
    const dueAt = first + Math.floor((1000 * n) / rate);
    return { id: jobs.push({ dueAt, arrivals: [] }) - 1, port, dueAt };
  });
  while (added.length > 0) await client.commands.add(added.splice(0, JOBS_PER_CALL));
  return jobs.at(-1)!.dueAt;
}

/** Runs `action`, and returns the delays of the sound jobs that it adds, in ms. */
async function delaysOf(what: string, action: () => Promise<unknown>) {
  const from = jobs.length;
  await action();
  const sound = soundJobs(from);
  const isDelivered = async (): Promise<boolean> => {
    await sleep(200);
    const lost = new Set(await client.queries.abandoned());
    return jobs.every((one, id) => one.arrivals.length > 0 || hangs(id) || lost.has(id));
  };
  await sleep(Math.max(0, jobs.at(-1)!.dueAt - Date.now()));
  await until(`the deliveries ${what}`, isDelivered);
  const delays = sound.flatMap(({ dueAt, arrivals }) => arrivals[0]! - dueAt || []);
  const [median, p99] = [quantile(delays, 0.5), quantile(delays, 0.99)];
  report.progress(`${sound.length} deliveries ${what}: median ${median} ms, 99 % within ${p99} ms`);
  return { median, p99 };
}

/** The leader's CPU time for each of `count` jobs, in ms, from their timers to their results. */
async function cpuOf(what: string, count: number, rate: number) {
  const leader = members[(await members[0]!.until((status) => status.leader !== 0)).leader - 1]!;
  let before = 0;
  const delays = await delaysOf(what, async () => {
    await add(count, rate, LEAD_MS + count / 5);
    before = leader.cpuSeconds();
  });
  return { ...delays, cpu: Number(((1000 * (leader.cpuSeconds() - before)) / count).toFixed(2)) };
}

async function restartAll(version: number, count: number): Promise<void> {
  for (const member of members) {
    const lastAt = await add(count / members.length, rate, 0);
    await sleep((lastAt - Date.now()) / 4);
    await member.restart(version);
    await member.until(({ leader, whyNoReads }) => leader !== 0 && whyNoReads === null);
    await sleep(Math.max(0, lastAt - Date.now()));
  }
}

const [total, rate, restarts] = [Number(values.jobs), Number(values.rate), Number(values.restarts)];
await delaysOf('while the code warms up', () => add(total / 4, Infinity));
const backlog = await cpuOf('from a backlog', total / 2, Infinity);
const alone = await cpuOf('without a hanging tenant', total / 10, rate);
hangsFrom = jobs.length;
const beside = await delaysOf('beside a hanging tenant', () => add(total / 10, rate));
const rollouts = await delaysOf('through the rollouts', async () => {
  for (let round = 0; round <= restarts; round += 1)
    await restartAll(round < restarts ? 1 : 2, total / (restarts + 1));
});
const { term } = await members[0]!.until(({ rows }) => rows?.version === 2);

const repeated = soundJobs(0).filter(({ arrivals }) => arrivals.length > 1).length;
const abandoned = (await client.queries.abandoned()).filter((id) => !hangs(id)).length;
const wrong = [
  ...(repeated > 0 ? [`${repeated} webhooks of sound tenants were sent twice`] : []),
  ...(abandoned > 0 ? [`${abandoned} webhooks of sound tenants were abandoned`] : []),
  ...(hungRequests === 0 ? ['no request has hung'] : []),
];
process.exitCode = report.end(
  `${repeated} repeated and ${abandoned} abandoned in ${term} terms. The median delay is ${alone.median} ms, ${beside.median} ms beside a hanging tenant, and ${rollouts.median} ms through the rollouts. A delivery costs the leader ${backlog.cpu} ms of CPU in a backlog, and ${alone.cpu} ms at ${rate} a second`,
  { repeated, abandoned, hungRequests, term, backlog, alone, beside, rollouts },
  wrong,
);
await client.close({ within: 0 });
await Promise.all(members.map((member) => member.process.end('SIGKILL')));
server.close().closeAllConnections();
