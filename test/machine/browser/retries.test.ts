/**
 * Proves which auth token the browser client sends when it retries a command, and when it stops
 * retrying a refused command so that the commands queued behind it can run.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import { describe, expect, test } from 'vitest';
import { after, finish, jwt, network, open, range, useVirtualTime } from './cluster-double.ts';

useVirtualTime();

/**
 * Sends one command, whose auth token changes from `old` to `next` during the first attempt.
 * Returns the token of each attempt, how often the command ran, and its outcome.
 */
async function retry(faults, old, next, onChange = () => {}) {
  const sent = [];
  const log = network((token) => {
    if (sent.push(token) === 1) onChange(client);
    return { fault: faults[sent.length - 1] };
  });
  const client = open({ token: () => (sent.length === 0 ? old : next) });
  const [end] = await finish([client.commands.order(1)]);
  return { sent, runs: log.length, ...end };
}

const EXPIRES = ['lostAnswer', 'expiredToken'];
const UNKNOWN = { code: 'UNAUTHORIZED', outcome: 'unknown', runs: 1 };
const [ADA, RENEWED] = [jwt('ada', 1), jwt('ada', 2)];

describe('after a lost answer', () => {
  test.each([
    ['a visitor logs in', undefined, 'ada'],
    ['a user logs out', ADA, undefined],
    ['an opaque token is replaced', 'old', 'new'],
    ['a JWT without a subject is replaced', jwt(undefined, 1), jwt(undefined, 2)],
    ['a JWT with an empty subject is replaced', jwt('', 1), jwt('', 2)],
    ['the subject changes', ADA, jwt('bob', 2)],
    ['the issuer changes', jwt('ada', 1, 'a'), jwt('ada', 2, 'b')],
  ])(
    'if %s, a retry uses the old token, and the outcome is unknown if that has expired',
    async (_, old, next) => {
      const sent = [old, old];
      expect(await retry(['lostAnswer'], old, next)).toMatchObject({ sent, code: 'ok', runs: 1 });
      expect(await retry(EXPIRES, old, next)).toMatchObject({ sent, ...UNKNOWN });
    },
  );

  test('an expired JWT is replaced by a new JWT with the same subject', async () => {
    const sent = [ADA, ADA, RENEWED];
    expect(await retry(EXPIRES, ADA, RENEWED)).toMatchObject({ sent, code: 'ok', runs: 1 });
    expect(await retry([...EXPIRES, 'expiredToken'], ADA, RENEWED)).toMatchObject(UNKNOWN);
  });

  test('a token function that throws ends a command only if its token has expired', async () => {
    const offline = Promise.reject(new Error('offline'));
    offline.catch(() => {});
    expect(await retry(['lostAnswer'], ADA, offline)).toMatchObject({ code: 'ok', runs: 1 });
    expect(await retry(EXPIRES, ADA, offline)).toMatchObject(UNKNOWN);
  });

  test('no token is replaced after userChanged()', async () => {
    const end = await retry(EXPIRES, ADA, RENEWED, (client) => client.userChanged());
    expect(end).toMatchObject({ sent: [ADA, ADA], ...UNKNOWN });
  });
});

/**
 * Makes a call with the token `old`, which a member has accepted before. The call meets `fault`,
 * and from then on `old` has expired, and the application has `next`.
 */
async function renew(old, next, { fault = 'noLeader', isOld = () => false, group = 'commands' }) {
  let token = old;
  const log = network((sent, url) => {
    if (url.endsWith('first')) return { isOld: isOld(url) };
    if (token === next) return sent === old ? { fault: 'expiredToken' } : { isOld: isOld(url) };
    token = next;
    return { fault };
  });
  const client = open({ token: () => token });
  const [{ code }] = await finish([client.commands.first(0).then(() => client[group].second(1))]);
  return { code, ranAs: log.slice(1).map(([, used]) => used) };
}

describe.each(['commands', 'queries'])('when the token of %s expires in an outage', (group) => {
  const [ONE, OTHER] = [jwt('ada', 1, 'a', 'one'), jwt('ada', 2, 'a', 'other')];

  test.each([
    ['an opaque token', 'ada/1', 'ada/2'],
    ['a JWT', ADA, RENEWED],
    ["an operator's token", 'write/1', 'write/2'],
  ])('%s is renewed', async (_, old, next) => {
    expect(await renew(old, next, { group })).toEqual({ code: 'ok', ranAs: [next] });
  });

  test.each([
    ["another user's opaque token", 'ada/1', 'bob/1'],
    ['a JWT of the same subject and another caller', ONE, OTHER],
    ['the token of a login', undefined, 'ada/1'],
    ['no token', 'ada/1', undefined],
  ])('%s is not taken, whatever the version of the members', async (_, old, next) => {
    for (const isOld of [() => false, () => true, (url) => !url.endsWith('first')])
      expect(await renew(old, next, { group, isOld })).toEqual({ code: 'UNAUTHORIZED', ranAs: [] });
  });
});

