/** Proves that the client for browsers works through proxies, and refuses URLs that cannot work. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import { connect } from 'seedraft/browser';
import { expect, onTestFinished, test } from 'vitest';

test('a charset that a proxy has added changes nothing', async () => {
  const proxy = createServer((request, response) => {
    const [type, body] =
      request.url === '/live'
        ? ['text/event-stream', 'id: 3\ndata: {"at":0,"result":2}\n\n']
        : ['application/json', '{"result":1}'];
    response.writeHead(200, { 'content-type': `${type}; charset=utf-8`, 'seedraft-index': 3 });
    response.end(body);
  }).listen(0, '127.0.0.1');
  await once(proxy, 'listening');
  onTestFinished(() => proxy.close());

  const client = connect({ urls: [`http://127.0.0.1:${proxy.address().port}`] });
  expect(await client.commands.add()).toBe(1);
  const counts = client.live.count();
  expect((await counts.next()).value).toBe(2);
  await counts.return();
});

test('a URL without its scheme is refused at once, and a path of the page is not', () => {
  for (const url of ['localhost:8080', '127.0.0.1:8080', 'ws://a.example', undefined])
    expect(() => connect({ urls: ['/api', url] }), url).toThrow('must begin with http://');
  for (const url of ['', '/api', 'HTTPS://a.example'])
    expect(connect({ urls: [url] })).toBeTruthy();
});
