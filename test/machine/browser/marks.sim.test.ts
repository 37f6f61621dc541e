/**
 * Proves, against a member's HTTP API, that all live queries of a web page show the same state of
 * the rows, and that this state includes every command of the page that has resolved. Also proves
 * that the page knows whether it is online.
 */
import * as fc from 'fast-check';
import { connect } from 'seedraft/browser';
import { expect, onTestFinished, test, vi } from 'vitest';
import { readLive, subscribeLive } from '../../../packages/machine/src/browser/live-store.ts';
import { MachineServer } from '../../api/machine-server.ts';
import { Network } from './network.ts';
import definition from './project/machine.ts';

/** Each query of the page shows the number of rows. The member runs one query at a time. */
async function openPage() {
  const server = new MachineServer(definition);
  const { machine } = server.cluster.member(1);
  machine.executor.tuning = { ...machine.executor.tuning, liveWork: 1 };
  const network = new Network(server);
  const client = connect({ urls: [''], token: 'ada', timeout: 600_000 });
  onTestFinished(() => {
    client.close();
    vi.unstubAllGlobals();
  });
  const [shown, problems, commands] = [new Map(), [], []];
  const render = () => new Set(shown.values()).size > 1 && problems.push([...shown.values()]);

  function follow(name, input) {
    const results = client.live[name](input);
    const loop = async () => {
      try {
        for await (const result of results) {
          const size = result.length ?? result;
          const least = Math.max(shown.get(results) ?? 0, ...commands.map((one) => one.size));
          if (size < least) problems.push(`${name} showed ${size} after ${least}`);
          shown.set(results, size);
          queueMicrotask(render);
        }
      } catch ({ code }) {
        shown.delete(results);
        queueMicrotask(render);
        if (code !== 'FULL') problems.push(code);
      }
    };
    void loop();
    return () => {
      shown.delete(results);
      void results.return();
    };
  }

  async function call(name) {
    const began = performance.now();
    const size = await client.commands[name]();
    const isShown = [...shown.values()].every((one) => one >= size);
    commands.push({ size, isShown, hasTimedOut: performance.now() - began >= 1000 });
  }

  follow('list');
  follow('count');
  await network.run(100);
  return { server, machine, network, client, shown, problems, commands, follow, call };
}

const PROMPT = { isShown: true, hasTimedOut: false };
const ADA = { authorization: 'Bearer ada' };
const FAULTS = ['lose request', 'lose answer', 'repeat'];
const eachStream = (name, act) => (page) => {
  for (const stream of page.network.streams) {
    page.network.struck.add(name);
    act(stream);
  }
};
const ACTIONS = {
  add: (page) => void page.call('add'),
  idle: (page) => void page.call('idle'),
  other: ({ server }) => server.connect('POST /commands/add', '', { authorization: 'Bearer bob' }),
  type(page) {
    page.stop?.();
    page.limit = page.limit === 4 ? 99 : 4;
    page.stop = page.follow('below', page.limit);
  },
  cut: eachStream('cut', (stream) => stream.cut()),
  silence: eachStream('silence', (stream) => Object.assign(stream, { isSilent: true })),
  'lose watches': ({ server }) => server.cluster.replica(1).watches.loseAll(),
  toggle: ({ network }) => Object.assign(network, { isOffline: !network.isOffline }),
  ...Object.fromEntries(FAULTS.map((one) => [one, ({ network }) => network.faults.push(one)])),
};

