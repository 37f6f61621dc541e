/** Proves: calls that changed in recent versions of Node, and the members of objects, are Node's. */
import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { namesIn } from '../../sim/src/index.ts';
import { expectLikeNode, inSimulator, onNode } from './project.ts';

/** Imports `env.base()`, and exports `next()`, which adds 1 to it, and the global `answer`. */
const WASM = Buffer.from(
  '0061736d010000000105016000017f021201092e2f656e762e6d6a73046261736500000302010006060' +
    '17f00412a0b071102046e657874000106616e7377657203000a09010700100041016a0b',
  'hex',
);

/** Each outcome is printed: a value, or an error that is thrown or rejected. */
const outcomesOf = (...calls: string[]): string => `
  const [crypto, dns, fs, net, threads] =
    ['crypto', 'dns', 'fs', 'net', 'worker_threads'].map((name) => process.getBuiltinModule(name));
  const { once } = process.getBuiltinModule('events');
  const { promisify } = process.getBuiltinModule('util');
  const show = (how) => (error) => console.log(how, error.name, error.code, error.message);
  for (const call of [${calls.map((call) => `() => ${call}`).join(',\n')}]) {
    try {
      await Promise.resolve(call()).then(console.log, show('rejects'));
    } catch (error) {
      show('throws')(error);
    }
  }`;

describe('as on Node:', () => {
  test('files', () =>
    expectLikeNode(
      outcomesOf(
        `void fs.mkdirSync('a/b', { recursive: true })`,
        `fs.rmdirSync('a', { recursive: true })`,
        `fs.rmdir('a', { recursive: false }, () => {})`,
        `fs.promises.rmdir('a', { recursive: true })`,
        `fs.promises.stat('none', { throwIfNoEntry: false })`,
        `fs.promises.lstat('none', { throwIfNoEntry: false })`,
        `promisify(fs.stat)('none', { throwIfNoEntry: false })`,
        `fs.promises.stat('a', { signal: AbortSignal.abort() })`,
        `fs.symlinkSync('a', 'link', 'folder')`,
        `(fs.mkdirSync('d'), fs.promises.cp('a', 'd', { recursive: true, force: false, errorOnExist: true }))`,
        `(fs.mkdirSync('c'), fs.symlinkSync('../a', 'c/link'))`,
        `fs.readdirSync('c', { recursive: true, withFileTypes: true }).map(({ name }) => name)`,
      ),
    ));

  test('the network', () =>
    expectLikeNode(
      outcomesOf(
        'new net.Socket().setTypeOfService(16).getTypeOfService()',
        'new net.Socket({ typeOfService: 8 }).getTypeOfService()',
        'new net.Socket().setTypeOfService(256)',
        'new Promise((done) => new net.Socket().end(done))',
        `dns.lookup('', () => {})`,
        `dns.promises.lookup('')`,
        `dns.promises.lookup('a\\0')`,
      ),
    ));

  test('a closing HTTP server ends a connection without a request, but not one with a part of it', () =>
    expectLikeNode(`import { once } from 'node:events'; import http from 'node:http'; import net from 'node:net';
      const server = http.createServer((_, response) => response.end()).listen(0, '127.0.0.1');
      await once(server, 'listening');
      const connect = () => net.connect(server.address().port, '127.0.0.1');
      const silent = connect();
      await once(server, 'connection');
      const slow = connect();
      slow.write('GET / HTTP/1.0\\r\\n');
      await once((await once(server, 'connection'))[0], 'data');
      server.close();
      await once(silent, 'close');
      console.log(String(await once(slow.end('\\r\\n'), 'data')).slice(0, 15));`));

  test('cryptography', () =>
    expectLikeNode(
      `const { privateKey: key } = process.getBuiltinModule('crypto').generateKeyPairSync('rsa', { modulusLength: 2048 });
      const oaep = { key, oaepHash: 'sha256', mgf1Hash: 'sha1', oaepLabel: 'ab', encoding: 'hex' };
      ${outcomesOf(
        `crypto.privateDecrypt(oaep, crypto.publicEncrypt(oaep, 'c0ffee'))`,
        'crypto.privateDecrypt(key, crypto.publicEncrypt(key, Uint16Array.of(258)))',
        'crypto.getRandomValues(new Uint8Array(65_536)).length',
        'crypto.getRandomValues(new Uint16Array(32_769))',
        'crypto.getRandomValues(new Float32Array(1))',
      )}`,
    ));

  test('the process', () =>
    expectLikeNode(
      `const [kept, dropped] = [{ name: 'kept' }, {}];
      process.on('uncaughtException', ({ code, message }, origin) => console.log(code, message, origin));
      ${outcomesOf(
        'structuredClone({ env: process.env }).env.A',
        'structuredClone(new Proxy({}, {})).A',
        'threads.receiveMessageOnPort(null)',
        '(threads.markAsUntransferable(kept), threads.isMarkedAsUntransferable(kept))',
        'void process.finalization.register(kept, console.log)',
        'void process.finalization.registerBeforeExit(kept, console.log)',
        'void process.finalization.register(dropped, console.log)',
        'process.finalization.unregister(dropped)',
        'process.cpuUsage({ user: -1 })',
        `new Promise((done) => (Promise.reject('text'), setTimeout(done, 5)))`,
        `Object.keys(globalThis).filter((name) => name.startsWith('__zod'))`,
        `process.getBuiltinModule('module').createRequire(import.meta.url)('node:none')`,
      ).replace("'throws')(error)", "'throws')({ name: error.name, code: error.code })")}`,
      { env: { A: 'a' } },
    ));

  test('threads that run text, among ES modules', () => {
    const answerOf = (code: string, options: string): string =>
      `once(new threads.Worker(${code}, ${options}), 'message')`;
    const script = `const module = require('node:worker_threads'); module.parentPort.postMessage([module.workerData.A, __filename])`;
    const module = `import { parentPort } from 'node:worker_threads'; parentPort.postMessage(await typeof require)`;
    const main = outcomesOf(
      answerOf(JSON.stringify(script), '{ eval: true, workerData: process.env }'),
      answerOf(JSON.stringify(module), '{ eval: true }'),
      answerOf(`new URL("data:text/javascript,${module}")`, '{}'),
      answerOf(`new URL("data:text/javascript;base64,${btoa(module)}")`, '{}'),
    );
    const files = { 'main.js': main, 'package.json': '{ "type": "module" }' };
    return expectLikeNode(files, { env: { A: 'a' } });
  });

  test('the files of a thread stay open if it does not track them', () =>
    expectLikeNode(`import { once } from 'node:events'; import fs from 'node:fs'; import { Worker } from 'node:worker_threads';
      const code = "require('worker_threads').parentPort.postMessage(require('fs').openSync('main.mjs'))";
      const worker = new Worker(code, { eval: true, trackUnmanagedFds: false });
      const [[fd]] = await Promise.all([once(worker, 'message'), once(worker, 'exit')]);
      console.log(fs.fstatSync(fd).isFile());`));

  test.each(['main.mjs', 'main.mts'])('WebAssembly is imported by %s', (name) =>
    expectLikeNode({
      [name]: `import source compiled from './next.wasm';
        import source from './env.mjs';
        console.log(source, WebAssembly.Module.exports(compiled), compiled === await import.source('./next.wasm'));
        const { next, answer } = await import('./next.wasm');
        console.log(next(), answer);
        await import.source('./env.mjs').catch((error) => console.log(error.code));`,
      'env.mjs': `export const base = () => 6; export default 'env';`,
      'next.wasm': WASM,
    }),
  );
});

