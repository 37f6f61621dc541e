/** Proves that the template of `init` starts with one command, and works in two windows. */
import { execSync } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { jwtVerify, UnsecuredJWT } from 'jose';
import { expect, onTestFinished, test } from 'vitest';
import { read } from '../docs/manual.ts';
import { TOP } from '../docs/run-page.ts';
import { freePorts } from '../node/free-ports.ts';
import { runSeedraft } from '../tools/command.ts';
import { MemberProcess, temporaryFolder } from '../tools/members.ts';
import { findChromium, launch } from '../viewer/browser.ts';

const chromium = findChromium();

async function init(manifest) {
  const cwd = temporaryFolder();
  mkdirSync(`${cwd}/node_modules`);
  for (const name of ['seedraft', 'jose', 'react', 'react-dom', 'vite', 'zod'])
    symlinkSync(path.join(TOP, 'node_modules', name), `${cwd}/node_modules/${name}`);
  writeFileSync(`${cwd}/package.json`, manifest);
  return { cwd, ...(await runSeedraft({ cwd }, ...'init --template web'.split(' '))) };
}

async function start(cwd) {
  const args = ['dev.mjs', '--port=0', '--no-fuzz', `--page-port=${await freePorts(1)}`];
  const dev = new MemberProcess({ file: process.execPath, args, cwd }).start();
  onTestFinished(async () => expect(await dev.end('SIGINT')).toBe(0));
  return { dev, site: await dev.said(/(?<=Open )\S+/) };
}

test('init writes the whole example, and only adds to package.json', async () => {
  const own = { name: 'mine', scripts: { dev: 'mine' }, devDependencies: { react: '19.0.0' } };
  const { cwd, stdout } = await init(JSON.stringify(own));
  const { dependencies, ...rest } = JSON.parse(readFileSync(`${cwd}/package.json`, 'utf8'));
  expect([rest, Object.keys(dependencies)]).toMatchObject([own, ['jose', 'react-dom', 'zod']]);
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

test('the login and the samples outlast a failed start, a new secret and a syntax error', async () => {
  const { cwd } = await init('{}');
  const [file, secret] = [`${cwd}/links.ts`, 'b'.repeat(32)];
  const good = readFileSync(file);
  writeFileSync(file, '(');
  writeFileSync(`${cwd}/.env.local`, `# a\n  \n  # b\nJWT_SECRET=${'a'.repeat(32)}`);
  mkdirSync(`${cwd}/.env`);
  const { dev, site } = await start(cwd);
  const body = JSON.stringify({ id: 'ada', password: 'analytical', isNew: false });
  const logIn = async () => (await fetch(`${site}/login`, { method: 'POST', body })).text();
  const user = async () => (await jwtVerify(await logIn(), Buffer.from(secret))).payload.id;
  expect(await logIn()).toContain('No code is running');

  writeFileSync(file, good);
  await dev.said(/log in as ada/);
  writeFileSync(`${cwd}/.env.local`, `\ufeffJWT_SECRET=${secret}\r\n`, 'utf16le');
  await expect.poll(user).toBe('ada');
  writeFileSync(file, '(');
  await dev.said(/last good code/);
  expect(await user()).toBe('ada');
});

test.skipIf(chromium === null)(
  'a user logs in and writes, and a second window follows',
  async () => {
    const { cwd } = await init('{}');
    writeFileSync(`${cwd}/.gitignore`, 'node_modules\n');
    const { site } = await start(cwd);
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

    await user.fill('[name=id]', 'Ada');
    await user.fill('[name=password]', 'analytical');
    await user.click('text=Log in');
    await user.waitForSelector('text=small letters');
    await user.fill('[name=id]', 'ada');
    await user.click('text=Log in');
    await user.fill('[name=url]', 'example.com');
    await user.click('text=Share');
    await user.waitForSelector('text=Begin with https://');
    expect(await user.inputValue('[name=url]')).toBe('example.com');
    await user.fill('[name=url]', 'https://example.com/new');
    await user.click('text=Share');
    await textOf('a').toBe('https://example.com/new');

    const share = (n) =>
      user.evaluate(
        `import('/client.ts').then(({ client }) => client.commands.share({ url: 'https://example.com/${n}', tags: ['raft'] }))`,
      );
    for (let n = 4; n < 23; n += 1) await share(n);
    await visitor.click('text=More');
    await share(23);
    await expect.poll(() => visitor.locator('a').count()).toBe(23);
    await visitor.context().setOffline(true);
    await textOf('[role=status]').toContain('You are offline');

    await user.context().setOffline(true);
    await user.click('text=Log ada out');
    expect(await user.evaluate(() => localStorage.length)).toBe(0);
    const loggedOut = user.waitForResponse(/logOut$/);
    await user.context().setOffline(false);
    expect((await loggedOut).ok()).toBe(true);
  },
);
