/**
 * `npm run soak -- large-tables [--rows N]`: members with a heap of 160 MB load a table, answer
 * queries on it, back it up, send it to a new member and migrate it; the backup is restored. It
 * fails for a wrong sum, an election that nobody asked for, a pause above MAX_PAUSE, or if ten
 * times the rows raise the cost of a command more than the cache explains.
 */
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs, promisify } from 'node:util';
import type { MemberStatus } from 'seedraft/wire';
import { OPENING_BALANCE } from '../bench/tables/bank.ts';
import {
  type BankClient,
  BankMember,
  BIN,
  connectTo,
  drawTransfer,
  MACHINE,
  openAccounts,
  rateOf,
  startBank,
  sumCpuSeconds,
  untilIdle,
} from '../bench/tables/members.ts';
import { freePorts } from '../node/free-ports.ts';
import { timeoutsFor } from './timeouts.ts';

const { values } = parseArgs({
  options: {
    rows: { type: 'string', default: '1000000' },
    /** Starts with one member, measures briefly, and fails only for wrong results. */
    short: { type: 'boolean', default: false },
  },
});
const ROWS = Number(values.rows);
const timeouts = timeoutsFor(values.short);
/**
 * A handler gets a quarter of the election timeout. A short run has a single voter, which needs no
 * election, so its timeout can be long.
 */
const flags = values.short ? ['--election-timeout', '60s'] : [];
const HEAP = ['--max-old-space-size=160'];
/**
 * A member may pause for a quarter of the election timeout, as for a handler. Its wait for a core
 * does not count, since four members share this host.
 */
const MAX_PAUSE = 250;
/** About this many accounts fit into the default `--state-cache`. */
const CACHED_ROWS = 1_000_000;
/**
 * In a larger table, fewer changes share a saved page, which may double the cost. Exceeding the
 * cache may double it again, since each row then needs a read of its leaf from LevelDB. A cost in
 * proportion to the rows would grow tenfold.
 */
const MAX_COST_RATIO = ROWS <= CACHED_ROWS ? 2 : 4;
/** A compaction doubles the cost while it lasts, so a measurement must span several. */
const MEASURED_MS = 80_000;

const RECORDED = { recordsPauses: true };

const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-tables-'));
const backup = path.join(folder, 'bank.backup');
const { members, client } = await startBank(folder, HEAP, {
  size: values.short ? 1 : 3,
  timeouts,
  flags,
  ...RECORDED,
});
const endpoints = members.map((member) => member.client).join();
const failures: string[] = [];

const seedraft = (...words: string[]) =>
  promisify(execFile)(process.execPath, [...HEAP, BIN, ...words]);
const termOf = async (): Promise<number> => (await members[0]!.until(() => true)).term;
const cpu = (): number => sumCpuSeconds(members);

async function phase(name: string, work: () => Promise<unknown>, mayElect = false): Promise<void> {
  const [began, cpuBefore, term] = [performance.now(), cpu(), await termOf()];
  await work();
  const seconds = ((performance.now() - began) / 1000).toFixed(0);
  // The members record their last pauses.
  if (!values.short) await sleep(500);
  const pauses = members.flatMap((member) => member.takePauses());
  const [pause, own] = [0, 1].map((at) => Math.max(0, ...pauses.map((one) => one[at]!))) as [
    number,
    number,
  ];
  const used = (cpu() - cpuBefore).toFixed(0);
  console.log(
    `${name}: ${seconds} s, ${used} s of the members' CPU, longest pause ${pause} ms, ${own} ms without waiting for a core`,
  );
  if (values.short) return;
  if (own > MAX_PAUSE) failures.push(`${name}: a pause of ${own} ms`);
  if (!mayElect && (await termOf()) !== term) failures.push(`${name}: an election`);
}

/** The members' CPU time for one transfer, in µs. The first round fills the caches. */
async function costOf(accounts: number): Promise<number> {
  if (!values.short) await untilIdle(members);
  let calls = 0;
  const transfer = () => {
    calls += 1;
    return client.commands.transfer(drawTransfer(accounts));
  };
  await rateOf(transfer, values.short ? 0 : 8000);
  const [before, earlier] = [cpu(), calls];
  await rateOf(transfer, values.short ? 100 : MEASURED_MS);
  const cost = (1e6 * (cpu() - before)) / (calls - earlier);
  console.log(
    `a transfer among ${accounts} accounts costs the members ${cost.toFixed(0)} µs of CPU`,
  );
  return cost;
}