/** `-name` is missing in the simulator, and `+name` is there although Node lacks it. */
const TIMER = '+delay +fire +generation +isInterval +wait';
const KNOWN_DIFFERENCES: Readonly<Record<string, string>> = {
  'a file handle': '-getAsyncId',
  'a monitor of the event loop': '+add +record +recordCorrected +recordDelta +subtract',
  'a timeout': TIMER,
  'an immediate': `${TIMER} +[toPrimitive] +close +refresh`,
  'module.Module': '+paths',
  'perf_hooks.PerformanceObserver': '+add',
  // The real process is started with `--no-warnings`.
  process: '+mainModule -noProcessWarnings',
  'worker_threads.MessagePort':
    '+listeners +moveTo +prependListener +prependOnceListener +rawListeners',
};

test('modules, classes and objects have the members that they have on Node', async () => {
  const files = { 'main.mjs': readFileSync(new URL('members-of-objects.js', import.meta.url)) };
  const [real, simulated] = [onNode(files), await inSimulator(files)].map(
    ({ lines }) => JSON.parse(lines.find((line) => line[0] === '{')!) as Record<string, string[]>,
  );
  expect(simulated!['a client socket']).toContain('setKeepAlive');

  const differences = Object.entries(simulated!).flatMap(([label, names]) => {
    const [own, ofNode] = [new Set(names), new Set(real![label])];
    const missing = [...ofNode.difference(own)].map((name) => `${label}: -${name}`);
    return [...missing, ...[...own.difference(ofNode)].map((name) => `${label}: +${name}`)];
  });
  const known = Object.entries(KNOWN_DIFFERENCES).flatMap(([label, names]) =>
    namesIn(names).map((name) => `${label}: ${name}`),
  );
  expect(differences.sort()).toEqual(known.sort());
});
