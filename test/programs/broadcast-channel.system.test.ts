/** Proves: `BroadcastChannel` behaves as on Node within a host, and reaches no other host. */
import { expect, test } from 'vitest';
import { inSimulator, onNode } from './project.ts';

test('BroadcastChannel and other globals that libraries detect behave as on Node', async () => {
  const files = {
    'main.mjs': `import { AsyncLocalStorage } from 'node:async_hooks';
      import { once } from 'node:events';
      import threads from 'node:worker_threads';
      const attempt = (run) => { try { run(); } catch (error) { console.log(error.name, error.code); } };
      if (threads.isMainThread) {
        const storage = new AsyncLocalStorage();
        const [a, b, c] = [1, 2, 3].map((n) => storage.run(n, () => new BroadcastChannel('room')));
        const other = new threads.BroadcastChannel(7).unref();
        other.onmessage = () => console.log('another name');
        console.log(other, a instanceof threads.BroadcastChannel, a instanceof EventTarget, a.onmessage);
        for (const one of [a, b, c])
          one.onmessage = (event) => console.log(storage.getStore(), event.data, event.target === one, event instanceof MessageEvent);
        const value = new Map([[1, 2]]);
        a.postMessage(value);
        value.clear();
        c.postMessage('from c');
        b.postMessage('from b');
        await once(c, 'message');
        await once(c, 'message');

        a.postMessage('taken');
        console.log(threads.receiveMessageOnPort(b), threads.receiveMessageOnPort(b));
        c.close();
        b.close();
        attempt(() => c.postMessage(1));
        attempt(() => a.postMessage());
        attempt(() => a.postMessage(() => {}));
        attempt(() => new BroadcastChannel());

        a.onmessage = ({ data }) => { console.log(data); a.postMessage('stop'); };
        await once(new threads.Worker(new URL(import.meta.url)), 'exit');
        a.close();

        const url = URL.createObjectURL(new Blob(['blob']));
        console.log(await (await fetch(url)).text());
        URL.revokeObjectURL(url);
        console.log(await fetch(url).catch(() => 'revoked'));
        if (globalThis.navigator) console.log(navigator instanceof Navigator, typeof navigator.platform);
      } else {
        const channel = new BroadcastChannel('room');
        channel.addEventListener('message', () => channel.close());
        channel.postMessage('from the worker');
      }`,
  };
  const { lines, code } = await inSimulator(files);
  expect({ lines, code }).toEqual(onNode(files));
  expect(lines).toContain('from the worker');
});

test('a BroadcastChannel message does not reach other hosts', async () => {
  const { lines } = await inSimulator(
    {
      'main.mjs': `const [one, other] = [new BroadcastChannel('room').unref(), new BroadcastChannel('room').unref()];
        other.onmessage = ({ data }) => console.log(process.title, data);
        setTimeout(() => one.postMessage(process.title), 50);
        setTimeout(() => {}, 500);`,
    },
    { machines: 2 },
  );
  expect(lines.sort()).toEqual(['m1 m1', 'm2 m2']);
});