test('under any faults, queries agree, never go back, and end with the latest rows', async () => {
  const struck = new Set();
  const action = fc.constantFrom('add', 'add', 'other', 'type', ...Object.keys(ACTIONS));
  const steps = fc.array(fc.tuple(action, fc.constantFrom(0, 5, 20, 60, 400)), { minLength: 12 });
  const settings = fc.record({
    isBalanced: fc.boolean(),
    delays: fc.array(fc.nat(40), { minLength: 1 }),
    sizes: fc.array(fc.integer({ min: 20, max: 300 }), { minLength: 1 }),
  });
  const property = fc.property(steps, settings, async (all, chosen) => {
    const page = await openPage();
    const { network, client } = page;
    Object.assign(network, chosen, { struck });
    for (const [name, pause] of all) {
      ACTIONS[name](page);
      await network.run(pause);
    }
    Object.assign(network, { isOffline: false, faults: [] });
    await network.run(20_000, 50);
    const { connection } = client;
    const sizes = new Set(page.shown.values());
    client.close();
    await network.run(20);

    expect(page.problems).toEqual([]);
    expect(page.commands.filter((one) => !one.isShown && !one.hasTimedOut)).toEqual([]);
    expect([...sizes]).toEqual([all.filter(([name]) => ['add', 'other'].includes(name)).length]);
    expect(connection).toEqual({ status: 'online', pendingCommands: 0 });
    expect(page.server.liveQueries).toBe(0);
  });
  await fc.assert(property, { numRuns: 50 });
  expect(struck).toEqual(new Set([...FAULTS, 'cut', 'silence', 'offline']));
});

test('without faults, every command resolves at its mark, and is only one request', async () => {
  const step = fc.tuple(fc.constantFrom('add', 'idle', 'other'), fc.constantFrom(0, 5, 60));
  const property = fc.property(fc.array(step, { minLength: 6 }), async (steps) => {
    const page = await openPage();
    for (const [name, pause] of steps) {
      ACTIONS[name](page);
      await page.network.run(pause);
    }
    await page.network.run(500);
    page.client.close();
    expect(page.commands).toMatchObject(
      steps.flatMap(([name]) => (name === 'other' ? [] : PROMPT)),
    );
    expect([page.problems, page.network.asked.length]).toEqual([[], 1]);
  });
  await fc.assert(property, { numRuns: 10 });
});

test.each([false, true])(
  'with balanced requests %s, commands resolve promptly, and typing sends no other result again',
  async (isBalanced) => {
    const { network, call, commands, follow, shown } = await openPage();
    network.isBalanced = isBalanced;
    void call('add').then(() => call('idle'));
    await network.run(400);
    expect(commands).toMatchObject([PROMPT, PROMPT]);

    Object.assign(network, { asked: [], received: '' });
    for (let limit = 10; limit < 21; limit += 1) {
      const stop = follow('below', limit);
      await network.run(100);
      expect(shown.size).toBe(3);
      stop();
    }
    expect(network.received.match(/"result"/g)).toHaveLength(11);
    expect(network.asked.flatMap((one) => one.add ?? one)).toHaveLength(isBalanced ? 44 : 11);
  },
);

test("the page's own command makes useLive retry a rejected query", async () => {
  const { client, network, call } = await openPage();
  onTestFinished(subscribeLive(client.live.row, '0', () => {}));
  await network.run(100);
  expect(readLive(client.live.row, '0').error.code).toBe('NO_ROW');
  void call('add');
  await network.run(200);
  expect(readLive(client.live.row, '0').data).toBe(true);
});

test('typing retries a rejected query twice a second, and after the last key', async () => {
  const { client, network, call } = await openPage();
  const query = vi.spyOn(client.live.row.members, 'query');
  onTestFinished(subscribeLive(client.live.row, '15', () => {}));
  for (let key = 0; key < 16; key += 1) {
    await network.run(50);
    void call('add');
  }
  await network.run(600);
  expect([readLive(client.live.row, '15').data, query.mock.calls.length]).toEqual([true, 3]);
});

test('a command replaces a stream that has died unnoticed', async () => {
  const page = await openPage();
  ACTIONS.silence(page);
  void page.call('add');
  await page.network.run(700);
  expect(page.commands).toMatchObject([PROMPT]);
});

test('if the queries are never current together, results and commands wait a second, once', async () => {
  const { machine, network, call, commands, shown } = await openPage();
  vi.spyOn(machine.liveProgress, 'isCurrent').mockReturnValue(false);
  void call('add');
  await network.run(950);
  expect([commands.length, ...shown.values()]).toEqual([0, 0, 0]);
  await network.run(150);
  expect([commands.length, ...shown.values()]).toEqual([1, 1, 1]);
  void call('add');
  await network.run(100);
  expect([commands.length, ...shown.values()]).toEqual([2, 2, 2]);
});

