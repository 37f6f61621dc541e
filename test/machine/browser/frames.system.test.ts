/**
 * Proves in Chromium, on three processes, what each painted frame of a React page shows, and as
 * which user a call runs after an outage.
 */
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { build } from 'esbuild';
import { expect, onTestFinished, test } from 'vitest';
import { readClusterFile } from '../../../packages/server/src/local-cluster/cluster-file.ts';
import { freePorts } from '../../node/free-ports.ts';
import { BIN } from '../../tools/command.ts';
import { MemberProcess, statusAt } from '../../tools/members.ts';
import { TempProject } from '../../tools/temp-project.ts';
import { until } from '../../tools/until.ts';
import { findChromium, launch } from '../../viewer/browser.ts';

const APPLICATION = `
  import { createRoot } from 'react-dom/client';
  import { connect } from 'seedraft/browser';
  import { useConnection, useLive } from 'seedraft/react';

  const urls = location.hash.slice(1).split(',');
  window.ofSession = connect({ urls, token: () => window.session, timeout: 120000 });
  const client = connect({ urls, token: 'ada', timeout: 120000 });
  const List = () => <ul>{useLive(client.live.list).data?.map((id) => <li key={id} />)}</ul>;
  const Count = () => <h1>{useLive(client.live.count).data}</h1>;
  const Status = () => <h2>{Object.values(useConnection(client)).join(' ')}</h2>;
  window.seen = { sizes: new Set(), torn: 0, stale: 0, errors: [] };
  function Echo({ input }) {
    const { data, error } = useLive(client.live.echo, input);
    if (error) seen.errors.push(error.code);
    return error?.code ?? data;
  }
  const root = createRoot(document.querySelector('main'));
  window.show = (inputs) => root.render(
    <><List /><Count /><Status /><p>{inputs.map((one) => <Echo key={one} input={one} />)}</p></>);
  show([]);

  // On a busy host the member may find no index, and then promises nothing for a while.
  let nullMarks = 0;
  let isExempt = false;
  const { parse } = JSON;
  JSON.parse = (text) => {
    const event = parse(text);
    if (event?.mark === null) [nullMarks, isExempt] = [nullMarks + 1, true];
    else if (event?.mark && isExempt) setTimeout((count) => (isExempt &&= count < nullMarks), 0, nullMarks);
    return event;
  };

  let resolved = 0;
  function check() {
    const size = document.querySelectorAll('li').length;
    if (isExempt) return 0;
    seen.torn += size !== Number(document.querySelector('h1')?.textContent ?? 0);
    seen.stale += size < resolved;
    return size;
  }
  requestAnimationFrame(function onFrame() {
    seen.sizes.add(check());
    requestAnimationFrame(onFrame);
  });
  window.add = async (count) => {
    for (let n = 0; n < count; n += 1) {
      const began = performance.now();
      const size = await client.commands.add();
      // On a busy host a command may give up its wait.
      if (performance.now() - began < 1000 && !isExempt) resolved = size;
      check();
    }
  };`;

const chromium = findChromium();

