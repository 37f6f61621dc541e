/**
 * Proves on real members that hard stops change no answer and leak no memory. Commands, queries,
 * live queries and effects run beside callers whose handlers never return. Each answer must equal
 * that of this process, which has had no stop, and there may be no election.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { isDeepStrictEqual, parseArgs } from 'node:util';
import { connect } from 'seedraft/client';
import { type BankMember, startBankMembers } from '../bench/tables/members.ts';
import { until } from '../tools/until.ts';
import machine, { invoiceOf } from './fragile-invoices.ts';
import { Report } from './report.ts';
import { timeoutsFor } from './timeouts.ts';

const ORDINARY_CALLERS = 4;
/** In bytes. Compiled code and caches account for the first, and a kept bundle has about 1 MB. */
const MAX_GROWTH = { once: 8e6, perStop: 20e3 };
const PRINTS_HEAP = `process.on('SIGUSR2', () => { gc(); gc(); console.error('heap', process.memoryUsage().heapUsed, 'at', Date.now()); });`;

const { values } = parseArgs({
  options: {
    stops: { type: 'string', default: '1000' },
    members: { type: 'string', default: '3' },
    'election-timeout': { type: 'string', default: '1s' },
    'after-hard-stop': { type: 'string', default: 'reload' },
    json: { type: 'boolean', default: false },
  },
});
const report = new Report('hard-stops', values.json);
const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-hard-stops-'));
process.once('exit', () => rmSync(folder, { recursive: true, force: true, maxRetries: 5 }));
const preload = path.join(folder, 'heap.cjs');
writeFileSync(preload, PRINTS_HEAP);
const members = await startBankMembers(folder, ['--expose-gc', '--require', preload], {
  size: Number(values.members),
  flags: (['election-timeout', 'after-hard-stop'] as const).map(
    (name) => `--${name}=${values[name]}`,
  ),
  machine: fileURLToPath(new URL('fragile-invoices.js', import.meta.url)),
});
const endpoints = members.map(({ client }) => client);
const client = await connect({ endpoints, machine, timeouts: timeoutsFor(true) });

const wrong = new Set<string>();
const counts = { invoices: 0, liveResults: 0, offenders: 0 };
let isLoaded = true;

function compare(what: string, answer: unknown, fresh: unknown): void {
  if (!isDeepStrictEqual(answer, fresh))
    wrong.add(`${what} gave ${JSON.stringify(answer)}, not ${JSON.stringify(fresh)}`);
}

const fail = (error: unknown): void => void wrong.add(`a call has failed: ${String(error)}`);
const statuses = () => Promise.all(members.map((member) => member.until(() => true)));
const countStops = async (): Promise<number> =>
  (await statuses()).reduce((sum, { rows }) => sum + rows!.hardStops!, 0);

async function ordinaryCaller(token: string): Promise<void> {
  while (isLoaded) {
    const id = ++counts.invoices;
    const text = invoiceOf(id);
    compare('a command', await client.commands.issue(id, { token }), [1, invoiceOf(0)]);
    for await (const row of client.live.invoice(id)) {
      if (row.mailed !== undefined || wrong.size > 0) break;
    }
    compare('a query', await client.queries.invoice(id), { text, mailed: text, computed: text });
    await sleep(20);
  }
}

async function follow(): Promise<void> {
  for await (const { count, computed } of client.live.latest()) {
    counts.liveResults += 1;
    compare('a live query', computed, invoiceOf(count));
  }
}

/** Each call has a new caller, since a member holds back one whose call has timed out. */
async function stopUntil(stops: number): Promise<void> {
  while (wrong.size === 0 && (await countStops()) < stops) {
    const options = { token: `offender ${++counts.offenders}` };
    const call =
      counts.offenders % 2 ? client.commands.endlessCommand : client.queries.endlessQuery;
    const code = await call(undefined, options).catch((error) => error.code);
    compare('an endless handler', code, 'LIMIT_EXCEEDED');
    await sleep(50);
  }
}

async function heapOf({ process: member }: BankMember): Promise<number> {
  const asked = Date.now();
  member.signal('SIGUSR2');
  const [, bytes] = await until('the size of the heap', () =>
    [...member.output.matchAll(/^heap (\d+) at (\d+)$/gm)].find(([, , at]) => Number(at) >= asked),
  );
  return Number(bytes);
}

const { leader, term } = await members[0]!.until((status) => status.leader !== 0);
follow().catch(fail);
const ordinary = Array.from({ length: ORDINARY_CALLERS }, (_, n) =>
  ordinaryCaller(`customer ${n}`).catch(fail),
);
const heaps: number[] = [];
for (let fifth = 1; fifth <= 5; fifth += 1) {
  await stopUntil((fifth * Number(values.stops)) / 5);
  heaps.push(await heapOf(members[leader - 1]!));
  report.progress(`${await countStops()} stops, and the leader's heap has ${heaps.at(-1)} bytes`);
}
isLoaded = false;
if (wrong.size === 0) await Promise.all(ordinary);

const [stops, last] = [await countStops(), await statuses()];
const growth = heaps.at(-1)! - heaps[0]!;
if (growth > MAX_GROWTH.once + stops * MAX_GROWTH.perStop)
  wrong.add(`the leader's heap has grown by ${growth} bytes`);
const elections = Math.max(...last.map((status) => status.term)) - term;
if (elections > 0) wrong.add(`the term has risen by ${elections}`);

process.exitCode = report.end(
  `${stops} hard stops, ${counts.invoices} invoices, ${counts.liveResults} live results, ${elections} elections; the heap has grown by ${Math.round(growth / 1000)} kB`,
  { stops, ...counts, heaps, elections },
  [...wrong],
);
await client.close({ within: 0 });
await Promise.all(members.map((member) => member.process.end('SIGKILL')));