test('a command that may have run runs once with a renewed opaque token', async () => {
  const fault = 'lostAnswer';
  expect(await renew('ada/1', 'ada/2', { fault })).toEqual({ code: 'ok', ranAs: ['ada/1'] });
  expect(await renew('write/1', 'write/2', { fault })).toMatchObject({ code: 'UNAUTHORIZED' });
});

test('during an upgrade, one member that names users is enough to renew an opaque token', async () => {
  const isOld = (url) => !url.startsWith('/b');
  expect(await renew('ada/1', 'ada/2', { isOld })).toEqual({ code: 'ok', ranAs: ['ada/2'] });
  expect(await renew(ADA, RENEWED, { isOld: () => true })).toMatchObject({ code: 'ok' });
});

test('a command keeps its token for as long as the members accept it', async () => {
  expect((await retry(['noLeader'], 'ada', 'bob')).sent).toEqual(['ada', 'ada']);
});

/**
 * Makes each attempt of the command `invite` fail with the next of `faults`. The last fault repeats
 * until `until` ms have passed. Other commands succeed.
 */
function inviteMeets(faults, until = Infinity) {
  const began = performance.now();
  return network((_, url) => {
    if (!url.endsWith('invite') || performance.now() - began >= until) return { delay: 10 };
    return { fault: faults.length > 1 ? faults.shift() : faults[0], delay: 10 };
  });
}

describe.each([
  ['tooManyEffects', 'TOO_MANY_EFFECTS'],
  ['indexBuild', 'TRY_AGAIN'],
])('a command that is refused with %s', (fault, code) => {
  test.each([0, 10_000])(
    'fails with that refusal if another command is called after %i ms',
    async (ms) => {
      inviteMeets([fault]);
      const client = open();
      const [invite, save] = await finish([
        client.commands.invite(0),
        after(ms).then(() => client.commands.save(1)),
      ]);
      expect([invite, save]).toMatchObject([{ code, outcome: 'not applied' }, { code: 'ok' }]);
      expect(invite.at).toBeGreaterThanOrEqual(ms);
      expect(save.at).toBeLessThan(ms + 1000);
    },
  );

  test('is retried until its timeout if it is alone, and the client stays online', async () => {
    inviteMeets([fault]);
    const client = open();
    expect(await finish([client.commands.invite(0)])).toMatchObject([{ code, at: 30_000 }]);
    expect(client.connection.status).toBe('online');
  });

  test('still runs before later commands if the refusals stop within half a second', async () => {
    const log = inviteMeets([fault], 500);
    const { commands } = open();
    await finish([commands.invite(0), commands.save(1)]);
    expect(log.map(([input]) => input)).toEqual([0, 1]);
  });

  test.each([
    [3_600_000, 10_010],
    [4000, 4000],
  ])(
    'after a lost request and with a timeout of %i, fails at %i ms so that the next can run',
    async (timeout, at) => {
      inviteMeets(['offline', fault]);
      const { commands } = open({ timeout });
      expect(await finish([commands.invite(0), commands.save(1)])).toMatchObject([
        { code, outcome: 'unknown', at },
        { code: 'ok' },
      ]);
    },
  );

  test('lets the next command run within a second, even if it first tried a stopped member', async () => {
    inviteMeets(['memberDown', fault]);
    const { commands } = open();
    const [invite, save] = await finish([commands.invite(0), commands.save(1)]);
    expect([invite.outcome, save.code, save.at < 1000]).toEqual(['not applied', 'ok', true]);
  });
});

test.each(['noLeader', 'overload'])(
  'a command still runs before later ones after 20 s of %s',
  async (fault) => {
    const log = inviteMeets(['indexBuild', fault], 20_000);
    const { commands } = open();
    await finish([commands.invite(0), commands.save(1)]);
    expect(log.map(([input]) => input)).toEqual([0, 1]);
  },
);

