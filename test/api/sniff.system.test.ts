/**
 * Proves that one port serves the native protocol and another one, told apart by their first bytes
 * however these are split.
 */
import { once } from 'node:events';
import { connect } from 'node:net';
import { connect as connectClient } from 'seedraft/client';
import { afterAll, beforeAll, expect, test } from 'vitest';
import {
  encodeClient,
  FrameDecoder,
  readClientFrame,
  WIRE_VERSION,
} from '../../packages/wire/src/index.ts';
import { ApiCluster } from '../tools/members.ts';
import { exchange } from './raftnode-client.ts';

let cluster: ApiCluster;
let address: string;
/** Another shared port, which waits only briefly for the first request. */
let impatient: string;
const port = (at = address) => Number(at.split(':')[1]);

beforeAll(async () => {
  cluster = await ApiCluster.start('raftnode', 1);
  const [only] = cluster.members;
  const native = only!.node.accept.bind(only!.node);
  const limits = { firstRequest: 200 };
  address = (await cluster.also(only!, 'raftnode', { native })).address;
  impatient = (await cluster.also(only!, 'raftnode', { native, limits })).address;
});
afterAll(() => cluster.stop());

test('a native client and a foreign client share one port', async () => {
  expect(await exchange(port(), { type: 'put', key: 'k', value: 'v' })).toMatchObject({
    data: true,
  });
  const client = await connectClient({ endpoints: [address] });
  expect(await client.kv('default').get('k')).toMatchObject({ value: 'v' });
  await client.close();
});

test('a frame is recognised when it arrives byte by byte', async () => {
  const socket = connect(port(), '127.0.0.1').setNoDelay(true);
  const decoder = new FrameDecoder();
  const welcome = new Promise((resolve) => {
    socket.on('data', (chunk) => {
      const [frame] = decoder.push(chunk).frames;
      if (frame !== undefined) resolve(readClientFrame(frame));
    });
  });
  const hello = { version: WIRE_VERSION, clusterId: '', client: 'test', token: '' };
  for (const byte of encodeClient({ type: 'hello', ...hello })) {
    await new Promise((resolve) => socket.write(Uint8Array.of(byte), resolve));
  }
  expect(await welcome).toMatchObject({ ok: true, message: { type: 'welcome' } });
  socket.destroy();
});

test("a silent client or half a magic number times out; unknown bytes get an error in the port's protocol", async () => {
  for (const bytes of ['', ']', ']\u0001']) {
    const socket = connect(port(impatient), '127.0.0.1');
    if (bytes !== '') socket.write(bytes);
    socket.resume();
    await once(socket, 'close');
  }
  const socket = connect(port(), '127.0.0.1').setEncoding('utf8');
  socket.write('GET / HTTP/1.1\r\n\r\n');
  let whole = '';
  for await (const part of socket) whole += part;
  expect(JSON.parse(whole)).toMatchObject({ code: 'NOT_JSON' });
});
