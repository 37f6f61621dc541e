/**
 * Proves that wrong options, directories, credentials and bytes get an error, and harm no member.
 */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect as dial } from 'node:net';
import path from 'node:path';
import * as fc from 'fast-check';
import { createNode } from 'seedraft';
import { encode } from 'seedraft/codec';
import { expect, test } from 'vitest';
import { encodeFrame, FRAME_KIND } from '../../packages/wire/src/index.ts';
import { until } from '../tools/until.ts';
import { clusterOf } from './cluster.ts';

const pem = (name) => readFileSync(new URL(`../node/certificates/${name}`, import.meta.url));
const tls = (name) => ({
  tls: { cert: pem(`${name}.pem`), key: pem(`${name}.key`), ca: pem('ca.pem') },
});
const secret = (letter) => ({ secret: letter.repeat(16) });

test.each([
  [{ name: 'n3' }, 'must be one of n1, n2'],
  [{ members: { n1: 'localhost:1' } }, 'runs on 2 members, but 1 are given'],
  [{ members: { n1: 'localhost:1', b: 'localhost:2' } }, 'must be named n1, n2'],
  [{ members: { n1: 'localhost:1', n2: 'localhost:1' } }, 'the same address'],
  [{ members: { n1: 'localhost:1', n2: 'localhost' } }, 'n2 must be host:port'],
  [{ listen: '0.0.0.0:1' }, 'anyone could act as a member'],
  [{ secret: 'short' }, 'at least 16 characters'],
  [{ secrets: 'x' }, 'secrets is unknown'],
  [{ insecure: 'false' }, 'must be of type boolean'],
  [{ bootstrap: false }, 'holds no member. Is its volume mounted?'],
])('%j is refused', async (options, message) => {
  await expect((await clusterOf(2)).serve('n1', options)).rejects.toThrow(message);
});

test('a directory serves one member at a time, and always the same', async () => {
  const { serve, folder, members, protocol } = await clusterOf(2);
  const codeOf = (start) => start.catch(({ code }) => code);
  const [node, data] = [await serve('n1'), path.join(folder, 'n1')];
  expect(await codeOf(serve('n1'))).toBe('DIRECTORY_LOCKED');
  expect(await codeOf(serve('n2', { listen: members.n1 }))).toBe('PORT_TAKEN');
  expect(await codeOf(serve('n2', { data: folder }))).toBe('DIRECTORY_NOT_EMPTY');
  await node.stop();
  expect(await codeOf(serve('n2', { data }))).toBe('IDENTITY_MISMATCH');
  expect(await codeOf(createNode({ id: 1, address: members.n1, data }))).toBe('IDENTITY_MISMATCH');
  protocol.member = () => JSON.parse('{');
  expect(await codeOf(serve('n1'))).toBe('MACHINE_ERROR');
  protocol.name = 'another';
  expect(await codeOf(serve('n1'))).toBe('IDENTITY_MISMATCH');
});

test.each([
  [0, 'n2 error no connection to n1 .* knows n2 with another data directory'],
  [1, 'n2 info connected to n1[^]*n2 info connected to n1'],
])('a member that has lost its disk, with mayLose %i', async (mayLose, line) => {
  const { serve, connect, seen, folder, log } = await clusterOf(2, undefined, { mayLose });
  const nodes = [await serve('n1'), await serve('n2')];
  await until('a link', () => log().includes('n2 info connected'));
  await Promise.all(nodes.map((node) => node.stop()));
  await serve('n1');
  await serve('n2', { data: path.join(folder, 'new') });
  await (await connect()).call({ f: 'read', to: 'n2' });
  expect(seen('Request').map(({ name }) => name)).toEqual([mayLose ? 'n2' : 'n1']);
  expect(log()).toMatch(new RegExp(line));
});

