/**
 * Proves in Chromium that a field which saves each keystroke stores its last text, although the
 * page goes offline and the leader is killed meanwhile. `--unordered` shows that it fails without
 * the order. It also measures that the order costs nothing to a server that calls for 64 users.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { build } from 'esbuild';
import { connect } from 'seedraft/browser';
import { BankMember, rateOf } from '../bench/tables/members.ts';
import { ROOT } from '../mutants/root.ts';
import { freePorts } from '../node/free-ports.ts';
import { findChromium, launch } from '../tools/chromium.ts';
import { until } from '../tools/until.ts';
import { quantile, Report } from './report.ts';
import type machine from './typing-machine.ts';

const KEYSTROKE_MS = 30;
const MIN_SPEED_RATIO = 0.8;

const { values } = parseArgs({
  options: {
    rounds: { type: 'string', default: '50' },
    unordered: { type: 'boolean', default: false },
    short: { type: 'boolean', default: false },
    json: { type: 'boolean', default: false },
  },
});
const chromium = findChromium();
if (chromium === null) process.exit(1);
const report = new Report('typing', values.json);
const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-typing-'));
process.once('exit', () => rmSync(folder, { recursive: true, force: true, maxRetries: 5 }));

// The page has the first port, and each member four more.
const port = await freePorts(13);
const origin = `http://127.0.0.1:${port}`;
const apiPorts = [port + 1, port + 5, port + 9];
const members = apiPorts.map(
  (api) =>
    new BankMember(
      path.join(folder, `${api}`),
      api + 1,
      [],
      ['--api', `http=${api}`, '--api-origin', origin],
      {
        machine: fileURLToPath(new URL('typing-machine.js', import.meta.url)),
      },
    ),
);
const list = members.map(({ peer, client }, at) => `${at + 1}=${peer}/${client}`).join();
for (const [at, member] of members.entries())
  member.start(['--bootstrap', '--cluster', 'typing', '--id', `${at + 1}`, '--members', list]);

const options = {
  urls: apiPorts.map((api) => `http://127.0.0.1:${api}`),
  ...(values.short && { timeout: 120_000 }),
};
const contents = `
  import { connect } from 'seedraft/browser';
  window.client = connect(${JSON.stringify({ ...options, token: 'ada', ...(values.unordered && { ordered: false }) })});
  window.saves = [];
  oninput = ({ target }) => saves.push(client.commands.save(target.value));`;
const { outputFiles } = await build({
  stdin: { contents, resolveDir: ROOT },
  bundle: true,
  write: false,
});
const site = createServer((_, response) =>
  response
    .setHeader('content-type', 'text/html')
    .end(`<input><script>${outputFiles[0]!.text}</script>`),
);
await once(site.listen(port, '127.0.0.1'), 'listening');
const browser = await launch(chromium);
const page = await browser.newPage();
await page.goto(origin);

/** Waits until all members are up. */
const findLeader = (): Promise<BankMember> =>
  until('a leader', async () => {
    const all = await Promise.all(
      members.map((member) => member.until(({ leader }) => leader !== 0)),
    );
    return members[all.findIndex(({ role }) => role === 'leader')];
  });

/** Returns whether the last text is stored, and each save has replaced the one before it. */
async function typeThroughFaults(round: number): Promise<boolean> {
  const leader = await findLeader();
  const type = (text: string): Promise<void> => page.keyboard.type(text, { delay: KEYSTROKE_MS });
  const faults = [() => leader.process.end('SIGKILL'), () => page.context().setOffline(true)];
  if (round % 2 === 0) faults.reverse();

  await page.locator('input').selectText();
  await type(`${round} The `);
  await faults[0]!();
  await type('printer ');
  await faults[1]!();
  await Promise.all([
    page.waitForEvent('requestfailed', {
      predicate: (request) => request.failure()?.errorText === 'net::ERR_INTERNET_DISCONNECTED',
      timeout: 120_000,
    }),
    type('is on '),
  ]);
  await page.context().setOffline(false);
  await type('fire');

  const replaced = await page.evaluate<string[]>('Promise.all(saves.splice(0))');
  const stored = await page.evaluate<string>('client.queries.text()');
  leader.start([]);
  const typed = `${round} The printer is on fire`;
  report.progress(`stored "${stored}"`);
  return stored === typed && replaced.every((text, at) => at === 0 || text === typed.slice(0, at));
}

/** Returns the commands a second of a server whose token function reads the current request. */
function serverRate(more: { readonly ordered?: false }): Promise<number> {
  const user = new AsyncLocalStorage<string>();
  // Both sides use the same member, since a follower answers more slowly than the leader.
  const urls = options.urls.slice(0, 1);
  const { commands } = connect<typeof machine>({
    ...options,
    ...more,
    urls,
    token: () => user.getStore(),
  });
  const call = (number: number) => user.run(`user-${number}`, () => commands.save('text'));
  return rateOf(call, values.short ? 50 : 1000).finally(() => user.disable());
}

const rounds = Number(values.rounds);
let inOrder = 0;
for (let round = 1; round <= rounds; round += 1) if (await typeThroughFaults(round)) inOrder += 1;
await browser.close();
site.close();

await findLeader();
const ratios: number[] = [];
// The members get faster as they warm up, so each side runs as often first as last.
while (ratios.length < (values.short ? 1 : 15)) {
  const first = await serverRate({});
  const unordered = (await serverRate({ ordered: false })) + (await serverRate({ ordered: false }));
  ratios.push((first + (await serverRate({}))) / unordered);
}
const ratio = quantile(ratios, 0.5);
await Promise.all(members.map((member) => member.process.end('SIGKILL')));

const wrong = [
  ...(inOrder < rounds ? ['a save has overtaken another'] : []),
  ...(ratio < MIN_SPEED_RATIO && !values.short ? ["a server's users wait for each other"] : []),
];
const summary = `${inOrder} of ${rounds} texts stored in order; a server has ${ratio.toFixed(2)} times the rate of ordered: false`;
process.exitCode = report.end(summary, { rounds, inOrder, ratio }, wrong);
