/**
 * Proves: a run in which nothing works names the cause, and a stand-in is reached under the host
 * name of its provider.
 */
import { readFileSync } from 'node:fs';
import { postgres, program } from 'seedraft/programs';
import { describe, expect, test } from 'vitest';
import {
  drive,
  Program,
  ProgramsSystem,
  validatePrograms,
} from '../../packages/programs/src/index.ts';
import { loginAdvice } from '../../packages/programs/src/run/causes/causes.ts';
import { logExcerpt, responseExcerpt } from '../../packages/programs/src/run/causes/excerpts.ts';
import { defineScenario, Run, scenarioToPlan } from '../../sim/src/index.ts';

const scenario = defineScenario({
  name: 'first',
  workload: { for: '300ms', clients: 1, rate: 10 },
});

/** Runs programs, which are given as text, and a client whose one operation is `request`. */
async function play(texts, request, options = {}) {
  const client = `SEEDRAFT.began({ default: () => SEEDRAFT.operation('ask', async () => ${request}) })`;
  const names = Object.keys(texts);
  const config = {
    programs: Object.fromEntries(names.map((name) => [name, program(name, options[name])])),
    client: 'client',
  };
  expect(validatePrograms(config)).toBeNull();
  const programs = new Map(
    Object.entries({ ...texts, client }).map(([name, text]) => [
      name,
      new Program(text, ['SEEDRAFT']),
    ]),
  );
  const plan = { ...scenarioToPlan(scenario, '1'), turn: 0 };
  const system = new ProgramsSystem(plan, { config, programs }, {});
  const run = new Run(plan, {}, () => system);
  const { warnings = [], rule, sentence } = await drive(system.world, () => run.step());
  return { rule, sentence, notes: warnings.join('\n'), first: system.seen.operations[0] };
}

const server = (address, handler = 'response.end(request.headers.host)') =>
  `require('http').createServer((request, response) => { ${handler} }).listen(${address});`;
const get = (url) => `new Promise((resolve, reject) =>
  require('${url.split(':')[0]}').get('${url}', (response) =>
    response.toArray().then((chunks) => resolve(chunks.join('')))).on('error', reject))`;

describe('a run in which nothing works', () => {
  test.each([
    ["80, 'localhost'", 'http://app', /^app listens only on localhost:80.*0\.0\.0\.0\.$/],
    ['3000', 'http://app', /app:80, but app listens on port 3000\. Connect to app:3000/],
    [
      '3000',
      'http://localhost:3000',
      /^client connects to localhost:3000.*\(app:3000\)\. Or add sharedLocalhost: true/,
    ],
    ['80', 'https://app', /Use http:\/\/app:80/],
    ['80', 'http://api.pay.test', /looks up api.pay.test.*\(app:80\).*'api.pay.test': program/],
    ['80', 'http://192.0.2.1', /192.0.2.1:80, which is outside the simulation/],
  ])('explains why listen(%s) does not serve %s', async (address, url, note) => {
    expect((await play({ app: server(address) }, get(url))).notes).toMatch(note);
  });

  test('shows the repeated error of a program that never listens, once', async () => {
    const app = `require('http'); let count = 0;
      setInterval(() => { console.log('ERROR unknown column, attempt', ++count); console.log('waiting'); }, 9000);`;
    expect((await play({ app }, get('http://app'))).notes).toMatch(
      /^app printed: ERROR unknown column, attempt 3\napp did not listen/,
    );
  });

  test('shows the body of a refusal, and the error behind it', async () => {
    const handler = `console.log('Error: no secret'); response.writeHead(500).write('try ');
      setTimeout(() => response.end('later'), 5);`;
    expect((await play({ app: server('80', handler) }, get('http://app'))).notes).toBe(
      '"ask" is answered with HTTP 500 try later\napp printed: Error: no secret',
    );
  });

  test('explains a start that fails, or that is awaited on the wrong port', async () => {
    const texts = { db: server('5432'), app: "require('net').connect(5432)" };
    expect((await play(texts, '1')).notes).toMatch(/^app connects to localhost:5432.*\(db:5432\)/);
    const { notes } = await play({ app: server('3000') }, '1', { app: { ready: { port: 80 } } });
    expect(notes).toBe('app listens on port 3000.');
  });

  test('does not wait for ever, and the line of another program does not count', async () => {
    const texts = { app: server('80'), other: `console.log('is warm'); ${server('80')}` };
    expect(await play(texts, '1', { app: { ready: { log: 'is warm' } } })).toMatchObject({
      rule: 'ALIVE',
      sentence: expect.stringContaining('app-1 is not ready after 300 s'),
    });
  });

  test('breaks ALIVE if a program fails at every start', async () => {
    expect(await play({ app: "throw new Error('no such table')" }, '1')).toMatchObject({
      rule: 'ALIVE',
      sentence: expect.stringContaining('app-1 fails at every start: Error: no such table'),
    });
  });

  test('has a remedy for mistakes in the client and the config', async () => {
    const { notes } = await play({ app: server('80') }, '({ json() {} })');
    expect(notes).toContain('Return the status or the body');
    expect(loginAdvice('[7] FATAL:  role "me" does not exist')[0]).toContain("({ user: 'me' })");
    expect(validatePrograms({ programs: { db: postgres } })).toContain('must be called');
    const app = program('./a.js', { env: { KEY: undefined } });
    expect(validatePrograms({ programs: { app } })).toContain('env.KEY is undefined');
  });

  test('reduces pages and structured logs to their error', () => {
    const stack =
      'Error: no "id"\n    at f (/project/node_modules/a.js:1:1)\n    at file:///project/app.js:7:3';
    const expected = 'Error: no "id" (at app.js:7)';
    expect(logExcerpt(JSON.stringify({ level: 50, err: { stack } }))).toBe(expected);
    const page = stack.replaceAll('\n  ', '<br> &nbsp;').replaceAll('"', '&quot;');
    expect(responseExcerpt(`HTTP/1.1 500 X\r\n\r\n<head>x</head><pre>${page}</pre>`)).toBe(
      `HTTP 500 ${expected}`,
    );
  });
});

describe('a stand-in', () => {
  const name = 'api.pay.test';

  test.each([
    ['http', '80', get(`http://${name}`)],
    ['https', '80', get(`https://${name}`)],
    ['https', '443', get(`https://${name}`)],
    ['fetch', '80', `(await fetch('https://${name}')).text()`],
  ])('serves %s with a plain server on port %s', async (_, port, request) => {
    expect(await play({ [name]: server(port) }, request)).toMatchObject({
      notes: '',
      first: { output: name },
    });
  });

  test('with a certificate of its own is verified', async () => {
    const [cert, key] = ['renewed.pem', 'member.key'].map((file) =>
      readFileSync(new URL(`certificates/${file}`, import.meta.url), 'utf8'),
    );
    const text = `require('https').createServer(${JSON.stringify({ cert, key })}).listen(443)`;
    const { first } = await play({ [name]: text }, get(`https://${name}`));
    expect(first.error).toContain('certificate');
  });

  test.each(['https://api.pay.test', 'a..b', '10.0.0.1'])('cannot be named %s', (key) => {
    expect(validatePrograms({ programs: { [key]: program('./a.js') } })).toContain('host name');
  });
});
