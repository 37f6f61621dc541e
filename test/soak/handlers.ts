/**
 * Proves on three real members that a slow or careless handler harms only its own call. Transfers
 * and 1,000 live queries run beside five callers that misbehave, while members are paused and a
 * follower is restarted. There may be no election, no member may end, no ordinary call may fail,
 * and all rows must equal a model that has only the clients' answers.
 */
import { randomInt } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { isDeepStrictEqual, parseArgs } from 'node:util';
import { connect } from 'seedraft/client';
import { type BankMember, drawTransfer, startBankMembers } from '../bench/tables/members.ts';
import { until } from '../tools/until.ts';
import machine, { ACCOUNTS, type Account, VICE_NAMES, type Vice } from './careless-bank.ts';
import { quantile, Report } from './report.ts';
import { timeoutsFor } from './timeouts.ts';

const ORDINARY_CALLERS = 8;
const CALLS_OF_A_BAD_CALLER = 20;
const PAGES = 20;
const PAUSE_MS = 300;
const BETWEEN_PAUSES_MS = 3000;
/** The answer that proves that each vice has struck. */
const PROOFS: Record<Vice, string> = {
  slow: 'ok',
  loop: 'LIMIT_EXCEEDED',
  scan: 'LIMIT_EXCEEDED',
  late: 'MACHINE_ERROR',
  print: 'LIMIT_EXCEEDED',
};

const { values } = parseArgs({
  options: {
    seconds: { type: 'string', default: '300' },
    short: { type: 'boolean', default: false },
    json: { type: 'boolean', default: false },
  },
});
const report = new Report('handlers', values.json);
const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-handlers-'));
process.once('exit', () => rmSync(folder, { recursive: true, force: true, maxRetries: 5 }));
const members = await startBankMembers(folder, [], {
  flags: ['--election-timeout', '2s'],
  machine: fileURLToPath(new URL('careless-bank.js', import.meta.url)),
});

const wrong = new Set<string>();
const model = Array.from(
  { length: ACCOUNTS },
  (_, id): Account => ({ balance: 0, transfers: 0, owner: `owner ${id}` }),
);
const receipts = { acknowledged: new Set<number>(), unknown: new Set<number>() };
const followed: (Account | undefined)[] = [];
const latencies: number[] = [];
const badAnswers: Record<string, number> = {};
const faults = { badCalls: 0, pauses: 0, restarts: 0 };
const load = new AbortController();

const connectTo = (some: readonly BankMember[]) =>
  connect({
    endpoints: some.map(({ client }) => client),
    machine,
    timeouts: timeoutsFor(values.short),
  });
type Client = Awaited<ReturnType<typeof connectTo>>;

/** Each client begins at another member, so that all members get some. */
const connectMany = (length: number): Promise<Client[]> =>
  Promise.all(
    Array.from({ length }, (_, at) =>
      connectTo([...members.slice(at % 3), ...members.slice(0, at % 3)]),
    ),
  );

async function follow(client: Client, id: number): Promise<void> {
  try {
    for await (const account of client.live.account(id, { token: `page ${id % PAGES}` }))
      followed[id] = account;
    wrong.add('a live query has ended');
  } catch (error) {
    wrong.add(`a live query has failed: ${String(error)}`);
  }
}

async function ordinaryCaller(client: Client, number: number): Promise<void> {
  const options = { token: `customer ${number}` };
  const timed = async <T>(call: Promise<T>): Promise<T> => {
    const began = performance.now();
    const result = await call;
    latencies.push(performance.now() - began);
    return result;
  };
  let transfersUnderLoad = 0;
  while (!load.signal.aborted) {
    const [{ from, to }, amount] = [drawTransfer(ACCOUNTS), randomInt(1, 1e6)];
    try {
      await timed(client.commands.transfer({ from, to, amount }, options));
      if (faults.pauses > 0 && !load.signal.aborted) transfersUnderLoad += 1;
      model[from]!.balance -= amount;
      model[to]!.balance += amount;
      const acknowledged = ++model[from]!.transfers;
      const read = await timed(client.queries.account(from, options));
      if (read!.transfers < acknowledged) wrong.add('a query has missed an acknowledged transfer');
    } catch (error) {
      wrong.add(`an ordinary call has failed: ${String(error)}`);
    }
    await sleep(10);
  }
  // With the long timeouts of --short, a starved call would succeed once the load has ended.
  if (transfersUnderLoad === 0) wrong.add('an ordinary caller was starved');
}

