/**
 * Proves that `seedraft dev` follows saves, keeps the last good code and all rows, and admits no
 * other web page.
 */
import { once } from 'node:events';
import { readdirSync, renameSync } from 'node:fs';
import { request } from 'node:http';
import { connect } from 'seedraft/browser';
import { connect as connectServer } from 'seedraft/client';
import { expect, onTestFinished, test } from 'vitest';
import { WebSocket } from 'ws';
import { freePorts } from '../../node/free-ports.ts';
import { until } from '../../tools/until.ts';
import { DevProject } from './dev-project.ts';
import machine from './project/machine.ts';

const ADA = { authorization: 'Bearer ada' };

/** Starts a project in which Ada has two notes. */
async function started(line) {
  const dev = new DevProject();
  dev.write('tokens', 'admin the-token-of-the-operator\n');
  onTestFinished(() => dev.stop().then(() => dev.remove()));
  await dev.start(line);
  const client = connect({ urls: [dev.api], token: 'ada', timeout: 120_000 });
  onTestFinished(() => client.close());
  for (const text of ['tea', 'milk']) await client.commands.write({ text });
  return { dev, client };
}

async function send(url, headers = {}, method = 'POST') {
  const [response] = await once(
    request(url, { method, headers }).end(method === 'POST' ? '{}' : ''),
    'response',
  );
  return response.resume();
}

