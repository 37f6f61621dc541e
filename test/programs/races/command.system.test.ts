/** Proves what `seedraft races` prints and saves, and how it treats real clients and services. */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { scenarioTests } from 'seedraft';
import { describe, expect, test } from 'vitest';
import { runSeedraft } from '../../tools/command.ts';
import { runInProcess } from '../../tools/in-process.ts';
import { temporaryFolder } from '../../tools/members/embedded.ts';
import { hasServer } from '../servers/installed.ts';
import { configOf, findingsIn, search, shopWith } from './shop.ts';

const clientOf = (body) => `import { operation } from 'seedraft/programs';
  const post = async (route, input) =>
    (await fetch('http://shop/' + route, { method: 'POST', body: JSON.stringify(input) })).json();
  export default async ({ client, iteration }) => { ${body} };`;
const DEPOSIT = clientOf(
  `await operation("Ann's <b>", () => post('deposit', { account: 'account 1', amount: 5 }));`,
);

/** Each thread for programs has one guard, which gets the port for errors. */
const COUNT_THREADS = `if (require('node:worker_threads').workerData?.errorPort)
  require('node:fs').appendFileSync('threads.txt', 'started\\n');`;

async function seedraft(project, words, env = {}) {
  const { code, stdout, stderr } = await runInProcess({ cwd: project.path, env }, ...words);
  return { code, text: stdout + stderr };
}

describe.skipIf(!hasServer('postgres'))('seedraft races', () => {
  test('saves a finding that replays, is explained, and is allowed by the line that it prints', async () => {
    const shop = shopWith(DEPOSIT);
    const { code, stdout, stderr } = await runSeedraft(
      { cwd: shop.path },
      'races',
      '--step',
      "Ann's <b>",
      '--json',
      '--junit',
      'races.xml',
    );
    const { findings, exit } = JSON.parse(stdout);
    expect([code, exit, findings.length]).toEqual([10, 10, 1]);
    expect(stderr).toContain('accounts.balance: +5 instead of +10');
    const [{ folder, hash, allow }] = findings;
    const read = (file) => readFileSync(path.join(shop.path, file), 'utf8');
    expect(read('races.xml')).toMatch(
      /<failure type="RACE" message="&quot;Ann&apos;s &lt;b&gt;.*wrong data/,
    );

    const replayed = await seedraft(shop, ['replay', folder]);
    expect(replayed).toEqual({ code: 10, text: expect.stringContaining(`hash ${hash} agrees`) });
    const explained = await seedraft(shop, ['explain', folder], { COLUMNS: '300' });
    expect(explained.text).toMatch(
      /first Ann's <b>, at routes.js:11: SELECT balance[\s\S]*second .* UPDATE accounts/,
    );
    expect(await seedraft(shop, ['shrink', folder])).toMatchObject({
      code: 64,
      text: expect.stringContaining('explain'),
    });

    const [{ run }] = scenarioTests('races', {
      config: await configOf(shop),
      out: temporaryFolder(),
    });
    expect(run).toThrow(/accounts.balance: \+5 instead of \+10[\s\S]*\| second Ann's/);

    const { races } = new Function(`return { ${allow} }`)();
    const withGap = DEPOSIT.replace(
      'await operation',
      "await operation('lost', () => post('none', {})); $&",
    );
    const allowed = await seedraft(shopWith(withGap, { races }), ['races', '--fail-on-untested']);
    expect(allowed).toEqual({
      code: 14,
      text: expect.stringMatching(
        /no race was found; tried 1 of 2 steps.*not tested: the step "lost"/s,
      ),
    });
  });

  test('saves a finding without a second search, despite a later mistake and a spoilt thread', async () => {
    // The first answer changes the client's state, which must not change the second request.
    const client = clientOf(`let email = 'user-' + client + '-' + iteration;
      if (client === 2) await new Promise(() => {});
      await operation('sign up', async () => { await post('signUp', { email }); email += ' again'; });`);
    const shop = shopWith(
      `${client} Object.defineProperty(Map.prototype, 'lasting', { value: 1 });`,
      {
        files: { 'threads.cjs': COUNT_THREADS },
      },
    );
    const { code, text } = await shop.seedraft(['races', '--seed', '7', '--junit', 'races.xml'], {
      NODE_OPTIONS: '--require ./threads.cjs',
    });
    const read = (file) => readFileSync(path.join(shop.path, file), 'utf8');
    expect(text).toMatch(
      /succeeds twice.*replay runs.races-sign-up-seed-7.*--step 'sign up' --seed 7.*STOPPED an iteration/s,
    );
    expect([code, read('threads.txt')]).toEqual([64, 'started\n']);
    expect(read('races.xml')).toContain('failures="2"');
  });

  test('reports a service that dies of a race or of a repetition, and goes on to the next step', async () => {
    const app = `import { createServer } from 'node:http';
      import pg from 'pg';
      const db = new pg.Pool({ host: 'db', user: 'postgres' });
      createServer(async ({ url }, response) => {
        const [, route, name] = url.split('/');
        const { rows } = await db.query('SELECT stock FROM items WHERE name = $1', [name]);
        if (route === 'add') await db.query('UPDATE items SET stock = $2 WHERE name = $1', [name, rows[0].stock + 1]);
        else if (route === 'copy') await db.query('INSERT INTO items (name, stock) SELECT $1, 0', [name + 'c']);
        else if (rows.length === 0) await db.query('INSERT INTO items VALUES ($1, 0)', [name]);
        response.end('{}');
      }).listen(80);`;
    const client = clientOf(`for (const route of ['create', 'copy', 'add'])
      await operation(route, () => post(route + '/' + client + '-' + iteration));`);
    expect(findingsIn(await search(client, { files: { 'app.js': app } }))).toEqual({
      create: expect.stringMatching(/crashes shop-1[\s\S]*duplicate key/),
      copy: expect.stringContaining('"copy" crashes shop-1 if it is sent twice in turn'),
      add: expect.stringContaining('items.stock: +1 instead of +2'),
    });
  });
});

test.each([
  [{ allow: 'pay' }, "races.allow must be a list of names: allow: ['pay']"],
  [{ orders: 0 }, 'races.orders must be a whole number'],
  [{ exempt: [] }, 'races.exempt is not a known key'],
])('wrong options are refused: %j', async (races, message) => {
  await expect(configOf(shopWith('queue', { races }))).rejects.toThrow(message);
});
