/**
 * Measures the latency of a command from the browser client, in this version and in released ones.
 * Each version uses its own client and members.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import type * as browser from 'seedraft/browser';
import { ROOT } from '../mutants/root.ts';
import { PREVIOUS } from '../released/build.ts';
import { folderOf } from './campaigns/report.ts';
import { interleaveAsync, median } from './rounds.ts';
import type bank from './tables/bank.ts';
import { openHttp } from './tables/live.ts';
import { type BankMember, openAccounts, startBank } from './tables/members.ts';

const CLIENT_MODULE = 'packages/machine/dist/browser/index.js';
const CLIENTS = 150;
const ROUND_MILLISECONDS = 4000;
/** Each browser client pauses for this many ms between its commands, on average. */
const PAUSE = 1000;

export async function benchPages(rounds: number, say: (line: string) => void): Promise<object> {
  const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-bench-'));
  const builds = { [PREVIOUS]: folderOf(PREVIOUS), 'this build': ROOT };
  const started: BankMember[] = [];
  try {
    const contestants: Record<string, () => Promise<number>> = {};
    for (const [name, build] of Object.entries(builds)) {
      const { members, client } = await startBank(path.join(folder, name), [], { build });
      started.push(...members);
      await openAccounts(client, 0, 2 * CLIENTS);
      await client.close();
      const urls = await Promise.all(members.map(openHttp));
      const module = await import(pathToFileURL(path.join(build, CLIENT_MODULE)).href);
      contestants[name] = () => medianCommand(module, urls);
    }
    const medians = await interleaveAsync(rounds, contestants);
    say(`\npages: the median command of ${CLIENTS} browser clients with three live queries each`);
    for (const [name, time] of Object.entries(medians))
      say(`  ${name}: ${time.toFixed(2)} ms (${(time / medians[PREVIOUS]!).toFixed(2)}x)`);
    return medians;
  } finally {
    await Promise.all(started.map((member) => member.process.end('SIGKILL')));
    rmSync(folder, { recursive: true, force: true });
  }
}

/**
 * Returns the median latency of a bank transfer. Each client pays the next client's account,
 * and has live queries on both accounts and on one that never changes.
 */
async function medianCommand({ connect }: typeof browser, urls: string[]): Promise<number> {
  const clients = Array.from({ length: CLIENTS }, (_, from) => ({
    client: connect<typeof bank>({ urls: [urls[from % urls.length]!] }),
    from,
    to: (from + 1) % CLIENTS,
  }));
  const drain = async (results: AsyncIterable<unknown>): Promise<void> => {
    for await (const _ of results);
  };
  const followed = clients.flatMap(({ client, from, to }) =>
    [from, to, CLIENTS + from].map((account) => client.live.balance(account)),
  );
  await Promise.all(followed.map((results) => results.next()));
  for (const results of followed) void drain(results);

  const times: number[] = [];
  const end = performance.now() + ROUND_MILLISECONDS;
  const pause = (): number => -PAUSE * Math.log(1 - Math.random());
  await Promise.all(
    clients.map(async ({ client, ...input }) => {
      for (let wait = pause(); performance.now() + wait < end; wait = pause()) {
        await sleep(wait);
        const began = performance.now();
        await client.commands.transfer(input);
        times.push(performance.now() - began);
      }
    }),
  );
  for (const { client } of clients) client.close();
  return median(times);
}
