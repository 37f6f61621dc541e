/** What 10,000 live queries cost the commands, and how soon a subscriber has a result. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { connect } from 'seedraft/browser';
import { freePorts } from '../../node/free-ports.ts';
import { interleaveAsync } from '../rounds.ts';
import type bank from './bank.ts';
import {
  type BankClient,
  type BankMember,
  CALLERS,
  connectTo,
  drawTransfer,
  openAccounts,
  rateOf,
  startBank,
} from './members.ts';

const FOLLOWED = 10_000;
const ACCOUNTS = 100_000;
const ROUND_MILLISECONDS = 3000;
const SAMPLES = 200;

type Balances = AsyncIterableIterator<number | undefined>;

export async function benchLive(rounds: number, say: (line: string) => void): Promise<object> {
  const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-bench-'));
  const { members, client } = await startBank(folder);
  try {
    await openAccounts(client, 0, ACCOUNTS);
    say(
      `\nlive: transfers a second with ${CALLERS} callers, while each of ${FOLLOWED} accounts has a live query`,
    );
    const report: Record<string, unknown> = {};
    for (const accounts of [ACCOUNTS, FOLLOWED]) {
      const rate = () =>
        rateOf(() => client.commands.transfer(drawTransfer(accounts)), ROUND_MILLISECONDS);
      const rates = await interleaveAsync(rounds, {
        without: rate,
        with: () => whileFollowed(members, accounts, rate),
      });
      say(
        `  among ${accounts} accounts: ${rates.with!.toFixed(0)}, and ${rates.without!.toFixed(0)} without them (${(rates.with! / rates.without!).toFixed(2)}x)`,
      );
      report[accounts] = rates;
    }

    const { leader } = await members[0]!.until((status) => status.leader !== 0);
    const url = await openHttp(members[leader % members.length]!);
    const subscriber = await connectTo(members);
    const subscribers = {
      'a client': subscriber.live,
      "a follower's HTTP port": connect<typeof bank>({ urls: [url] }).live,
    };
    await whileFollowed(members, ACCOUNTS, async () => {
      for (const [name, live] of Object.entries(subscribers)) {
        const [fromCall, fromAnswer] = await latencies(client, live.balance(0));
        say(
          `  to ${name}: ${fromCall.toFixed(2)} ms after the call, ${fromAnswer.toFixed(2)} ms after its answer (medians of ${SAMPLES})`,
        );
        report[name] = { fromCall, fromAnswer };
      }
    });
    await subscriber.close();
    return report;
  } finally {
    await client.close();
    await Promise.all(members.map((member) => member.process.end('SIGKILL')));
    rmSync(folder, { recursive: true, force: true });
  }
}

/** Fails unless every subscriber ends on its account's balance. */
async function whileFollowed<T>(
  members: readonly BankMember[],
  accounts: number,
  work: () => Promise<T>,
): Promise<T> {
  const client = await connectTo(members);
  const ids = Array.from({ length: FOLLOWED }, (_, at) => (at * accounts) / FOLLOWED);
  const latest = new Map<number, number | undefined>();
  const read = async (id: number, balances: Balances): Promise<void> => {
    for await (const balance of balances) latest.set(id, balance);
  };
  for (let from = 0; from < FOLLOWED; from += 500) {
    const starts = ids.slice(from, from + 500).map(async (id) => {
      const balances = client.live.balance(id);
      latest.set(id, (await balances.next()).value);
      void read(id, balances);
    });
    await Promise.all(starts);
  }
  const result = await work();
  for (const id of ids.filter((_, at) => at % 100 === 0)) {
    const balance = await client.queries.balance(id);
    for (let tries = 0; latest.get(id) !== balance; tries += 1) {
      if (tries === 10_000) throw new Error(`the live query of account ${id} is stale`);
      await client.queries.balance(id);
    }
  }
  await client.close();
  return result;
}

/** Restarts the member with an HTTP port, and returns its URL. */
export async function openHttp(member: BankMember): Promise<string> {
  const address = `127.0.0.1:${await freePorts(1)}`;
  await member.process.end('SIGTERM');
  member.start(['--api', `http=${address}`]);
  await member.until((status) => status.leader !== 0);
  return `http://${address}`;
}

/** The commit lies between the call and its answer. */
async function latencies(client: BankClient, balances: Balances): Promise<[number, number]> {
  await balances.next();
  const samples: (readonly [number, number])[] = [];
  while (samples.length < SAMPLES) {
    const began = performance.now();
    const ends = [balances.next(), client.commands.transfer({ from: 1, to: 0 })];
    const [seen, answered] = await Promise.all(
      ends.map((end) => end.then(() => performance.now())),
    );
    samples.push([seen! - began, seen! - answered!]);
  }
  await balances.return!();
  const median = (at: 0 | 1): number =>
    samples.map((one) => one[at]).sort((one, other) => one - other)[SAMPLES / 2]!;
  return [median(0), median(1)];
}
