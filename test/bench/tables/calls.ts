/**
 * Measures bank transfers and balance queries on 100,000 accounts, and compares three members over
 * TCP with PostgreSQL. `--rows` sets the size of the table, and `--build` adds members of another
 * version.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { ROOT } from '../../mutants/root.ts';
import { folderOf } from '../campaigns/report.ts';
import { isMixed, READ_SHARES, zipfian } from '../mixed-load.ts';
import { median, percentile, takeTurns } from '../rounds.ts';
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
const STATEMENT = 'PostgreSQL statement';
const PARTS = ['uniform', 'hot', 'queries', ...Object.keys(READ_SHARES)];

type Call = (caller: number) => Promise<unknown>;

interface Speed {
  readonly perSecond: number;
  /** In ms. */
  readonly p99: number;
}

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
  flags: Readonly<Partial<Record<'only' | 'scale' | 'rows' | 'build', string>>>,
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
  const { build } = flags;
  const old =
    build === undefined
      ? null
      : await startBuild(path.join(folder, 'old'), folderOf(build), accounts);

  const bothBuilds = (call: (client: BankClient) => Promise<unknown>): Record<string, Call> => ({
    'one client': () => call(own.client),
    ...(old && { [`${build}, one client`]: () => call(old.client) }),
    'a client each': (caller) => call(own.clients[caller]!),
    ...(old && { [`${build}, a client each`]: (caller) => call(old.clients[caller]!) }),
  });
  function contestants(part: string): Record<string, Call> {
    if (isMixed(part)) {
      const isRead = (): boolean => Math.random() < READ_SHARES[part];
      const inHalf = zipfian(accounts / 2);
      // Queries prefer the same accounts as transfers do.
      const account = (): number => inHalf() + (Math.random() < 0.5 ? 0 : accounts / 2);
      const pair = () => ({ from: accounts / 2 + inHalf(), to: inHalf() });
      return {
        ...bothBuilds(({ queries, commands }) =>
          isRead() ? queries.balance(account()) : commands.transfer(pair()),
        ),
        [STATEMENT]: (caller) =>
          isRead() ? postgres.balance(caller, account()) : postgres.statement(caller, pair()),
      };
    }
    if (part === 'queries') {
      const draw = (): number => Math.floor(Math.random() * accounts);
      return {
        ...bothBuilds((client) => client.queries.balance(draw())),
        [STATEMENT]: (caller) => postgres.balance(caller, draw()),
      };
    }
    const draw = () => drawTransfer(accounts, part === 'hot');
    return {
      ...bothBuilds((client) => client.commands.transfer(draw())),
      'PostgreSQL transaction': (caller) => postgres.transaction(caller, draw()),
      [STATEMENT]: (caller) => postgres.statement(caller, draw()),
    };
  }
  async function round(call: Call): Promise<Speed> {
    if (isLarge) await untilIdle(own.members);
    return speedOf(call, scale * (isLarge ? LARGE_ROUND_MILLISECONDS : ROUND_MILLISECONDS));
  }

  try {
    say(
      `\ntables: calls a second with ${CALLERS} callers and ${accounts} accounts, beside PostgreSQL ${postgres.version} through pg`,
    );
    const report: Record<string, Record<string, Speed>> = {};
    for (const part of parts) {
      const timed = Object.entries(contestants(part)).map(
        ([name, call]) => [name, () => round(call)] as const,
      );
      const results = await takeTurns(rounds, Object.fromEntries(timed));
      const speeds = Object.fromEntries(results.map(([name, all]) => [name, medianOf(all)]));
      for (const [name, speed] of Object.entries(speeds))
        say(`  ${part}, ${name}: ${describe(speed, speeds[STATEMENT]!)}`);
      report[part] = speeds;
    }
    return report;
  } finally {
    await Promise.all([own.stop(), old?.stop(), postgres.stop()]);
    rmSync(folder, { recursive: true, force: true });
  }
}

async function speedOf(call: Call, milliseconds: number): Promise<Speed> {
  const latencies: number[] = [];
  const perSecond = await rateOf(async (caller) => {
    const began = performance.now();
    await call(caller);
    latencies.push(performance.now() - began);
  }, milliseconds);
  return { perSecond, p99: percentile(latencies, 99) };
}

const medianOf = (speeds: readonly Speed[]): Speed => ({
  perSecond: median(speeds.map(({ perSecond }) => perSecond)),
  p99: median(speeds.map(({ p99 }) => p99)),
});

function describe({ perSecond, p99 }: Speed, postgres: Speed): string {
  const ratio = (perSecond / postgres.perSecond).toFixed(2);
  return `${Math.round(perSecond).toLocaleString('en')} (${ratio}x ${STATEMENT}), p99 ${p99.toFixed(1)} ms`;
}