test.each([
  ['head', 'head-1'],
  ['copy', 'copy-1'],
])(
  'with mayLose for the role %s, a request to a copy that has lost its disk reaches %s',
  async (role, reached) => {
    const options = { roles: { head: 1, copy: 1 }, mayLose: { [role]: 1 } };
    const {
      serve,
      connect,
      seen,
      folder,
      log,
      members: { n1, n2 },
    } = await clusterOf(2, undefined, options);
    const members = { 'head-1': n1, 'copy-1': n2 };
    const nodes = [await serve('head-1', { members }), await serve('copy-1', { members })];
    await until('a link', () => log().includes('copy-1 info connected'));
    await Promise.all(nodes.map((node) => node.stop()));
    await serve('head-1', { members });
    await serve('copy-1', { members, data: path.join(folder, 'new') });
    await (await connect({ members })).call({ f: 'read', to: 'copy-1' });
    expect(seen('Request').map(({ name }) => name)).toEqual([reached]);
  },
);

test.each([
  ['the secrets differ', secret('a'), secret('b')],
  ['only one end has a secret', secret('a'), {}],
  ['the certificate is not trusted', tls('member'), tls('stranger')],
  ['does not use TLS', {}, tls('member')],
  ['only one end uses TLS', tls('member'), {}],
])('%s', async (message, right, wrong) => {
  const {
    serve,
    connect,
    log,
    members: { n1 },
  } = await clusterOf(2);
  await serve('n1', right);
  await serve('n2', wrong);
  await expect.poll(log).toMatch(new RegExp(`n2 error no connection to n1 .*${message}`));
  const call = async (options) =>
    (await connect({ members: { n1 }, ...options })).call({ f: 'echo', input: 1 });
  await expect(call(wrong)).rejects.toThrow(message);
  await expect(call({ ...right, members: { n2: n1 } })).rejects.toThrow(
    'n1 listens at the address given for n2',
  );
  expect(await call(right)).toBe(1);
});

test('no bytes stop a member, or use up its numbers', async () => {
  const { serve, connect, port, log, seen } = await clusterOf(2);
  await serve('n1');
  const send = async (...frames) => {
    const socket = dial(port, '127.0.0.1').end(Buffer.concat(frames)).resume();
    await once(socket, 'close').catch(() => {});
  };
  const packet = (value) => encodeFrame(FRAME_KIND.packet, encode(value));
  const hello = (from, cluster = 'echo (n1, n2)') =>
    packet({
      type: 'hello',
      version: 1,
      from,
      cluster,
      incarnation: '',
      authentication: 'open',
      nonce: encode(0),
    });
  const note = packet({ type: 'message', message: encode({ type: 'Note' }) });

  await send(Buffer.from('GET / HTTP/1.1\r\n\r\n'));
  await send(hello('').with(20, 0));
  await send(hello('n2', 'other (n1, n2)'), note);
  expect(log()).toMatch(/speaks HTTP.*\n(.*\n)*.*damaged on the way\n(.*\n)*.*is no peer of n1/i);
  await send(hello(''), note);
  await send(hello('n2'), note);
  await send(hello(''), packet({ type: 'reserve', tag: 1, after: Number.MAX_SAFE_INTEGER }));

  const bytes = fc.oneof(fc.uint8Array(), fc.jsonValue().map(encode));
  const type = fc.constantFrom('hello', 'message', 'request', 'reserve', 'output', 'toString');
  const [number, text] = [fc.maxSafeNat(), fc.string()];
  const fields = {
    type,
    tag: number,
    after: number,
    operation: number,
    client: text,
    f: text,
    input: bytes,
    message: bytes,
  };
  const frame = fc.oneof(
    fc.record(fields).map(packet),
    fc.jsonValue().map(packet),
    fc.tuple(fc.nat(32), bytes).map((one) => encodeFrame(...one)),
  );
  const start = fc.constantFrom(hello(''), hello('n2'), new Uint8Array(0));
  for (const frames of await fc.sample(fc.tuple(start, frame, frame), { numRuns: 200 }))
    await send(...frames);

  expect(seen('Receive')).toHaveLength(1);
  expect(await (await connect()).call({ f: 'echo', input: 1 })).toBe(1);
});
