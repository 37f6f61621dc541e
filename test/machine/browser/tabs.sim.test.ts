/**
 * Proves in virtual time that many tabs of one browser keep getting live results, and that their
 * streams leave some of the browser's connections free for commands.
 */
import { connect } from 'seedraft/browser';
import { expect, onTestFinished, test, vi } from 'vitest';

const run = (milliseconds) => vi.advanceTimersByTimeAsync(milliseconds);

function fakeLocks() {
  const held = new Set();
  return {
    async request(name, _, use) {
      if (held.has(name)) return use(null);
      held.add(name);
      await use({});
      held.delete(name);
    },
  };
}

/** Opens twelve clients of a fake member, which answers live queries with its log index. */
async function openTabs(locks) {
  const member = { index: 1, streams: new Set(), isOffline: false };
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
  const listeners = new Set();
  vi.stubGlobal('document', {
    addEventListener: (_, listener) => listeners.add(listener),
    removeEventListener: (_, listener) => listeners.delete(listener),
  });
  vi.stubGlobal('navigator', { locks });
  vi.stubGlobal('fetch', async (url, { signal }) => {
    if (member.isOffline) throw new TypeError('Failed to fetch');
    if (!url.endsWith('/live')) {
      member.index += 1;
      for (const send of member.streams) send();
      return Response.json({}, { headers: { 'seedraft-index': member.index } });
    }
    const start = (controller) => {
      const send = () =>
        controller.enqueue(
          Buffer.from(`id: ${member.index}\ndata: {"at":0,"result":${member.index}}\n\n`),
        );
      member.streams.add(send);
      signal.addEventListener('abort', () => member.streams.delete(send) && controller.error());
      send();
    };
    return new Response(new ReadableStream({ start }), {
      headers: { 'content-type': 'text/event-stream' },
    });
  });
  const clients = Array.from({ length: 12 }, () => connect({ urls: ['http://member.test'] }));
  const shown = [];
  const loops = clients.map(async (client, at) => {
    for await (const index of client.live.index()) shown[at] = index;
  });
  onTestFinished(async () => {
    for (const client of clients) client.close();
    await Promise.all([...loops, run(10)]);
    vi.useRealTimers().unstubAllGlobals();
    expect([listeners.size, member.streams.size]).toEqual([0, 0]);
  });
  const setHidden = (hidden) => {
    document.hidden = hidden;
    for (const listener of listeners) listener();
    return run(100);
  };
  await run(100);
  return { member, clients, shown, setHidden };
}

test('three tabs stream, the others poll, and one of those takes over from a closed tab', async () => {
  const { member, clients, shown } = await openTabs(fakeLocks());
  await clients[11].commands.add();
  await run(100);
  expect(shown.join('')).toBe('222111111112');
  clients[0].close();
  await run(1100);
  expect([member.streams.size, ...new Set(shown)]).toEqual([3, 2]);
});

test.each([
  ['with', fakeLocks(), 1],
  ['without', undefined, 0],
])(
  '%s locks, hidden tabs give up their streams, and catch up when shown',
  async (_, locks, kept) => {
    const { member, shown, setHidden } = await openTabs(locks);
    await setHidden(true);
    expect(member.streams.size).toBe(kept);
    member.index = 2;
    await setHidden(false);
    expect([...new Set(shown)]).toEqual([2]);
  },
);

test('a poll frees its connection although the timers of hidden tabs are throttled', async () => {
  const { member, shown, setHidden } = await openTabs(undefined);
  const schedule = setTimeout;
  globalThis.setTimeout = (action, delay = 0) => schedule(action, Math.max(delay, 1000));
  try {
    member.index = 2;
    await setHidden(true);
    await run(1000);
  } finally {
    globalThis.setTimeout = schedule;
  }
  expect([member.streams.size, ...new Set(shown)]).toEqual([0, 2]);
});

test('without locks, each stream makes way after a second', async () => {
  const { member } = await openTabs(undefined);
  const first = new Set(member.streams);
  await run(1000);
  expect([...member.streams].filter((one) => !first.has(one))).toHaveLength(12);
});

test('a minute offline heals by itself', async () => {
  const { member, shown } = await openTabs(fakeLocks());
  Object.assign(member, { isOffline: true, index: 2 });
  await run(60_000);
  expect([member.streams.size, ...new Set(shown)]).toEqual([0, 1]);
  member.isOffline = false;
  await run(2100);
  expect([...new Set(shown)]).toEqual([2]);
});
