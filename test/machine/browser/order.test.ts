/**
 * Proves that a browser client's commands take effect in call order, whatever the network does,
 * and that a server's commands for many users do not wait for each other. Time is virtual.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import { expect, test, vi } from 'vitest';
import { after, finish, jwt, network, open, range, useVirtualTime } from './cluster-double.ts';

useVirtualTime();

const request = new AsyncLocalStorage();
const ofRequest = { token: async () => request.getStore() };
const inRequest = ({ commands }, user) => request.run(user, () => commands.save(user));
const withToken = ({ commands }, user) => commands.save(user, { token: user });
let current: string;
function inVariable({ commands }, user) {
  current = user;
  return commands.save(user);
}

test.each([
  ['the token of each request', 1, ofRequest, inRequest],
  ['a token in each call', 1, {}, withToken],
  ['ordered: false', 1, { token: () => current, ordered: false }, inVariable],
  ['a token that looks renewed', 64, { token: () => current }, inVariable],
  ['ordered: true', 64, { ...ofRequest, ordered: true }, inRequest],
  ['ordered: true and a token in each call', 64, { ordered: true }, withToken],
])(
  'with %s, 64 users take %i round trips, each in their own name',
  async (_, trips, options, call) => {
    const log = network();
    const client = open(options);
    const users = range(64).map((at) => `user-${at}`);
    const ends = await finish(users.map((user) => call(client, user)));
    expect(Math.max(...ends.map(({ at }) => at))).toBe(100 * trips);
    expect(log.sort()).toEqual(users.map((user) => [user, user]).sort());
  },
);

test('a waiting command keeps the input and the user of its call, and delays no query', async () => {
  const log = network();
  const page = { user: 'ada' };
  const client = open({ token: () => page.user });
  const calls = [client.commands.save(0), client.commands.save(page), client.queries.read(1)];
  await vi.advanceTimersByTimeAsync(0);
  page.user = 'bob';
  client.userChanged();
  expect((await finish(calls)).map(({ at }) => at)).toEqual([100, 200, 100]);
  expect(log.at(-1)).toEqual([{ user: 'ada' }, 'ada']);
});

test('a token that expires during an outage is renewed for the waiting commands', async () => {
  const isOver = () => performance.now() > 1000;
  const log = network(
    (token, url) =>
      url.endsWith('save') &&
      token === 'ada/1' && { fault: isOver() ? 'expiredToken' : 'noLeader' },
  );
  const { commands, queries } = open({ token: () => (isOver() ? 'ada/2' : 'ada/1') });
  await finish([queries.read(0), ...range(3).map((at) => commands.save(at))]);
  expect(log.slice(1)).toEqual(range(3).map((at) => [at, 'ada/2']));
});

test("a queue that advances outlasts the client's timeout, but not that of a call", async () => {
  network();
  const { commands } = open({ timeout: 250 });
  const ends = await finish([
    ...range(9).map((at) => commands.save(at)),
    commands.save(9, { timeout: 250 }),
  ]);
  expect(ends.slice(-2)).toEqual([
    { code: 'ok', at: 900 },
    { code: 'TIMEOUT', outcome: 'not applied', at: 250 },
  ]);
});

test.each([
  ['TIMEOUT', 1000, () => {}],
  ['ABORTED', 500, (client) => client.close()],
])('offline, all commands end with %s, and only the first is unknown', async (code, at, act) => {
  network(() => ({ fault: 'offline' }));
  const client = open({ timeout: 1000 });
  setTimeout(act, 500, client);
  expect(await finish(range(3).map((one) => client.commands.save(one)))).toEqual(
    ['unknown', 'not applied', 'not applied'].map((outcome) => ({ code, outcome, at })),
  );
});

test('a token that never comes blocks the queue only until its timeout', async () => {
  network();
  const tokens = [new Promise(() => {})];
  const { commands } = open({ token: () => tokens.pop(), timeout: Infinity });
  const ends = await finish([commands.save(0, { timeout: 500 }), commands.save(1)]);
  expect(ends).toMatchObject([{ code: 'TIMEOUT' }, { code: 'ok', at: 600 }]);
});

test('the token function can renew the token with a command', async () => {
  const faults = ['noLeader', 'expiredToken'];
  const log = network(() => ({ fault: faults.shift() }));
  const steps = [
    () => jwt('ada', 1),
    () => commands.renew(1).then(() => jwt('ada', 2)),
    () => undefined,
    () =>
      after(10)
        .then(() => commands.renew(3, { token: 'refresh' }))
        .then(() => 'newer'),
  ];
  const { commands } = open({ token: () => steps.shift()() });
  await finish([commands.save(2).then(() => commands.save(4))]);
  expect(log).toEqual([
    [1, undefined],
    [2, jwt('ada', 2)],
    [3, 'refresh'],
    [4, 'newer'],
  ]);
});

test("on a server, a user's query does not make that user's command wait for another's", async () => {
  network();
  const client = open(ofRequest);
  const query = () => request.run('b', () => client.queries.list(0));
  const ends = await finish([inRequest(client, 'a'), query(), inRequest(client, 'b')]);
  expect(ends.map(({ at }) => at)).toEqual([100, 100, 100]);
});

test('a page is never taken for a server', async () => {
  network();
  const client = open(ofRequest);
  vi.stubGlobal('document', {});
  expect((await finish(['a', 'b'].map((user) => inRequest(client, user))))[1].at).toBe(200);
});

test.each([
  ['a renewed token', 4, 'ada/1', 'ada/2'],
  ["another user's token", 2, 'ada/1', 'bob/1'],
  ['a renewed JWT', 4, jwt('ada', 1), jwt('ada', 2)],
  ["another user's JWT", 2, jwt('ada', 1), jwt('bob', 2)],
  ['userChanged()', 2, 'ada/1', 'ada/2', true],
  ['a logout', 2, 'ada', undefined],
])(
  'if a token expires in the queue, with %s %i of 4 commands run',
  async (_, count, old, next, logsIn) => {
    let token = old;
    const log = network((sent) => sent !== token && { fault: 'expiredToken' });
    const client = open({ token: () => token });
    setTimeout(() => {
      token = next;
      if (logsIn === true) client.userChanged();
    }, 150);
    await finish(range(4).map((at) => client.commands.save(at)));
    expect(log.map(([at]) => at)).toEqual(range(count));
  },
);

test("a server does not replace an invalid token with the next user's", async () => {
  const log = network((token) => token === 'bad' && { fault: 'expiredToken' });
  const client = open({ token: () => current });
  await finish(['ada', 'bad', 'bad', 'bob'].map((user) => inVariable(client, user)));
  expect(log.map(([input]) => input)).toEqual(['ada', 'bob']);
});

test.each([
  [undefined, 'new'],
  ['old', 'old'],
])(
  'the token function can call a command after an await, with the token %s',
  async (meanwhile, used) => {
    const log = network();
    let asked = 0;
    const { commands } = open({
      async token() {
        if (asked++ > 0) return meanwhile;
        await after(10);
        await commands.renew(0);
        return 'new';
      },
    });
    await finish([commands.save(1)]);
    expect(log.sort()).toEqual([
      [0, meanwhile],
      [1, used],
    ]);
  },
);

test("a first command that waits for its token does not take the next user's", async () => {
  const log = network();
  let token = after(5000).then(() => 'ada');
  const { commands } = open({ token: () => token });
  const saved = commands.save(0);
  token = Promise.resolve('bob');
  await finish([saved, commands.share(1)]);
  expect(log).toEqual([
    [0, 'ada'],
    [1, 'bob'],
  ]);
});
