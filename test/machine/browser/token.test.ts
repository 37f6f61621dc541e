/** Proves that the client for browsers follows its token, so that no user gets another's data. */
import { setImmediate as turn } from 'node:timers/promises';
import { connect } from 'seedraft/browser';
import { expect, onTestFinished, test, vi } from 'vitest';

/** A page that follows one query. Its member answers with the token of the request. */
async function openPage(token = (page) => page.user, namesUsers = false) {
  const page = { user: 'ada', note: 'first', index: 1, streams: [], calls: [], status: () => 200 };
  vi.stubGlobal('fetch', (url, { headers, signal, body: sent }) => {
    const user = headers.get('authorization')?.split(' ')[1] ?? 'nobody';
    const introduction = { id: 'first', user: user.replace(/^nobody$|\/.*/, '') };
    const own = namesUsers && { 'seedraft-member': JSON.stringify(introduction) };
    if (url !== '/live') {
      page.calls.push(user);
      const init = { status: page.status(), headers: { 'seedraft-index': page.index } };
      return Promise.resolve(Response.json({ result: user }, init));
    }
    page.asked = JSON.parse(sent);
    if (page.refuses?.(user)) return Promise.resolve(new Response('', { status: 401 }));
    const body = new ReadableStream({
      start(controller) {
        const write = (text) => signal.aborted || controller.enqueue(Buffer.from(`${text}\n\n`));
        const send = () =>
          write(`id: ${page.index}\ndata: {"at":0,"result":"${user}: ${page.note}"}`);
        signal.addEventListener('abort', () => controller.error(signal.reason));
        page.streams.push({ signal, write, send });
        send();
      },
    });
    return Promise.resolve(
      new Response(body, { headers: { ...own, 'content-type': 'text/event-stream' } }),
    );
  });
  page.client = connect({ urls: [''], token: () => token(page) });
  onTestFinished(() => {
    page.client.close();
    vi.unstubAllGlobals();
  });
  page.live = page.client.live.mine();
  page.next = async () => (await page.live.next()).value;
  page.update = (note) => {
    page.note = note;
    page.streams.at(-1).send();
  };
  expect(await page.next()).toBe('ada: first');
  return page;
}

test.each([
  ['bob', 'bob: secret'],
  [undefined, 'nobody: secret'],
])('an update for the previous user is discarded once the token is %s', async (user, shown) => {
  const page = await openPage();
  const next = page.next();
  page.user = user;
  page.update('secret');
  expect(await next).toBe(shown);
  expect(page.streams.map(({ signal }) => signal.aborted)).toEqual([true, false]);
});

test('a result that was not yet read is discarded too', async () => {
  const page = await openPage();
  page.update('secret');
  await turn();
  page.user = 'bob';
  expect(await page.next()).toBe('bob: secret');
});

test.each([
  ['userChanged()', (page) => page.client.userChanged()],
  ['a call', (page) => page.client.queries.mine()],
  ['a heartbeat', (page) => page.streams.at(-1).write(':')],
])('%s makes live queries switch to each new user', async (_, act) => {
  const page = await openPage();
  for (const user of ['bob', 'eve', 'ada', 'joe', 'kim']) {
    const { signal } = page.streams.at(-1);
    page.user = user;
    await act(page);
    await turn();
    expect(signal.aborted).toBe(true);
    expect(await page.next()).toBe(`${user}: first`);
  }
});

test('a live query goes on for its user, and for another only after userChanged()', async () => {
  const page = await openPage(undefined, true);
  page.user = 'ada/renewed';
  page.update('second');
  expect(await page.next()).toBe('ada/renewed: second');

  page.client.userChanged();
  page.user = 'bob';
  expect(await page.next()).toBe('bob: second');

  page.user = 'eve';
  page.update('secret');
  await expect(page.next()).rejects.toMatchObject({ code: 'USER_CHANGED' });
});

test('a live query that has no result yet is not answered for the next user', async () => {
  const page = await openPage(undefined, true);
  await page.live.return();
  const next = page.client.live.mine().next();
  page.user = 'bob';
  await expect(next).rejects.toMatchObject({ code: 'USER_CHANGED' });
});

test('the same token keeps its stream', async () => {
  const page = await openPage();
  await page.client.queries.mine();
  page.update('second');
  expect(await page.next()).toBe('ada: second');
  expect(page.streams).toHaveLength(1);
});

