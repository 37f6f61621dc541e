/** Proves in Chromium the page of `dev`, and a React application in twelve tabs of one site. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import { build } from 'esbuild';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { clickAgain, findChromium, launch } from '../../viewer/browser.ts';
import { DevProject } from './dev-project.ts';

const APPLICATION = `
  import { StrictMode } from 'react';
  import { flushSync } from 'react-dom';
  import { createRoot } from 'react-dom/client';
  import { connect } from 'seedraft/browser';
  import { useLive } from 'seedraft/react';

  const given = new URLSearchParams(location.search);
  let user = given.get('user');
  const token = () => (navigator.onLine ? user : Promise.reject(new Error('offline')));
  window.client = connect({ urls: [given.get('api')], token, timeout: 120000 });

  function Result({ name, input }) {
    const { data, error, isLoading } = useLive(name && client.live[name], input);
    return isLoading ? 'loading' : error ? error.code : JSON.stringify(data);
  }
  const main = document.querySelector('main');
  const root = createRoot(main);
  const textAfter = (change) => (flushSync(change), main.textContent);
  window.show = (name, input, copies = 1) => textAfter(() => root.render(
    <StrictMode>{Array.from({ length: copies }, (_, at) => <Result key={at} name={name} input={input} />)}</StrictMode>));
  window.logOut = () => textAfter(() => { user = undefined; client.userChanged(); });
  show('mine');`;

const chromium = findChromium();

describe.skipIf(chromium === null)('in a browser', () => {
  let browser;
  let dev;
  let server;
  let site;

  beforeAll(async () => {
    const stdin = { contents: APPLICATION, loader: 'jsx', resolveDir: import.meta.dirname };
    const { outputFiles } = await build({ stdin, bundle: true, write: false, jsx: 'automatic' });
    const html = '<!doctype html><main></main><script src="app.js"></script>';
    server = createServer(({ url }, response) =>
      response.end(url === '/app.js' ? outputFiles[0].text : html),
    );
    await once(server.listen(0, '127.0.0.1'), 'listening');
    site = `http://127.0.0.1:${server.address().port}`;
    dev = new DevProject();
    await dev.start(`dev --port 0 --no-fuzz --api-origin ${site}`);
    browser = await launch(chromium);
  });
  afterAll(async () => {
    await browser?.close();
    server.close();
    await dev.stop();
    dev.remove();
  });

  async function newProfile() {
    const profile = await browser.newContext();
    profile.setDefaultTimeout(120_000);
    onTestFinished(() => profile.close());
    return profile;
  }

  async function openTab(profile, user) {
    const tab = await profile.newPage();
    await tab.goto(`${site}/?user=${user}&api=${dev.api}`);
    await textOf(tab).toBe('[]');
    return tab;
  }

  const textOf = (page, selector = 'main') => expect.poll(() => page.textContent(selector));
  const write = (tab, text) => tab.evaluate((input) => client.commands.write(input), { text });

  test('the page calls as any caller, and shows rows, effects, the log and problems as text', async () => {
    const page = await (await newProfile()).newPage();
    await page.goto(dev.page);
    const sent = [];
    page.on('request', (one) => sent.push(...(one.url().match(/call$|effect$/) ?? [])));
    const markup = '<img src=x>';
    const cells = () => expect.poll(() => page.locator('.data td:last-child').allTextContents());
    for (const [id, text] of [
      ['zoe', markup],
      ['eve', 'tea'],
    ]) {
      await page.fill('[name=input]', JSON.stringify({ text }));
      await page.fill('[name=caller]', JSON.stringify({ id }));
      await page.click('[type=submit]');
      await cells().toContain(`'${text}'`);
    }
    await page.selectOption('.range select', 'owner');
    await cells().toEqual(["'tea'", `'${markup}'`]);
    await page.fill('[name=key]', 'zoe');
    await cells().toEqual([`'${markup}'`]);
    await page.getByLabel('with a caller').uncheck();
    await page.click('[type=submit]');
    await textOf(page, 'output').toContain('LOG_IN');

    await dev.save("emit.mail('ada')", `emit.mail('ada', console.log('${markup}'))`);
    await page.selectOption('.call select', 'send');
    await page.click('[type=submit]');
    await textOf(page, 'output').toBeTruthy();
    await clickAgain(page, '[type=submit]');
    await page.click('[type=submit]');
    await expect.poll(() => page.locator('article').count()).toBeGreaterThan(1);
    await textOf(page, '.log').toContain(markup);
    await textOf(page, 'article').toContain('no mail server');
    await page.setViewportSize({ width: 400, height: 800 });
    expect(await page.evaluate(() => [document.images.length, document.body.scrollWidth])).toEqual([
      0, 400,
    ]);
    // The next effect's button moves under the pointer.
    await page.click('text=Drop');
    await expect.poll(() => page.locator('article').count()).toBe(1);
    await clickAgain(page, 'text=Drop');
    await page.click('text=Drop');
    await textOf(page, '[aria-label=Effects]').toContain('No effect');
    expect(sent.join(' ')).toBe('call call call call call effect effect');

    dev.edit("name: 'notes'", "name: 'other'");
    page.on('dialog', (dialog) => dialog.accept());
    await page.click('.advice button');
    await cells().toEqual([]);
  });

  test('the filters find rows by tuples and by strings of digits, or say why they cannot', async () => {
    await dev.save(
      'last: 0,',
      "last: 0, versions: table(), numbers: table(), codes: table(), pairs: table().index('code', (_, [, code]) => code),",
    );
    await dev.save(
      'commands: {',
      `commands: { fill({ codes, pairs, versions, numbers }) {
        for (const code of ['007', '10', '7', '9', '9 b']) codes.set(code, code);
        for (const key of [[1, '7'], [2, '10'], [2, '7'], [10, '9']]) pairs.set(key, key.join());
        versions.set(['007', '1.0'], 'first');
        for (let n = 0; n < 120; n += 1) numbers.set(n, n);
      },`,
    );
    const page = await (await newProfile()).newPage();
    await page.goto(dev.page);
    await page.selectOption('.call select', 'fill');
    await page.click('[type=submit]');
    await page.getByRole('button', { name: 'pairs 4' }).waitFor();

    async function expectRows(filters, expected) {
      for (const name of ['key', 'prefix', 'from', 'to'])
        await page.fill(`[name=${name}]`, filters[name] ?? '');
      const shown = () => page.locator('.data td:last-child, .card > .failure').allTextContents();
      await expect.poll(async () => (await shown()).join(' ').replaceAll("'", '')).toBe(expected);
    }
    await page.getByRole('button', { name: 'codes' }).click();
    await expectRows({ key: '7' }, '7');
    await expectRows({ from: '10', to: '7' }, '10 7');
    await expectRows({ key: '007' }, '007');
    await expectRows({ key: ' 9 ' }, '9');
    await expectRows({ key: '9 ' }, '9');
    await expectRows({ prefix: '9 ' }, '9 b');
    await expectRows({ prefix: '00 ', to: ' ' }, '007');
    await expectRows({ key: '7', from: '8' }, '');
    await expectRows(
      { to: '[7]' },
      'The filter "to" cannot be [7], because the keys are not tuples.',
    );
    await page.getByRole('button', { name: 'pairs' }).click();
    await expectRows({ key: '2' }, '2,10 2,7');
    await expectRows({ key: '[2, 7]' }, '2,7');
    await expectRows({ from: '2' }, '2,10 2,7 10,9');
    await expectRows({ to: '2' }, '1,7 2,10 2,7');
    await expectRows({ key: '2', to: '[2, "10"]' }, '2,10');
    await expectRows(
      { from: 'ada' },
      'The filter "from" cannot be ada, because part 1 of the keys is a number.',
    );
    await expectRows({ prefix: '10' }, '10,9');
    await page.selectOption('.range select', 'code');
    await expectRows({ key: '7' }, '1,7 2,7');
    await page.selectOption('.range select', '');
    await expectRows(
      { prefix: 'ada' },
      'The filter "prefix" cannot be ada, because part 1 of the keys is a number.',
    );
    await page.getByRole('button', { name: 'versions' }).click();
    await expectRows({ key: '["007",1.0]' }, 'first');
    await page.getByRole('button', { name: 'numbers' }).click();
    await expectRows(
      { prefix: '7' },
      'The filter "prefix" cannot be 7, because the keys are numbers. Use "from" and "to".',
    );

    await page.fill('[name=prefix]', '');
    await page.dblclick('text=Next');
    await textOf(page, '[aria-label=Tables]').toContain('page 3');
    page.on('dialog', (dialog) => dialog.accept());
    await page.getByRole('button', { name: 'Begin with empty tables' }).click();
    await textOf(page, '[aria-label=Tables]').toMatch(/No rows were found.$/);
  });

  test('a warning comes with the call that breaks an invariant, and ends with the call that repairs it', async () => {
    await dev.save(
      'commands: {',
      'commands: { skip: (state) => (state.last += 1), back: (state) => (state.last -= 1),',
    );
    const page = await (await newProfile()).newPage();
    await page.goto(dev.page);
    const warnings = () => expect.poll(() => page.locator('.advice').allTextContents());
    const broken = [expect.stringContaining('"each note has a number" does not hold')];
    const call = (name) =>
      fetch(`${dev.api}/commands/${name}`, {
        method: 'POST',
        headers: { authorization: 'Bearer ada' },
      });
    await call('skip');
    await warnings().toEqual(broken);
    await call('back');
    await warnings().toEqual([]);

    await call('skip');
    await dev.save('skip:', 'skipOne:', /break an invariant. The saved code runs anyway/);
    await warnings().toEqual(broken);
    await call('back');
    await warnings().toEqual([]);
  });

  test('a prefilled input meets the constraints of its schema', async () => {
    const input = `z.object({
      code: z.string().regex(/^[A-Z]{3}-\\d+$/), id: z.uuid(), mail: z.email(), name: z.string().min(8),
      debt: z.int().negative(), share: z.number().gt(0).lt(1), tags: z.array(z.string().max(2)).min(2),
    })`;
    await dev.save('queries: {', `queries: { picky: { input: ${input}, run: () => 'accepted' },`);
    const page = await (await newProfile()).newPage();
    await page.goto(dev.page);
    await page.selectOption('.call select', 'picky');
    await page.click('[type=submit]');
    expect(await page.textContent('output')).toBe("'accepted'");
  });

  test('the lights follow the fuzzing of the last save, and only a save begins another', async () => {
    const fuzzed = new DevProject();
    onTestFinished(() => fuzzed.stop().then(() => fuzzed.remove()));
    fuzzed.write(
      'seedraft.config.ts',
      "import machine from './machine.ts'; export default { machine };",
    );
    await fuzzed.start('dev --port 0');
    const page = await (await newProfile()).newPage();
    await page.goto(fuzzed.page);
    await page.waitForSelector('[aria-label=Fuzzing] .light.well');
    await fuzzed.save('notes.set(state.last,', 'notes.set(1,', /fuzz: FAIL/);
    await page.waitForSelector('[aria-label=Fuzzing] .light.ill');
    expect.soft(await page.getAttribute('h1 .light', 'class')).toBe('light ill');

    // The watcher looks at its files several times between two reports of the page.
    fuzzed.write('notes.txt', '');
    for (let reports = 0; reports < 4; reports += 1) await page.waitForResponse(/report$/);
    expect(fuzzed.output).toBe('');

    fuzzed.edit('export default', 'export default (');
    await page.waitForSelector('.advice');
    expect(await page.getAttribute('[aria-label=Fuzzing] .light', 'class')).toBe('light ');
    expect(await page.textContent('[aria-label=Fuzzing]')).toContain('has not been fuzzed');
  });

  test('twelve tabs follow their queries, send commands, log out and come back online', async () => {
    const profile = await newProfile();
    const tabs = [];
    while (tabs.length < 12) tabs.push(await openTab(profile, 'ada'));
    await write(tabs[11], 'tea');
    for (const tab of tabs) await textOf(tab).toBe('["tea"]');

    // The first tab has a stream, and the last one polls.
    const loggedOut = [tabs.shift(), tabs.pop()];
    for (const tab of loggedOut) expect(await tab.evaluate(() => logOut())).toBe('loading');
    await profile.setOffline(true);
    await expect(write(tabs[0], 'lost')).rejects.toThrow('offline');
    const init = {
      method: 'POST',
      headers: { authorization: 'Bearer ada' },
      body: '{"text":"jam"}',
    };
    await fetch(`${dev.api}/commands/write`, init);
    await profile.setOffline(false);
    for (const tab of tabs) await textOf(tab).toBe('["tea","jam"]');
    for (const tab of loggedOut) await textOf(tab).toBe('UNAUTHORIZED');
  });

  test('useLive follows its input, recovers from a rejection, and shares equal queries', async () => {
    const tab = await openTab(await newProfile(), 'kim');
    const render = (...props) => tab.evaluate((all) => show(...all), props);
    const id = await write(tab, 'a');
    await render('note', id, 150);
    await textOf(tab).toBe('"a"'.repeat(150));
    expect(await render('note', id + 1)).toBe('loading');
    await textOf(tab).toBe('NO_NOTE');
    await write(tab, 'b');
    await textOf(tab).toBe('"b"');
    expect(await render(null)).toBe('loading');
  });
});
