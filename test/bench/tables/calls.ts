/**
 * Transfers between two of 100,000 accounts, and queries of one: three members over TCP, beside
 * three of 0.5.0 and PostgreSQL. With `--rows`, the table has that size and 0.5.0 is left out.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { ROOT } from '../../mutants/root.ts';
import { folderOf } from '../campaigns/report.ts';
import { interleaveAsync } from '../rounds.ts';
import {
  type BankClient,
  CALLERS,
  connectTo,
  drawTransfer,
  openAccounts,
  rateOf,
  startBank,
  untilIdle,
} from './members.ts';
import { startPostgres } from './postgres.ts';

const ACCOUNTS = 100_000;
const ROUND_MILLISECONDS = 3000;
/** A round on a large table is longer, so that it includes LevelDB's compactions. */
const LARGE_ROUND_MILLISECONDS = 10_000;
const BASELINE = '0.5.0';
const PARTS = ['uniform', 'hot', 'queries'];

type Call = (caller: number) => Promise<unknown>;

async function startBuild(folder: string, build: string, accounts: number) {
  const { members, client } = await startBank(folder, [], { build });
  const clients = await Promise.all(Array.from({ length: CALLERS }, () => connectTo(members)));
  await openAccounts(client, 0, accounts);
  async function stop(): Promise<void> {
    await Promise.all([client, ...clients].map((one) => one.close()));
    await Promise.all(members.map((member) => member.process.end('SIGKILL')));
  }
  return { members, client, clients, stop };
}

export async function benchTables(
  rounds: number,
  flags: { readonly only?: string; readonly scale?: string; readonly rows?: string },
  say: (line: string) => void,
): Promise<object> {
  const parts = flags.only?.split(',') ?? PARTS;
  if (!parts.every((part) => PARTS.includes(part)))
    throw new Error(`--only: give some of ${PARTS.join()}`);
  const scale = Number(flags.scale ?? 1);
  const accounts = 2 * Math.ceil(Number(flags.rows ?? scale * ACCOUNTS) / 2);
  if (!(scale > 0 && accounts > 0)) throw new Error('--scale and --rows take a positive number');
  const isLarge = flags.rows !== undefined;
  const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-bench-'));
  const postgres = await startPostgres(path.join(folder, 'postgres'), accounts);
  const own = await startBuild(path.join(folder, 'own'), ROOT, accounts);
  const old = isLarge
    ? null
    : await startBuild(path.join(folder, 'old'), folderOf(BASELINE), accounts);

  const bothBuilds = (call: (client: BankClient) => Promise<unknown>): Record<string, Call> => ({
    'one client': () => call(own.client),
    ...(old && { [`${BASELINE}, one client`]: () => call(old.client) }),
    'a client each': (caller) => call(own.clients[caller]!),
    ...(old && { [`${BASELINE}, a client each`]: (caller) => call(old.clients[caller]!) }),
  });
  function contestants(part: string): Record<string, Call> {
    if (part === 'queries') {
      const draw = (): number => Math.floor(Math.random() * accounts);
      return {
        ...bothBuilds((client) => client.queries.balance(draw())),
        'PostgreSQL SELECT': (caller) => postgres.balance(caller, draw()),
      };
    }
    const draw = () => drawTransfer(accounts, part === 'hot');
    return {
      ...bothBuilds((client) => client.commands.transfer(draw())),
      'PostgreSQL transaction': (caller) => postgres.transaction(caller, draw()),
      'PostgreSQL statement': (caller) => postgres.statement(caller, draw()),
    };
  }
  async function round(call: Call): Promise<number> {
    if (isLarge) await untilIdle(own.members);
    return rateOf(call, scale * (isLarge ? LARGE_ROUND_MILLISECONDS : ROUND_MILLISECONDS));
  }

  try {
    say(
      `\ntables: calls a second with ${CALLERS} callers and ${accounts} accounts, beside PostgreSQL ${postgres.version} through pg`,
    );
    const report: Record<string, Record<string, number>> = {};
    for (const part of parts) {
      const timed = Object.entries(contestants(part)).map(
        ([name, call]) => [name, () => round(call)] as const,
      );
      const rates = await interleaveAsync(rounds, Object.fromEntries(timed));
      for (const name of Object.keys(rates)) say(`  ${part}, ${name}: ${withRatios(rates, name)}`);
      report[part] = rates;
    }
    return report;
  } finally {
    await Promise.all([own.stop(), old?.stop(), postgres.stop()]);
    rmSync(folder, { recursive: true, force: true });
  }
}

function withRatios(rates: Readonly<Record<string, number>>, name: string): string {
  const [rate, old] = [rates[name]!, rates[`${BASELINE}, ${name}`]];
  const postgres = rates['PostgreSQL SELECT'] ?? rates['PostgreSQL transaction']!;
  const toOld = old === undefined ? '' : `, ${(rate / old).toFixed(2)}x ${BASELINE}`;
  return `${Math.round(rate).toLocaleString('en')} (${(rate / postgres).toFixed(1)}x PostgreSQL${toOld})`;
}