test('a refused query tries the other members, while commands stay with their member', async () => {
  const urls = new Set();
  const faults = { '/b/queries/find': 'indexBuild', '/c/queries/find': 'offline' };
  network((_, url) => urls.add(url) && { fault: faults[url] });
  const { commands, queries } = open();
  await finish([queries.find(0).then(() => commands.save(1))]);
  expect([...urls]).toEqual([...Object.keys(faults), '/a/queries/find', '/b/commands/save']);
});

test('an anonymous command with an explicit idempotency key is retried anonymously after a login', async () => {
  const sent = [];
  network((token) => sent.push(token) === 1 && { fault: 'noLeader' });
  const { commands } = open({ token: () => (sent.length > 0 ? 'ada' : undefined) });
  await finish([commands.order(1, { idempotencyKey: 'key' })]);
  expect(sent).toEqual([undefined, undefined]);
});

test('the outcome is unknown if a retry fails with an error that is not stored under its idempotency key', async () => {
  const end = await retry(['lateRequest', 'blockedHandler']);
  expect(end).toMatchObject({ code: 'LIMIT_EXCEEDED', outcome: 'unknown' });
});

test('a refused command gets another attempt if a later one is called during its backoff', async () => {
  const log = inviteMeets(['tooManyEffects'], 4500);
  const { commands } = open();
  await finish([commands.invite(0), after(4500).then(() => commands.save(1))]);
  expect(log.map(([input]) => input)).toEqual([0, 1]);
});

test('no command in a long queue fails because of several brief refusals', async () => {
  let requests = 0;
  const log = network(() => requests++ % 20 === 0 && { fault: 'indexBuild' });
  const { commands } = open();
  await finish(range(50).map((at) => commands.save(at)));
  expect([log.length, requests]).toEqual([50, 53]);
});

test("in a client that several users share, one user's command does not stop another's retries", async () => {
  network((user) =>
    user === 'bob' ? { delay: 5000 } : performance.now() < 3000 && { fault: 'indexBuild' },
  );
  const request = new AsyncLocalStorage();
  const { commands } = open({ token: () => request.getStore() });
  const save = (user) => request.run(user, () => commands.save(0));
  const ends = await finish([save('ada'), after(900).then(() => save('bob'))]);
  expect(ends).toMatchObject([{ code: 'ok' }, { code: 'ok' }]);
});

test('a timeout says whether the command got no answer, or was never sent', async () => {
  network(() => ({ fault: 'offline' }));
  const { commands } = open();
  const calls = [commands.save(0), commands.save(1, { timeout: 100 })];
  await finish(calls);
  await expect(calls[0]).rejects.toThrow('no member has answered');
  await expect(calls[1]).rejects.toThrow('was not sent');
});

test('a command ends if its renewed token is refused too, although more tokens could be had', async () => {
  let requests = 0;
  network(() => ({ fault: ['offline', 'expiredToken', 'expiredToken'][requests++] }));
  const { commands } = open({ token: () => jwt('ada', requests) });
  expect(await finish([commands.save(0)])).toMatchObject([{ code: 'UNAUTHORIZED' }]);
});

test('a refused command is not retried if the answer would keep the next command waiting', async () => {
  network((_, url) => url.endsWith('invite') && { fault: 'indexBuild', delay: 400 });
  const { commands } = open();
  const [invite] = await finish([commands.invite(0), commands.save(1)]);
  expect(invite.at).toBeLessThan(1000);
});

test('a client without live queries goes offline when no member answers its command', async () => {
  network(() => ({ fault: 'offline' }));
  const client = open();
  await finish([client.commands.save(0)]);
  expect(client.connection.status).toBe('offline');
});

test("a command whose token is slow does not take that of the next user's command", async () => {
  const log = network();
  const tokens = ['ada/1', after(5000).then(() => 'ada/2')];
  const { commands } = open({ token: () => tokens.shift() ?? 'bob' });
  await finish([commands.first(0).then(() => Promise.all([commands.save(1), commands.other(2)]))]);
  expect(log.map(([, token]) => token)).toEqual(['ada/1', 'ada/2', 'bob']);
});

test('an outage during the renewal of a token is no logout', async () => {
  const faults = ['none', 'offline', 'expiredToken'];
  network(() => ({ fault: faults.shift() ?? 'offline' }));
  const { commands } = open({ token: () => (faults.length > 1 ? 'ada/1' : 'ada/2') });
  const ends = await finish([commands.first(0).then(() => commands.save(1))]);
  expect(ends).toMatchObject([{ code: 'TIMEOUT', outcome: 'unknown' }]);
});
