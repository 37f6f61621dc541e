/** Transfers between two of 100,000 accounts: three members over TCP, beside PostgreSQL. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { interleaveAsync } from '../rounds.ts';
import { CALLERS, connectTo, drawTransfer, openAccounts, rateOf, startBank } from './members.ts';
import { startPostgres } from './postgres.ts';

const ACCOUNTS = 100_000;
const ROUND_MILLISECONDS = 3000;

export async function benchTransfers(rounds: number, say: (line: string) => void): Promise<object> {
  const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-bench-'));
  const postgres = await startPostgres(path.join(folder, 'postgres'), ACCOUNTS);
  const { members, client } = await startBank(folder);
  const clients = await Promise.all(Array.from({ length: CALLERS }, () => connectTo(members)));
  try {
    await openAccounts(client, 0, ACCOUNTS);
    say(
      `\ntables: transfers a second with ${CALLERS} callers, against PostgreSQL ${postgres.version} through pg`,
    );
    const report: Record<string, Record<string, number>> = {};
    for (const keys of ['uniform', 'hot']) {
      const draw = () => drawTransfer(ACCOUNTS, keys === 'hot');
      const timed = (call: (caller: number) => Promise<unknown>) => () =>
        rateOf(call, ROUND_MILLISECONDS);
      const rates = await interleaveAsync(rounds, {
        'one client': timed(() => client.commands.transfer(draw())),
        'a client each': timed((caller) => clients[caller]!.commands.transfer(draw())),
        'PostgreSQL transaction': timed((caller) => postgres.transaction(caller, draw())),
        'PostgreSQL statement': timed((caller) => postgres.statement(caller, draw())),
      });
      for (const [name, rate] of Object.entries(rates)) {
        const ratio = (rate / rates['PostgreSQL transaction']!).toFixed(1);
        say(`  ${keys}, ${name}: ${Math.round(rate).toLocaleString('en')} (${ratio}x)`);
      }
      report[keys] = rates;
    }
    return report;
  } finally {
    await Promise.all([client, ...clients].map((one) => one.close()));
    await Promise.all([postgres.stop(), ...members.map((member) => member.process.end('SIGKILL'))]);
    rmSync(folder, { recursive: true, force: true });
  }
}
