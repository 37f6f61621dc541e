/**
 * Proves that the web application which `seedraft init` creates starts with one command, works in
 * two browser windows, and refuses a token after logout, also with the manual's recipes applied.
 */
import { execFile, execSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { request } from 'node:http';
import { createSecureServer } from 'node:http2';
import path from 'node:path';
import { promisify } from 'node:util';
import { jwtVerify, UnsecuredJWT } from 'jose';
import { expect, onTestFinished, test } from 'vitest';
import { read, TEMPLATE_RECIPES } from '../docs/manual.ts';
import { runPage, TOP } from '../docs/run-page.ts';
import { freePorts } from '../node/free-ports.ts';
import { issue } from '../tools/certificates.ts';
import { runInProcess } from '../tools/in-process.ts';
import { freeAddress, MemberProcess, serve, temporaryFolder } from '../tools/members.ts';
import { clickAgain, findChromium, launch } from '../viewer/browser.ts';
import { cheapenHashes, edit, init, start } from './web-template.ts';

const chromium = findChromium();

test('init writes the whole example, and only adds to package.json', async () => {
  const own = { name: 'mine', scripts: { dev: 'mine' }, devDependencies: { react: '19.0.0' } };
  const { cwd, stdout } = await init(JSON.stringify(own));
  const { dependencies, ...rest } = JSON.parse(readFileSync(`${cwd}/package.json`, 'utf8'));
  expect([rest, Object.keys(dependencies)]).toMatchObject([
    own,
    ['jose', 'rate-limiter-flexible', 'react-dom', 'zod'],
  ]);
  expect(stdout).toContain('node dev.mjs');
  const example = readdirSync(path.join(TOP, 'examples/web-application'));
  expect(example.filter((name) => !readdirSync(cwd).includes(name))).toEqual(['README.md']);
});

test('with a broken package.json, init writes nothing', async () => {
  const { cwd, stderr } = await init('{ "scripts": [] }');
  expect(stderr).toContain('package.json is not valid');
  expect(readdirSync(cwd)).toEqual(['node_modules', 'package.json']);
});

test('the guide quotes the template', () => {
  const guide = read('docs/applications/web-application.md');
  const quotes = [...guide.matchAll(/`([\w.]+)`\)?:\n\n```tsx?\n([\s\S]*?)^```$/gm)];
  expect(quotes).toHaveLength(guide.match(/^```ts/gm).length);
  for (const [, file, text] of quotes)
    expect(read(`examples/web-application/${file}`)).toContain(text);
});

test('login and sample data still work after a failed start, a lost secret and a syntax error', async () => {
  const { cwd } = await init('{}');
  cheapenHashes(cwd);
  const [file, secret] = [`${cwd}/links.ts`, 'b'.repeat(32)];
  const good = readFileSync(file);
  writeFileSync(file, '(');
  writeFileSync(`${cwd}/.env.local`, `# a\n  \n  # b\nJWT_SECRET=${'a'.repeat(32)}`);
  mkdirSync(`${cwd}/.env`);
  const { dev, site, call } = await start(cwd);
  const body = JSON.stringify({ id: 'ada', password: 'analytical', isNew: false });
  const logIn = async () => (await fetch(`${site}/login`, { method: 'POST', body })).text();
  const user = async () => (await jwtVerify(await logIn(), Buffer.from(secret))).payload.sub;
  expect(await logIn()).toContain('No code is running');

  writeFileSync(file, good);
  await dev.said(/log in as ada/);
  const token = await logIn();
  expect(await call(`${token}x`, 'queries/me')).toBe('401 UNAUTHORIZED');
  writeFileSync(`${cwd}/.env.local`, '');
  await expect.poll(() => call(token, 'queries/me')).toBe('503 TOKEN_UNCHECKED');
  await dev.said(/fromToken.*Set JWT_SECRET/);

  writeFileSync(`${cwd}/.env.local`, `\ufeffJWT_SECRET=${secret}\r\n`);
  await expect.poll(user).toBe('ada');
  writeFileSync(file, '(');
  await dev.said(/last good code/);
  expect(await user()).toBe('ada');
});

test('an unknown template is refused, and nothing is written', async () => {
  const cwd = temporaryFolder();
  const { code, stderr } = await runInProcess({ cwd }, 'init', '--template', 'shop');
  expect({ code, files: readdirSync(cwd) }).toEqual({ code: 64, files: [] });
  expect(stderr).toContain('machine, web');
});

test("the project's own .gitignore gets the lines that it lacks", async () => {
  const cwd = temporaryFolder();
  writeFileSync(`${cwd}/.gitignore`, 'dist/\r\n!.env.test');
  await init('{}', cwd);
  expect(readFileSync(`${cwd}/.gitignore`, 'utf8')).toBe(
    ['.env', '.env.*', '!.env.example', 'build/', 'dist/', '!.env.test'].join('\r\n'),
  );
});

test.skipIf(chromium === null)(
  'a user logs in and writes, and a second window follows',
  async () => {
    const { cwd } = await init('{}');
    writeFileSync(`${cwd}/.gitignore`, 'node_modules\n');
    const { site, devPage } = await start(cwd);
    expect(`${execSync('git init -q && git status -s', { cwd })}`).not.toMatch(/\.env|\.seedraft/);
    writeFileSync(`${cwd}/key.pem`, '');
    for (const file of ['.seedraft/jwt-secret', '.seedraft/cluster.json', 'key.pem'])
      expect((await fetch(`${site}/${file}`)).status).toBe(403);
    const browser = await launch(chromium);
    onTestFinished(() => browser.close());
    const [user, visitor] = [await browser.newPage(), await browser.newPage()];
    const textOf = (selector) => expect.poll(() => visitor.textContent(selector));
    for (const page of [user, visitor]) {
      page.setDefaultTimeout(120_000);
      await page.goto(site);
    }
    for (const stale of ['opaque', new UnsecuredJWT({}).setExpirationTime('1d').encode()]) {
      await visitor.evaluate((token) => localStorage.setItem('links-token', token), stale);
      await visitor.reload();
      await textOf('h1').toBe('2 links about raft');
    }
    await textOf('main').toContain('The server did not accept your login.');
    expect(await visitor.evaluate(() => localStorage.length)).toBe(1);
    await visitor.click('text=Log out');
    expect(await visitor.evaluate(() => localStorage.length)).toBe(0);
    await textOf('main').toContain('logged out in this browser, but the server did not confirm');

    await user.fill('[name=id]', 'Ada');
    await user.fill('[name=password]', 'analytical');
    await user.click('text=Log in');
    await user.waitForSelector('text=small letters');
    await user.fill('[name=id]', 'ada ');
    await user.click('text=Log in');
    await user.fill('[name=url]', 'example.com');
    await user.click('text=Share');
    await user.waitForSelector('text=A link begins with https://');
    expect(await user.inputValue('[name=url]')).toBe('example.com');
    await user.fill('[name=url]', ' https://example.com/new ');
    await user.click('text=Share');
    await textOf('a').toBe('https://example.com/new');

    await user.addInitScript(
      `new MutationObserver(() => { window.sawLogin ||= !!document.querySelector('[name=id]') }).observe(document, { childList: true, subtree: true })`,
    );
    await user.reload();
    await user.waitForSelector('text=Log ada out');
    expect(await user.evaluate('sawLogin')).toBe(false);

    const share = (n) =>
      user.evaluate(
        `import('/client.ts').then(({ client }) => client.commands.share({ url: 'https://example.com/${'x'.repeat(n * 20)}', tags: ['raft'] }))`,
      );
    for (let n = 4; n < 23; n += 1) await share(n);
    const votes = [];
    user.on('request', (one) => votes.push(...(one.url().match(/\w*vote$/) ?? [])));
    await user.click('text=More');
    await expect.poll(() => user.locator('a').count()).toBe(22);
    for (const below of ['p button >> nth=20', 'a >> nth=20']) await clickAgain(user, below);
    await user.click('p button');
    await textOf('p button').toBe('▲ 1');
    await user.click('p:has(a) >> nth=0 >> [aria-pressed=true]');
    await textOf('p button').toBe('▲ 0');
    expect(votes).toEqual(['vote', 'unvote']);

    await visitor.click('text=More');
    await share(23);
    await expect.poll(() => visitor.locator('a').count()).toBe(23);
    expect(await visitor.evaluate('document.documentElement.scrollWidth <= innerWidth')).toBe(true);
    await visitor.context().setOffline(true);
    await textOf('[role=status]').toContain('You are offline');

    await user.context().setOffline(true);
    await user.click('text=Log ada out');
    expect(await user.evaluate(() => localStorage.length)).toBe(0);
    const loggedOut = user.waitForResponse(/logOut$/);
    await user.context().setOffline(false);
    expect((await loggedOut).ok()).toBe(true);

    await user.goto(devPage);
    await user.selectOption('.call select', 'share');
    await user.click('[type=submit]');
    expect(await user.textContent('output')).toBe('24');
  },
);

/** The guide's reverse proxy, with HTTPS and HTTP/2. It passes the browser's Host on. */
async function startProxy(cwd, port, { login, api }) {
  const { cert, key } = issue('links.test');
  const proxy = createSecureServer({ cert, key }, (asked, answer) => {
    const { url, method, authority: host } = asked;
    if (url !== '/login' && !url.startsWith('/api/')) {
      const type = { '': 'html', '.js': 'javascript', '.css': 'css' }[path.extname(url)];
      if (type === undefined) return answer.writeHead(404).end();
      answer.writeHead(200, { 'content-type': `text/${type}` });
      return answer.end(readFileSync(`${cwd}/dist${url === '/' ? '/index.html' : url}`));
    }
    const target = url === '/login' ? login + url : api + url.slice('/api'.length);
    const given = Object.entries(asked.headers).filter(([name]) => !name.startsWith(':'));
    const headers = { ...Object.fromEntries(given), host, 'x-forwarded-for': '192.0.2.1' };
    const passed = request(`http://${target}`, { method, headers }, (reply) => {
      for (const name of ['connection', 'keep-alive', 'transfer-encoding'])
        delete reply.headers[name];
      reply.pipe(answer.writeHead(reply.statusCode, reply.headers));
    });
    return asked.pipe(passed.on('error', () => answer.destroy()));
  });
  await once(proxy.listen(port, '127.0.0.1'), 'listening');
  onTestFinished(() => void proxy.close());
}

test.skipIf(chromium === null)(
  "deployed behind the guide's proxy, a user logs in and writes, and a visitor follows",
  async () => {
    const { cwd } = await init('{ "type": "module" }');
    cheapenHashes(cwd);
    const vite = (...args) =>
      promisify(execFile)(process.execPath, ['node_modules/vite/bin/vite.js', 'build', ...args], {
        cwd,
      });
    // Vite refuses two builds of one project at a time.
    const built = vite().then(() => vite('--ssr', 'server.ts', '--outDir', 'build'));
    const [peer, client, api, login] = await Promise.all(Array.from({ length: 4 }, freeAddress));
    const env = { JWT_SECRET: 'a'.repeat(64) };
    writeFileSync(`${cwd}/tokens`, 'write for-the-login-server');
    const port = await freePorts(1);
    // The guide's own line, with the origin of this proxy.
    const guide = read('docs/applications/web-application.md');
    const origin = /^api-origin: (.+)/m.exec(guide)[1].replace('.example', `.test:${port}`);
    const flags = `--bootstrap --cluster links --machine machine.ts --tokens-file tokens --peer-listen ${peer} --client-listen ${client} --http-listen off --api http=${api} --api-origin ${origin}`;
    const member = serve(flags.split(' '), cwd, env);
    onTestFinished(async () => void (await member.end('SIGKILL')));
    await Promise.all([built, member.said(/serves http/)]);
    const loginServer = new MemberProcess({
      file: process.execPath,
      args: ['build/server.js'],
      cwd,
      env: {
        ...env,
        ENDPOINTS: client,
        SEEDRAFT_TOKEN: 'for-the-login-server',
        PORT: login.split(':')[1],
      },
    }).start();
    onTestFinished(async () => void (await loginServer.end('SIGKILL')));
    await startProxy(cwd, port, { login, api });
    const browser = await launch(chromium, ['--host-resolver-rules=MAP links.test 127.0.0.1']);
    onTestFinished(() => browser.close());
    await loginServer.said(/Logins at/);

    async function open() {
      const page = await browser.newPage({ ignoreHTTPSErrors: true });
      page.setDefaultTimeout(120_000);
      await page.goto(`https://links.test:${port}`);
      return page;
    }
    const [user, visitor] = [await open(), await open()];
    await user.fill('[name=id]', 'ada');
    await user.fill('[name=password]', 'analytical');
    await user.check('[name=new]');
    // A double click sends its form once.
    const sent = [];
    user.on('request', (one) => sent.push(...(one.url().match(/login$|share$/) ?? [])));
    await user.dblclick('text=Log in');
    await user.fill('[name=url]', 'https://example.com/new');
    await user.dblclick('text=Share');
    await expect.poll(() => visitor.textContent('a')).toBe('https://example.com/new');
    // Commands are sent in order, so a second share would come before this vote.
    await user.click('text=▲ 0');
    await user.waitForSelector('text=▲ 1');
    expect(sent).toEqual(['login', 'share']);
  },
);

test('fuzzing the template finds an operation that still serves a user who has logged out', async () => {
  const { cwd } = await init('{}');
  const unguarded = `{ peek: ({ users }, _, { caller }) => caller && users.has(caller.id), ...$& }`;
  edit(`${cwd}/machine.ts`, /(?<=queries: )checkSessions\([^)]+\)/, unguarded);
  const { stdout } = await runInProcess({ cwd }, 'fuzz', '--seeds', '1', '--workers', '1');
  expect(stdout).toMatch(/FAIL peek\(\) by .* broke the rule "without a session/);
});

test('the login explains a bad form, and limits the attempts for each name and address', async () => {
  const { cwd } = await init('{}');
  cheapenHashes(cwd);
  const { post } = await start(cwd);
  expect(await post({ password: 'short' })).toBe(
    '400 Enter a name.\nA password has 8 to 200 characters.',
  );
  for (const form of [null, [], { id: 'a'.repeat(100_000) }])
    expect(await post(form)).toMatch(/^400 Send a JSON object/);

  async function countLimited(length, form, addresses) {
    const answers = Array.from({ length }, (_, n) =>
      post(form, { 'x-forwarded-for': addresses(n) }),
    );
    return (await Promise.all(answers)).filter((text) => text.startsWith('429 Too many')).length;
  }
  expect(
    await countLimited(12, { id: 'ada', password: 'a wrong one' }, (n) => `192.0.2.${n}`),
  ).toBe(2);
  expect(await countLimited(33, {}, (n) => `192.0.2.${n}, 192.0.2.99`)).toBe(3);
});

test.skipIf(chromium === null)(
  "with the manual's recipes applied, a token is refused everywhere after a logout or password reset",
  async () => {
    const cwd = temporaryFolder();
    const steps = ['```sh\nnpx seedraft init --template web\n```', ...TEMPLATE_RECIPES.map(read)];
    const { code, output } = await runPage(steps.join('\n'), cwd);
    expect(code, output).toBe(0);
    const careless = '(_state, _, { caller }) => caller?.id';
    edit(
      `${cwd}/machine.ts`,
      '...links.commands,',
      `$& plain: ${careless}, typed: app.command(${careless}),`,
    );
    const { dev, site, call, post } = await start(cwd);
    const browser = await launch(chromium);
    onTestFinished(() => browser.close());
    const page = await browser.newPage();
    page.setDefaultTimeout(120_000);
    await page.goto(site);

    const id = 'ann@example.com';
    const mailed = () => dev.output.match(/(?<=#reset=)\S+/g) ?? [];
    async function submit(field, value, answer) {
      await page.fill(field, value);
      await page.press(field, 'Enter');
      await page.waitForSelector(`text=${answer}`);
    }
    await post({ email: id });
    await expect.poll(mailed).toHaveLength(1);
    await post({ token: mailed()[0], password: 'the first one' });
    const logIn = () => post({ id, password: 'the first one' });
    const [loggedOut, stolen] = [await logIn(), await logIn()];

    const team = await call(stolen, 'commands/create');
    const link = await call(stolen, 'commands/share', { url: 'https://example.com', tags: [] });
    const file = await call(stolen, 'commands/begin', 1);
    const inputs = {
      'commands/plain': undefined,
      'commands/typed': undefined,
      'commands/create': undefined,
      'commands/grant': { team, user: 'ada', role: 'owner' },
      'commands/write': { team, text: 'Mine' },
      'queries/notice': team,
      'commands/begin': 1,
      // Use the id of a file that does not exist, since finishing a real upload would contact S3.
      'commands/finish': crypto.randomUUID(),
      'commands/share': { url: 'https://example.org', tags: [] },
      'commands/vote': link,
      'commands/unvote': link,
      'queries/voted': { tag: 'raft' },
      'commands/remove': link,
      'commands/logOut': undefined,
    };
    async function expectRevoked(token) {
      for (const [route, input] of Object.entries(inputs))
        expect(await call(token, route, input), route).toBe('409 LOG_IN');
      expect(await call(token, 'queries/me')).toBe(null);
    }
    await call(loggedOut, 'commands/logOut');
    await expectRevoked(loggedOut);
    expect([file.size, await call(stolen, 'commands/plain')]).toEqual([1, id]);

    await page.click('summary');
    await submit('[name=email]', 'ann@example', 'Enter a valid mail address.');
    await submit('[name=email]', 'Ann@example.com', 'We have mailed you a link.');
    await expect.poll(mailed).toHaveLength(2);
    await page.goto(`${site}/#reset=${mailed()[1]}`);
    await submit('details [name=password]', 'short', 'A password has 8 to 200 characters.');
    await submit('details [name=password]', 'the second one', 'Your password is set.');
    await expectRevoked(stolen);
    await page.fill('[name=id]', id);
    await submit('[name=password]', 'the first one', 'Wrong name or password.');
    await submit('[name=password]', 'the second one', `Log ${id} out`);

    const password = 'a third one';
    expect(await post({ token: mailed()[1], password })).toMatch(/^409 This link is used/);
    expect(await post({ id: 'eve@example.com', password, isNew: true })).toMatch(/^401/);
    expect(await post({ id: 'ann@', password })).toBe('400 Enter a valid mail address.');
  },
);