test('with a new token at each call, queries go on and still follow the user', async () => {
  let serial = 0;
  const page = await openPage(({ user }) => `${user} ${serial++}`);
  const stream = page.streams.at(-1);
  await page.client.queries.mine();
  await turn();
  expect(stream.signal.aborted).toBe(false);

  const next = page.next();
  page.user = 'bob';
  page.update('secret');
  expect(await next).toBe('bob: secret');
  const last = page.next();
  page.user = 'eve';
  page.streams.at(-1).write(':');
  expect(await last).toBe('eve: secret');
});

test('while the token function throws, a query shows nothing and waits', async () => {
  let failures = 0;
  const page = await openPage(({ user }) => (failures-- > 0 ? Promise.reject(new Error()) : user));
  [failures, page.user] = [3, 'bob'];
  page.update('secret');
  expect(await page.next()).toBe('bob: secret');
  expect(failures).toBeLessThan(0);
});

test('a query that begins while the token function throws waits too', async () => {
  let failures = 2;
  await openPage(({ user }) => (failures-- > 0 ? Promise.reject(new Error()) : user));
  expect(failures).toBeLessThan(0);
});

test('close() ends live queries and calls, and nothing is sent after it', async () => {
  const page = await openPage();
  const { client } = page;
  const next = page.live.next();
  page.status = () => {
    client.close();
    return 503;
  };
  const failure = { code: 'ABORTED', message: expect.stringContaining('closed') };
  await expect(client.commands.pay()).rejects.toMatchObject({ ...failure, outcome: 'unknown' });
  await expect(client.commands.pay()).rejects.toMatchObject({ ...failure, outcome: 'not applied' });
  expect([(await next).done, (await client.live.mine().next()).done]).toEqual([true, true]);
  expect(page.calls).toHaveLength(1);
  expect(page.streams.map(({ signal }) => signal.aborted)).toEqual([true]);
});

test('a command that has no token yet when the user changes is not sent', async () => {
  const page = await openPage((current) => turn().then(() => current.user));
  const paid = page.client.commands.pay();
  page.user = 'bob';
  page.client.userChanged();
  await expect(paid).rejects.toMatchObject({ code: 'ABORTED', outcome: 'not applied' });
  expect(page.calls).toEqual([]);
});

test('after userChanged(), a query yields an equal result too', async () => {
  const page = await openPage();
  page.client.userChanged();
  expect((await page.live[Symbol.asyncIterator]().next()).value).toBe('ada: first');
});

test('a refusal ends the queries only if it is of the current token', async () => {
  const page = await openPage();
  page.refuses = (user) => {
    page.user = 'bob';
    return user === 'nobody';
  };
  page.user = undefined;
  page.client.userChanged();
  expect(await page.next()).toBe('bob: first');

  page.refuses = () => true;
  page.client.userChanged();
  await expect(page.next()).rejects.toThrow(/^BAD_REPLY: .* status 401/);
});

test('close() ends a call that waits for its token', async () => {
  const client = connect({ urls: [''], token: () => new Promise(() => {}) });
  const paid = client.commands.pay();
  client.close();
  await expect(paid).rejects.toMatchObject({ code: 'ABORTED', outcome: 'not applied' });
});

test("a result from before the page's own command is not shown, and is read again", async () => {
  const page = await openPage();
  page.update('unpaid');
  Object.assign(page, { note: 'paid', index: 2 });
  await page.client.commands.pay();
  expect(await page.next()).toBe('ada: paid');
  expect(page.streams).toHaveLength(2);
});

test('the stream for a new user asks for the same queries with their inputs', async () => {
  const page = await openPage();
  page.client.live.search({ word: 'tea' });
  page.client.userChanged();
  await page.next();
  expect(page.asked).toEqual([{ name: 'mine' }, { name: 'search', input: { word: 'tea' } }]);
});

test("a call with the key token never gets the rights of the client's token", async () => {
  const { client, calls, streams } = await openPage();
  for (const token of ['bob', undefined, null]) {
    await client.commands.pay(undefined, { token });
    await client.queries.mine(undefined, { token });
    expect(() => client.live.mine(undefined, { token })).toThrow('connect() for each user');
  }
  expect(calls).toEqual(['bob', 'bob', ...Array(4).fill('nobody')]);
  expect(streams).toHaveLength(1);
});