async function badCaller(client: Client, vice: Vice): Promise<void> {
  while (!load.signal.aborted) {
    faults.badCalls += 1;
    // On a busy host, only repeated timeouts of one input soon end in LIMIT_EXCEEDED.
    const id = vice === 'slow' ? faults.badCalls : 0;
    const isCommand = randomInt(2) === 0;
    const send = isCommand ? client.commands.badCommand : client.queries.badQuery;
    let answer = 'ok';
    try {
      await send({ vice, id }, { token: vice });
      if (isCommand) receipts.acknowledged.add(id);
    } catch (error) {
      answer = (error as { code: string }).code;
      if (isCommand && vice === 'slow' && !machine.isRejection(error)) receipts.unknown.add(id);
    }
    badAnswers[`${vice} ${answer}`] = (badAnswers[`${vice} ${answer}`] ?? 0) + 1;
    await sleep(100);
  }
}

/**
 * Pauses each member in turn, the leader first, and restarts a follower after a third of the time.
 */
async function injectFaults(leader: number): Promise<void> {
  const [began, seconds] = [report.seconds, Number(values.seconds)];
  while (report.seconds - began < seconds || faults.pauses < members.length) {
    await sleep(BETWEEN_PAUSES_MS);
    const paused = members[(leader - 1 + faults.pauses++) % members.length]!.process;
    paused.signal('SIGSTOP');
    await sleep(PAUSE_MS);
    paused.signal('SIGCONT');
    if (faults.restarts > 0 || report.seconds - began < seconds / 3) continue;

    const follower = members[leader % members.length]!;
    await follower.restart(1);
    await follower.until((status) => status.leader !== 0);
    faults.restarts += 1;
    report.progress('a follower has restarted');
  }
}

async function compareRows(client: Client): Promise<void> {
  const rows = await client.queries.all();
  if (!isDeepStrictEqual(rows.accounts, model)) wrong.add('the accounts differ from the model');
  const certain = rows.receipts.filter((id) => !receipts.unknown.has(id));
  if (!isDeepStrictEqual(new Set(certain), receipts.acknowledged))
    wrong.add('the receipts differ from the acknowledged slow commands');
  if (wrong.size > 0) return;
  await until('the last result of each live query', () => isDeepStrictEqual(followed, model));
  await until('the same rows on all members', async () => {
    const digests = await Promise.all(
      members.map(async (one) => (await one.status())?.stateDigest),
    );
    return digests.every((digest) => digest && digest === digests[0]);
  });
}

const [customers, pages, offenders] = await Promise.all([
  connectMany(ORDINARY_CALLERS),
  connectMany(PAGES),
  connectMany(VICE_NAMES.length),
]);
await customers[0]!.commands.open();
const { leader, term } = await members[0]!.until((status) => status.leader !== 0);
for (const id of model.keys()) void follow(pages[id % PAGES]!, id);
await until(
  'the first result of each live query',
  () => isDeepStrictEqual(followed, model),
  () => [...wrong].join(),
);
report.progress(`${ACCOUNTS} live queries run`);

const ordinary = customers.map(ordinaryCaller);
const bad = VICE_NAMES.flatMap((vice, at) =>
  Array.from({ length: CALLS_OF_A_BAD_CALLER }, () => badCaller(offenders[at]!, vice)),
);
await injectFaults(leader);
await until(
  'each vice to strike',
  () => VICE_NAMES.every((vice) => `${vice} ${PROOFS[vice]}` in badAnswers),
  () => JSON.stringify(badAnswers),
);
load.abort();
await Promise.all([...offenders.map((client) => client.close({ within: 0 })), ...ordinary, ...bad]);
await compareRows(customers[0]!);

// Asking for the status throws if the member has ended.
const statuses = await Promise.all(members.map((member) => member.until(() => true)));
const elections = Math.max(...statuses.map((status) => status.term)) - term;
if (elections > 0) wrong.add(`the term has risen by ${elections}`);
if (!statuses.some(({ problems }) => problems?.some(({ code }) => code === 'STRAY_ERROR')))
  wrong.add('no member reports the stray errors');
if (wrong.size > 0)
  for (const member of members)
    console.error(member.process.output.replace(/^(\.| +at .*)\n/gm, '').slice(-4000));

const [median, p99, slowest] = [0.5, 0.99, 1].map((share) =>
  Math.round(quantile(latencies, share)),
);
process.exitCode = report.end(
  `${latencies.length} ordinary calls: median ${median} ms, 99th percentile ${p99} ms, slowest ${slowest} ms; ${faults.badCalls} bad calls, ${faults.pauses} pauses, ${elections} elections`,
  { ordinaryCalls: latencies.length, median, p99, slowest, ...faults, badAnswers, elections },
  [...wrong],
);
await Promise.all([...customers, ...pages].map((client) => client.close({ within: 0 })));
await Promise.all(members.map((member) => member.process.end('SIGKILL')));