async function checkSum(caller: BankClient): Promise<void> {
  let [count, sum] = [0, 0];
  for (let page = { count: 1, sum: 0 }; page.count > 0; count += page.count, sum += page.sum) {
    page = await caller.queries.page(count);
  }
  if (count !== ROWS || sum !== ROWS * OPENING_BALANCE)
    failures.push(`${count} accounts hold ${sum}`);
}

/** Transfers go on meanwhile, and none may fail. */
async function underLoad(work: () => Promise<unknown>): Promise<void> {
  let [isDone, longest] = [false, 0];
  const load = async (): Promise<void> => {
    while (!isDone) {
      const began = performance.now();
      await client.commands.transfer(drawTransfer(ROWS));
      longest = Math.max(longest, performance.now() - began);
      // Or these alone would take one of the cores.
      await sleep(values.short ? 200 : 20);
    }
  };
  const done = work().finally(() => {
    isDone = true;
  });
  await Promise.all([done, load()]);
  console.log(`  the slowest transfer meanwhile took ${longest.toFixed(0)} ms`);
}

async function addMember(): Promise<void> {
  const added = new BankMember(path.join(folder, 'n4'), await freePorts(3), HEAP, flags, RECORDED);
  const { appliedIndex } = await members[0]!.until(() => true);
  added.start(['--join', endpoints, ...(values.short ? ['--learner'] : [])]);
  members.push(added);
  await added.until((status) => status.appliedIndex >= appliedIndex);
}

async function migrate(): Promise<void> {
  const canServe = ({ rows, leader }: MemberStatus): boolean =>
    leader !== 0 && (rows?.dryRun?.status === 'passed' || rows?.version === 2);
  for (const member of members) {
    await member.restart(2);
    await member.until(canServe);
  }
  const isMigrated = ({ rows }: MemberStatus): boolean =>
    rows?.version === 2 && rows.tables[0]!.migratedRows === null;
  await Promise.all(members.map((member) => member.until(isMigrated)));
}

async function restore(): Promise<void> {
  const restored = new BankMember(
    path.join(folder, 'restored'),
    await freePorts(3),
    HEAP,
    flags,
    RECORDED,
  );
  const addresses = ['--members', `1=${restored.peer}/${restored.client}`, '--id', '1'];
  await seedraft('restore', backup, '--machine', MACHINE, '--data', restored.data, ...addresses);
  restored.start([]);
  members.push(restored);
  await restored.until(
    ({ rows, leader }) => leader !== 0 && rows?.tables[0]?.rows === ROWS && rows.version === 1,
  );
  const caller = await connectTo([restored], timeouts);
  // It answers once it has built its tree from the backup.
  await caller.queries.page(0, { timeout: 600_000 });
  await checkSum(caller);
  await caller.close();
}

try {
  let small = 0;
  await phase('load a tenth', () => openAccounts(client, 0, ROWS / 10));
  await phase('transfers', async () => {
    small = await costOf(ROWS / 10);
  });
  await phase('load the rest', () => openAccounts(client, ROWS / 10, ROWS));
  await phase('transfers', async () => {
    const ratio = (await costOf(ROWS)) / small;
    const line = `ten times the rows cost ${ratio.toFixed(2)} times as much`;
    console.log(line);
    if (!values.short && ratio >= MAX_COST_RATIO) failures.push(line);
  });
  await phase('query all rows', () => checkSum(client));
  await phase('back up', () =>
    underLoad(() => seedraft('backup', backup, '--endpoints', endpoints)),
  );
  await phase('add a member', () => underLoad(addMember));
  // Stopping a leader, and the switch, hand the leadership over.
  await phase('upgrade and migrate', () => underLoad(migrate), true);
  await phase('query all rows', () => checkSum(client));
  await phase('restore', restore);
} finally {
  await client.close();
  await Promise.all(members.map((member) => member.process.end('SIGKILL')));
  rmSync(folder, { recursive: true, force: true });
}
for (const failure of failures) console.error(`FAIL ${failure}`);
process.exitCode = Math.min(1, failures.length);