test('saves reach open clients, and a bad one leaves the last good code running', async () => {
  const { dev, client } = await started('dev --port 0 --no-fuzz');
  const live = client.live.greeting();
  expect((await live.next()).value).toBe('hello');
  dev.edit('hello', 'hi', 'words.ts');
  // This client has no retries, so the port must answer throughout the reload.
  for (let result = 'hello'; result !== 'hi';) {
    ({ result } = await (await fetch(`${dev.api}/queries/greeting`, { headers: ADA })).json());
    expect(['hello', 'hi']).toContain(result);
  }
  expect((await live.next()).value).toBe('hi');

  for (const [text, pattern] of [
    ['export const = 1', /last good code keeps running.\s+words.ts:1:14/],
    ['export const GREETING = missing', /missing is not defined \(words.ts:1/],
    ["export * from './later.ts'", /Could not resolve/],
  ]) {
    dev.write('words.ts', text);
    await dev.printed(pattern);
    expect(await client.queries.greeting()).toBe('hi');
  }
  dev.write(
    'later.ts',
    "export const GREETING = 'hey'; setInterval(() => {}, 1000); Promise.reject(1)",
  );
  expect((await live.next()).value).toBe('hey');
  await dev.printed(/an error that nothing caught/);
  expect((await dev.seedraft(['call', 'note', '2', '--timeout', '2m'])).text).toContain('milk');
  expect(await dev.stop()).toBe(0);
  expect(readdirSync(`${dev.path}/.seedraft`)).toEqual(['.gitignore', 'dev']);
});

test('rows stay, and those that do not fit the code get a choice', async () => {
  const port = await freePorts(3);
  const line = `dev machine.ts --port ${port} --data rows --no-fuzz`;
  const { dev, client } = await started(line);
  await dev.save('=> note.owner)', "=> (note.text === 'tea' ? null : note.owner))");
  await expect.poll(() => client.queries.mine()).toEqual(['milk']);
  await dev.save(
    ".index('owner'",
    ".unique('one', () => 1).index('owner'",
    /do not fit[\s\S]*notes.one[\s\S]*type reset/,
  );
  expect(await client.commands.write({ text: 'jam' })).toBe(3);

  await dev.stop();
  await dev.start(line);
  await dev.printed(/do not fit the saved code. No code is running/);
  expect((await send(`${dev.api}/queries/mine`)).statusCode).toBe(503);
  await dev.save(".unique('one', () => 1)", '');

  const migration =
    'version: 2, migrate: { notes: (row) => ({ ...row, text: row.txet.toUpperCase() }) }';
  await dev.save('version: 1', migration, /do not fit[\s\S]*the row 1/);
  await dev.save('txet', 'text');
  expect(await client.queries.note(1)).toBe('TEA');
  await dev.save('version: 2', 'version: 1', /type restore/);
  await dev.choose('restore');
  expect(await client.queries.note(1)).toBe('tea');

  await dev.save('last: 0', 'latest: 0', /keeps running[\s\S]*renamed: \{ last: 'latest' \}/);
  await dev.save('latest: 0', 'last: 0, draft: 0');
  await dev.save(', draft: 0', '', /the field draft is stored[\s\S]*loaded/);
  await dev.save('invariants: {', 'invariants: { slow() { for (;;); },', /"slow" takes more/);
  await dev.save(' slow() { for (;;); },', '');

  await dev.save('=== last', '=== 2 * last', /break an invariant. The saved code runs anyway/);
  await dev.save("name: 'notes'", "name: 'other'", /belong to the machine notes/);
  const live = client.live.mine();
  expect((await live.next()).value).toEqual(['milk', 'jam']);
  const server = await connectServer({ endpoints: [`127.0.0.1:${port + 2}`] });
  onTestFinished(() => server.close({ within: 0 }));
  const { incarnation } = await server.status();
  await dev.choose('reset');
  expect((await live.next()).value).toEqual([]);
  expect((await server.status()).incarnation).not.toBe(incarnation);
  expect(readdirSync(`${dev.path}/rows`).filter((name) => name.startsWith('old-'))).toHaveLength(2);

  // A request that arrives during a start waits for the code.
  await dev.stop();
  const first = until('the port', () =>
    send(`${dev.api}/queries/greeting`, ADA, 'GET').catch(() => null),
  );
  await dev.start(line);
  expect((await first).statusCode).toBe(200);
});

test('a migration keeps one copy, also of rows that were put back by hand, and after a failure', async () => {
  const line = 'dev --port 0 --data rows --no-fuzz';
  const { dev } = await started(line);
  await dev.save(
    'version: 1',
    "version: 2, migrate: { notes: (row, version) => (version < 3 ? { ...row, text: '' } : row) }",
  );
  await dev.stop();
  const rows = `${dev.path}/rows`;
  renameSync(`${rows}/current`, `${dev.path}/migrated`);
  renameSync(`${rows}/version-1`, `${rows}/current`);
  const copies = () => readdirSync(rows).filter((name) => /^(old|version)-/.test(name));
  await dev.start(line);
  expect(copies()).toEqual(['version-1']);

  await dev.stop();
  dev.edit('version: 2', 'version: 3');
  dev.edit("text: ''", 'text: row.txet.trim()');
  await dev.start(line);
  await dev.printed(/do not fit the saved code. No code is running/);
  await dev.save('txet', 'text');
  expect(copies().sort()).toEqual(['version-1', 'version-2']);
});

test("a reset reaches a server's live query, and hides no error of the saved code", async () => {
  const { dev } = await started('dev --port 0 --no-fuzz');
  const [, endpoint] = await dev.printed(/clients +(\S+)\n/);
  const server = await connectServer({
    endpoints: [endpoint],
    machine,
    timeouts: { call: 120_000 },
  });
  onTestFinished(() => server.close());
  await server.commands.write({ text: 'jam' }, { token: 'ada' });
  const live = server.live.mine(undefined, { token: 'ada' });
  expect((await live.next()).value).toHaveLength(3);

  await dev.save('export default', 'missing; export default', /missing is not defined/);
  const [home, token] = dev.page.split('#');
  const ask = async (route, body) => {
    const init = { method: 'POST', headers: { authorization: `Bearer ${token}` }, body };
    return (await (await fetch(home + route, init)).json()).result;
  };
  await ask('choose', '{"choice":"reset"}');
  expect((await ask('report', '{}')).problem).toMatchObject({
    detail: expect.stringContaining('missing is not defined'),
  });
  expect((await live.next()).value).toEqual([]);
});

test('the ports admit no other web page', async () => {
  const { dev } = await started(
    'dev --port 0 --no-fuzz --api-origin http://app.test --tokens-file tokens',
  );
  const [home, token] = dev.page.split('#');
  const authorization = `Bearer ${token}`;
  const rebound = { host: 'localhost.other.test', origin: 'http://localhost.other.test' };
  const report = `${home}report`;
  for (const [status, ...asked] of [
    [200, report, { authorization }],
    [401, report],
    [401, report, { authorization: 'Bearer the-token-of-the-operator' }],
    [403, report, { authorization, ...rebound }],
    [403, report, { authorization, origin: 'http://app.test' }],
    [403, report, { origin: dev.api, 'access-control-request-method': 'POST' }, 'OPTIONS'],
    [403, home, { host: rebound.host }, 'GET'],
    [404, `${home}constructor`, { authorization }],
    [400, `${home}choose`, { authorization }],
    [401, dev.api, {}, 'GET'],
    [403, dev.api, { ...ADA, ...rebound }, 'GET'],
    [403, dev.api, { ...ADA, host: rebound.host }, 'GET'],
    [403, dev.api, { ...ADA, origin: 'http://localhost:5173' }, 'GET'],
    [200, dev.api, { ...ADA, host: 'localhost:5173' }, 'GET'],
    [200, dev.api, { ...ADA, origin: 'http://app.test' }, 'GET'],
  ])
    expect((await send(...asked)).statusCode, JSON.stringify(asked)).toBe(status);
  await dev.printed(/--api-origin http:\/\/localhost:5173/);
  expect((await send(home, {}, 'GET')).headers['x-frame-options']).toBe('DENY');

  await dev.save('greeting: () => GREETING', "greeting: { access: 'public', run: () => GREETING }");
  for (const [name, status] of Object.entries({ greeting: 200, mine: 401 }))
    expect((await send(`${dev.api}/queries/${name}`, {}, 'GET')).statusCode).toBe(status);
});

test('a debugger stays attached across a save, and gets the source of the handler', async () => {
  const { dev, client } = await started('dev --port 0 --no-fuzz --inspect 0');
  const socket = new WebSocket((await dev.printed(/(ws:\S+)\n/))[1]);
  onTestFinished(() => socket.terminate());
  const events = [];
  socket.on('message', (text) => events.push(JSON.parse(text)));
  await once(socket, 'open');
  socket.send(JSON.stringify({ id: 1, method: 'Debugger.enable' }));
  await until('the debugger', () => events.find(({ id }) => id === 1));

  await dev.save('state.last += 1;', 'state.last += 1; debugger;');
  const written = client.commands.write({ text: 'jam' });
  const paused = await until('a pause', () =>
    events.find(({ method }) => method === 'Debugger.paused'),
  );
  const { scriptId } = paused.params.callFrames[0].location;
  const { url, sourceMapURL } = events.find(({ params }) => params?.scriptId === scriptId).params;
  const { sources } = JSON.parse(atob(sourceMapURL.split(',')[1]));
  expect(sources.map((one) => new URL(one, url).pathname)).toContain(`${dev.path}/machine.ts`);
  socket.close();
  expect(await written).toBe(3);
});

/** The greeting is wrong in modules where `loop` was terminated. */
const FRAGILE_WORDS = `export let GREETING = 'hello';
  globalThis.loop = () => { GREETING = 'damaged'; try { for (;;); } finally { GREETING = 'hello'; } };`;

test.each([
  ['dev --port 0 --no-fuzz', 'hello'],
  ['dev --port 0 --no-fuzz --after-hard-stop continue', 'damaged'],
])('after a hard stop in a handler or in a check of the rows, %s says %s', async (line, word) => {
  const { dev, client } = await started(line);
  dev.write('words.ts', FRAGILE_WORDS);
  await dev.printed(/loaded machine/);
  await dev.save('queries: {', 'queries: { loop,');
  await expect(client.queries.loop()).rejects.toMatchObject({ code: 'LIMIT_EXCEEDED' });
  await dev.printed(/The query loop was terminated by a hard stop/);
  expect(await client.queries.greeting()).toBe(word);

  await dev.save('invariants: {', 'invariants: { loop,', /hard stop.*loaded machine/s);
  expect(await client.queries.greeting()).toBe(word);

  // At a start, the rows are checked while the member already runs the code.
  await dev.stop();
  await dev.start(line);
  await dev.printed(/hard stop/);
  expect(await (await fetch(`${dev.api}/queries/greeting`, { headers: ADA })).json()).toEqual({
    result: word,
  });
});
