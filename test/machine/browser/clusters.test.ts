/** Proves that the browser client stays with its cluster. The members' introductions are real. */
import { expect, test, vi } from 'vitest';
import { Introductions } from '../../../packages/api/src/machine/introductions.ts';
import { after, fail, finish, jwt, open, useVirtualTime } from './cluster-double.ts';

useVirtualTime();

/** Starts a member, which leads unless `status` says otherwise. Its log holds its commands. */
function start(name, id, log = [], status = {}) {
  const startedAt = performance.now();
  const members = [1, 2].map((one) => ({ role: 'voter', incarnation: `${name} ${one}` }));
  const introductions = new Introductions({
    status: () => ({
      incarnation: `${name} ${id}`,
      configuration: { members },
      history: { id: name },
      role: 'leader',
      term: 1,
      leader: id,
      commitIndex: log.length + 1,
      lastIndex: log.length + 1,
      uptime: performance.now() - startedAt,
      ...status,
    }),
  });
  async function run([group], input) {
    if (group === 'commands') log.push(input);
    const headers = { 'seedraft-index': log.length + 1 };
    if (group !== 'live')
      return { type: 'application/json', headers, body: `{"result":"${name}"}` };
    return { type: 'text/event-stream', body: `id: 1\ndata: {"at":0,"result":"${name}"}\n\n` };
  }
  const member = { log, answer, caller: null, hidesHeader: false };
  async function answer(segments, init) {
    const headers = Object.fromEntries(init.headers);
    const request = { segments, headers, token: '', access: 'write' };
    const { body, type, ...rest } = await introductions.answer(request, member.caller, () =>
      run(segments, init.body),
    );
    if (member.hidesHeader) delete rest.headers['seedraft-member'];
    return new Response(body, { headers: { ...rest.headers, 'content-type': type } });
  }
  return member;
}

/** Returns a client whose URLs lead to `hosts`, and which has sent one command to the first. */
async function openAt(hosts, token?) {
  vi.mocked(Math.random).mockReturnValue(0);
  vi.stubGlobal('fetch', async (url, init) => {
    const [, host, ...segments] = url.split('/');
    await after(10);
    return hosts[host]?.answer(segments, init) ?? fail();
  });
  const client = open({ urls: Object.keys(hosts).map((host) => `/${host}`), token });
  expect(await finish([client.commands.book(0)])).toMatchObject([{ code: 'ok' }]);
  return client;
}

const callAll = ({ commands, queries, live }) =>
  finish([commands.book(1), queries.guest(), live.guest().next()]);

test('while its cluster is down, calls wait for it, and none runs on another', async () => {
  const [own, other] = [start('production', 1), start('staging', 1)];
  const hosts = { a: own, b: other };
  const client = await openAt(hosts);
  hosts.a = undefined;
  const first = client.live.guest().next();
  expect(await finish([client.commands.book(1), client.queries.guest()])).toMatchObject(
    Array(2).fill({ code: 'WRONG_CLUSTER', at: 30_000 }),
  );
  hosts.a = start('production', 2, own.log);
  await finish([first.then(() => client.close())]);
  expect((await first).value).toBe('production');
  expect(other.log).toEqual([]);
});

test('if another cluster answers at every URL, calls and live queries fail at once', async () => {
  const [own, other] = [start('production', 1), start('restored', 1)];
  const hosts = { a: own };
  const client = await openAt(hosts);
  hosts.a = other;
  expect(await callAll(client)).toEqual(
    Array(3).fill({ code: 'WRONG_CLUSTER', outcome: 'not applied', at: expect.closeTo(10, -1) }),
  );
  hosts.a = own;
  await finish([client.commands.book(2)]);
  expect([own.log, other.log]).toEqual([['0', '2'], []]);
});

test('a rollback ends the client, but a follower that lags does not', async () => {
  const own = start('production', 1);
  const lagging = start('production', 2, [], { role: 'follower', leader: 1 });
  const hosts = { a: own, b: lagging };
  const client = await openAt(hosts);
  hosts.a = undefined;
  setTimeout(() => lagging.log.push('0'), 5000);
  await finish([client.commands.book(1)]);
  expect(lagging.log).toEqual(['0', '1']);

  hosts.b = start('production', 2, ['0']);
  expect(await callAll(client)).toMatchObject(Array(3).fill({ code: 'WRONG_CLUSTER' }));
  expect(hosts.b.log).toEqual(['0']);
});

test('a client of dev follows it to new data, but not to a cluster', async () => {
  const hosts = { a: start('first', 1, [], { isDev: true }) };
  const client = await openAt(hosts);
  hosts.a = start('reset', 1, [], { isDev: true });
  expect(await finish([client.commands.book(1)])).toMatchObject([{ code: 'ok' }]);
  hosts.a = start('production', 1);
  expect(await finish([client.commands.book(2)])).toMatchObject([{ code: 'WRONG_CLUSTER' }]);
});

test('a call does not run as the next user of its token', async () => {
  const own = Object.assign(start('production', 1), { caller: { id: 'ada' } });
  const hosts = { a: own };
  const client = await openAt(hosts);
  hosts.a = undefined;
  setTimeout(() => {
    hosts.a = Object.assign(own, { caller: { id: 'bob' } });
    client.userChanged();
  }, 1000);
  expect(await finish([client.commands.book(1), client.queries.guest()])).toMatchObject(
    Array(2).fill({ code: 'USER_CHANGED' }),
  );
  await finish([client.commands.book(2)]);
  expect(own.log).toEqual(['0', '2']);
});

test.each([
  ['stays the same', () => 'session', 'USER_CHANGED'],
  ['is missing', () => undefined, 'USER_CHANGED'],
  ['does not come', (isNext) => (isNext ? new Promise(() => {}) : 'session'), 'USER_CHANGED'],
  ['changes', (isNext) => `session-${isNext}`, 'ok'],
  ['is a JWT', () => jwt('ada', 1), 'ok'],
])(
  'a call whose user no member has named meets a login, and the token %s',
  async (_, token, code) => {
    const own = start('production', 1);
    const hosts = { a: own };
    let isNext = false;
    const client = await openAt(hosts, () => token(isNext));
    client.userChanged();
    hosts.a = undefined;
    setTimeout(() => {
      [hosts.a, isNext] = [own, true];
      client.userChanged();
    }, 1000);
    expect(await finish([client.commands.book(1), client.queries.guest()])).toMatchObject(
      Array(2).fill({ code }),
    );
    expect(own.log).toEqual(code === 'ok' ? ['0', '1'] : ['0']);
  },
);

test('a late answer for the previous user does not fail the calls of the next', async () => {
  const own = Object.assign(start('production', 1), { caller: { id: 'ada' } });
  const client = await openAt({ a: own });
  setTimeout(() => client.userChanged(), 5);
  await finish([client.queries.guest()]);
  own.caller = { id: 'bob' };
  expect(await finish([client.commands.book(1)])).toMatchObject([{ code: 'ok' }]);
});

test('commands work behind a proxy that hides the header, and name one that cuts the list', async () => {
  const own = Object.assign(start('production', 1), { hidesHeader: true });
  const client = await openAt({ a: own });
  const { answer } = own;
  own.answer = (segments, { body }) =>
    answer(segments, { body, headers: [['accept', '*/*; to=']] });
  expect(await finish([client.commands.book(1)])).toEqual([
    { code: 'BAD_REPLY', outcome: 'not applied', at: 10 },
  ]);
});