test('a tab that polls waits for its slowest query', async () => {
  const { server, network, client, shown, follow } = await openPage();
  vi.stubGlobal('document', Object.assign(new EventTarget(), { hidden: true }));
  vi.stubGlobal('navigator', {});
  server.replies.push(new Promise(() => {}));
  follow('below', 9);
  client.userChanged();
  await network.run(1500);
  expect([server.replies, shown.size, network.streams.size]).toEqual([[], 3, 1]);
});

test('one failed request does not show as offline', async () => {
  const { client, network, call, commands } = await openPage();
  const states = new Set();
  client.onConnectionChange(({ status }) => states.add(status));
  network.faults.push('lose request');
  void call('add');
  await network.run(2000, 20);
  expect([...network.struck, ...states, ...commands]).toMatchObject([
    'lose request',
    'online',
    PROMPT,
  ]);
});

test('a page over its limit of streams is online, and its commands do not wait', async () => {
  const page = await openPage();
  ACTIONS.cut(page);
  await page.server.run();
  for (let n = 0; n < 50; n += 1) await page.server.send('POST /live', [{ name: 'count' }], ADA);
  await page.network.run(2000, 20);
  expect([page.network.streams.size, page.client.connection.status]).toEqual([0, 'online']);
  void page.call('add');
  await page.network.run(100);
  expect(page.commands).toHaveLength(1);
});

test('a query that gets no first result holds the others back only once', async () => {
  const { server, network, call, commands, follow } = await openPage();
  server.replies.push(new Promise(() => {}));
  follow('below', 9);
  await network.run(1100);
  void call('add');
  await network.run(100);
  expect([server.replies, commands]).toMatchObject([[], [PROMPT]]);
});

test('the connection is offline after a failure or silence, and not after a mere reconnect', async () => {
  const page = await openPage();
  const { client, network } = page;
  const states = [];
  client.onConnectionChange((now) => states.push(`${now.status} ${now.pendingCommands}`));
  client.onConnectionChange(() => states.push('unsubscribed'))();
  for (const names of [['cut'], ['toggle', 'cut'], ['add'], ['toggle'], ['silence']]) {
    for (const name of names) ACTIONS[name](page);
    await network.run(names[0] === 'silence' ? 13_000 : 3000, 50);
  }
  client.close();
  await network.run(5);
  expect(states.join()).toBe('offline 0,offline 1,online 1,online 0,offline 0,online 0,closed 0');
});

test('a change of a stream needs its token, and obeys its rights and limits', async () => {
  const server = new MachineServer(definition);
  const echo = { name: 'echo', input: 1 };
  const opened = await server.send('POST /live', [echo], {
    accept: 'text/event-stream; version=2',
  });
  const change = async (fields, headers) => {
    const { json } = await server.send(
      'POST /live',
      { ...opened.events[0], at: 1, ...fields },
      headers,
    );
    return json.result ?? json.error.code;
  };
  for (const bad of [
    { at: -1 },
    { add: [null] },
    { remove: 0 },
    { after: '1' },
    { add: Array(100).fill(echo) },
  ])
    expect(await change(bad)).toBe('BAD_REQUEST');
  expect([await change({}, { authorization: 'Bearer ada' }), await change({ at: 2 })]).toEqual([
    false,
    false,
  ]);
  expect(await change({ add: [{ name: 'count' }], remove: [0, 7] })).toBe(true);
  expect(opened.events.slice(-2)).toMatchObject([
    { at: 1, error: { code: 'UNAUTHORIZED' } },
    { mark: null },
  ]);
  expect(server.liveQueries).toBe(0);
});

test('a command with its own token does not wait for the live queries', async () => {
  const { client, network } = await openPage();
  for (const stream of network.streams) stream.isSilent = true;
  const resolved = [];
  void client.commands.add().then(() => resolved.push("the client's token"));
  void client.commands.add(undefined, { token: 'ada' }).then(() => resolved.push('own token'));
  await network.run(100);
  expect(resolved).toEqual(['own token']);
});