async function serveSite() {
  const stdin = { contents: APPLICATION, loader: 'jsx', resolveDir: import.meta.dirname };
  const { outputFiles } = await build({
    stdin,
    bundle: true,
    minify: true,
    write: false,
    jsx: 'automatic',
  });
  const html = '<!doctype html><main></main><script src="app.js"></script>';
  const server = createServer(({ url }, response) =>
    response.end(url === '/app.js' ? outputFiles[0].text : html),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return `http://127.0.0.1:${server.address().port}`;
}

async function startCluster(site) {
  const project = new TempProject('test/machine/browser/project');
  const port = await freePorts(20);
  const line = `cluster up --machine machine.ts --port ${port} --api http=${port + 15} --api-origin ${site}`;
  const up = new MemberProcess({
    file: process.execPath,
    args: [BIN, ...line.split(' ')],
    cwd: project.path,
  }).start();
  onTestFinished(() => up.end('SIGINT').then(() => project.remove()));
  await up.said(/Ctrl-C/);
  const revoke = (token) => writeFileSync(join(project.path, token), '');
  return { members: readClusterFile(project.path).members, revoke };
}

const jwt = (sub, iat) =>
  `e30.${Buffer.from(JSON.stringify({ sub, iat })).toString('base64url')}.x`;

/**
 * The page signs two notes during an outage, in which its token changes from `old` to `next`.
 * Returns how the commands have ended, their authors, and how a live query has gone on.
 */
async function signDuringOutage(page, old, next, onChange = () => {}) {
  const notes = [`${old} 1`, `${old} 2`];
  await page.evaluate(async (token) => {
    window.session = token;
    window.live = ofSession.live.authors();
    await live.next();
  }, old);
  await page.context().setOffline(true);
  const ends = page.evaluate((all) => {
    const endOf = (call) =>
      call.then(
        () => 'ok',
        ({ code }) => code,
      );
    const signed = [...all.map((note) => endOf(ofSession.commands.sign(note))), endOf(live.next())];
    return Promise.all(signed).finally(() => live.return());
  }, notes);
  await expect
    .poll(() => page.evaluate(() => ofSession.connection))
    .toEqual({ status: 'offline', pendingCommands: 2 });
  await page.evaluate((session) => void Object.assign(window, { session }), next);
  onChange(old);
  await page.context().setOffline(false);
  const [first, second, live] = await ends;
  const authors = await page.evaluate(() => ofSession.queries.authors());
  return { commands: [first, second], authors: notes.map((note) => authors[note]), live };
}

async function expectCallsToKeepTheirUser(page, tokenOf, revoke) {
  const asAda = { commands: ['ok', 'ok'], authors: ['ada', 'ada'] };
  const sign = (serial, user, onChange) =>
    signDuringOutage(page, tokenOf('ada', serial), tokenOf(user, serial + 1), onChange);
  expect(await sign(10, 'ada', revoke)).toEqual({ ...asAda, live: 'ok' });
  expect(await sign(20, 'bob')).toEqual({ ...asAda, live: 'USER_CHANGED' });
  expect(await sign(30, 'bob', revoke)).toEqual({
    commands: ['UNAUTHORIZED', 'UNAUTHORIZED'],
    authors: [undefined, undefined],
    live: 'USER_CHANGED',
  });
}

test.skipIf(chromium === null)(
  'a list, its count and the resolved commands agree in every frame, and calls keep their user',
  async () => {
    const site = await serveSite();
    const { members, revoke } = await startCluster(site);
    const browser = await launch(chromium);
    onTestFinished(() => browser.close());
    const page = await browser.newPage({ viewport: { width: 100, height: 100 } });
    const textOf = (selector) => expect.poll(() => page.textContent(selector));
    await page.goto(`${site}#${members.map(({ apis }) => `http://${apis.http}`)}`);
    await textOf('h1').toBe('0');
    await page.evaluate(() => add(200));
    expect(await page.evaluate(() => seen)).toMatchObject({ torn: 0, stale: 0 });
    expect(await page.evaluate(() => seen.sizes.size)).toBeGreaterThan(5);

    const leader = await until(
      'a leader',
      async () => (await statusAt(members[0].http))?.leader || null,
    );
    const duringKill = page.evaluate(() => add(20));
    process.kill(members.find(({ id }) => id === leader).pid, 'SIGKILL');
    await duringKill;
    await page.context().setOffline(true);
    await textOf('h2').toBe('offline 0');
    const whileOffline = page.evaluate(() => Promise.all([add(1), add(1)]));
    await textOf('h2').toBe('offline 2');
    await page.context().setOffline(false);
    await whileOffline;
    await textOf('h2').toBe('online 0');
    await textOf('h1').toBe('222');

    // Two pages of rows together would exceed the limit of a client's queries.
    for (const first of [100, 200]) {
      const inputs = Array.from({ length: 60 }, (_, at) => first + at);
      await page.evaluate((all) => show(all), inputs);
      await textOf('p').toBe(inputs.join(''));
    }
    expect(await page.evaluate(() => seen)).toMatchObject({ torn: 0, stale: 0, errors: [] });
    await page.evaluate(() => show([new Date('')]));
    await textOf('p').toBe('INVALID_INPUT');

    await expectCallsToKeepTheirUser(page, jwt, revoke);
    await expectCallsToKeepTheirUser(page, (user, serial) => `${user}-${serial}`, revoke);
  },
);
