/**
 * Proves: programs reach nothing real and nothing of each other, and the process behaves as Node's.
 */
import { builtinModules } from 'node:module';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { ALIASES, GLOBALS, MODULES, namesIn } from '../../sim/src/seal/builtin-names.ts';
import { expectLikeNode, inSimulator, onNode } from './project.ts';

const simulate = (text: string, options = {}) => inSimulator({ 'main.mjs': text }, options);
const linesOf = async (text: string, options = {}) => (await simulate(text, options)).lines;

test('every name of every built-in module, and every global, is pure, simulated or refused', async () => {
  const modules = builtinModules
    .map((name) => name.replace(/^node:/, ''))
    .filter((name) => !(name in ALIASES));
  // Strings and numbers are constants, except in `process`.
  const real = onNode({
    'main.cjs': `const names = { globalThis: Object.getOwnPropertyNames(globalThis) };
      for (const name of ${JSON.stringify(['process', ...modules])}) {
        const all = Object.entries(Object.getOwnPropertyDescriptors(require('node:' + name)));
        names[name] ??= all
          .filter(([key, { get, value }]) => name === 'process' || get || Object(value) === value)
          .map(([key]) => key)
          .filter((key) => !['prototype', 'noProcessWarnings'].includes(key));
      }
      require('node:fs').writeFileSync(1, JSON.stringify(names) + '\\n');`,
  });
  const names = JSON.parse(real.lines[0]!) as Record<string, string[]>;
  expect(names.fs).toContain('readFile');

  // What a program gets is a refusal, or else it is pure or simulated.
  const [line] = await linesOf(`const refused = [];
    for (const [name, keys] of Object.entries(${JSON.stringify(names)})) {
      const module = name === 'globalThis' ? globalThis : process.getBuiltinModule('node:' + name);
      for (const key of keys) {
        const isRefused = Object.getOwnPropertyDescriptor(module, key)?.value?.name === 'refuse';
        if (isRefused || !(key in module)) refused.push([name, key]);
      }
    }
    console.log(JSON.stringify(refused));`);
  const unlisted = (JSON.parse(line!) as [string, string][]).filter(
    ([name, key]) =>
      !namesIn((name === 'globalThis' ? GLOBALS : MODULES[name])?.refused).includes(key),
  );
  expect(unlisted).toEqual([]);
});

test('a program has no channel to a parent, although the simulator runs in a forked process', async () => {
  expect(process.connected).toBe(true);
  await expectLikeNode(
    'console.log(process.send, process.disconnect, process.connected, process.channel);',
  );
});

describe('a refusal', () => {
  test('that is not caught ends the run without blaming the program', async () => {
    await expect(
      simulate(`import { execSync } from 'node:child_process'; execSync('ls');`),
    ).rejects.toMatchObject({
      name: 'LimitReached',
      message: expect.stringMatching(
        /^m1 calls child_process\.execSync at main\.mjs:1:48, which is not/,
      ),
    });
  });

  test('reaches the callback of a command that a program can do without', async () => {
    const text = `import { execFile } from 'node:child_process';
      execFile('npm', ['-v'], (error) => console.log(error.code));`;
    expect(await linesOf(text)).toEqual(['ERR_NOT_SIMULATED']);
  });

  test('is kept if it is caught, and whether the program was only starting', async () => {
    const { world } = await simulate(
      `import domain from 'node:domain'; import net from 'node:net'; import v8 from 'node:v8';
      setTimeout(() => { try { domain.create(); } catch {} });
      const server = net.createServer((socket) => {
        try { v8.getHeapSnapshot(); } catch {}
        socket.destroy();
        server.close();
      }).listen(80);
      setTimeout(() => net.connect(80, process.title === 'm1' ? 'm2' : 'm1').on('error', () => {}).resume(), 50);`,
      { machines: 2 },
    );
    const limits = [...world.limits].filter(([message]) => message.startsWith('m1'));
    expect(limits.map(([message, isProbe]) => [message.split(' ')[2], isProbe])).toEqual([
      ['domain.create', true],
      ['v8.getHeapSnapshot', false],
    ]);
  });
});

describe('nothing real reaches a program:', () => {
  test('time', async () => {
    const lines = await linesOf(`import vm from 'node:vm';
      const times = [Date.now(), (0, eval)('Date.now()'), new File([], 'a').lastModified,
        new (new Date().constructor)().getTime(), vm.runInNewContext('Date.now()'),
        (() => {}).constructor('return Date.now()')(), Temporal.Now.instant().epochMilliseconds,
        vm.runInNewContext('Temporal.Now.zonedDateTimeISO().epochMilliseconds')];
      console.log(times.map((time) => new Date(time).toISOString().slice(0, 19)).join());
      console.log(new Intl.DateTimeFormat().format(), new Event('a').timeStamp < 5);`);
    expect(lines).toEqual([Array(8).fill('2027-01-01T00:00:00').join(), '1/1/2027 true']);
  });

  test("the calendar of Temporal, which follows the machine's clock and time zone", async () => {
    const text = `setTimeout(() => console.log(Temporal.Now.timeZoneId(), ...[Temporal.Now.plainDateISO(),
      Temporal.Now.plainDateISO('UTC'), Temporal.Now.plainTimeISO(), Temporal.Now.plainDateTimeISO()]
      .map((one) => String(one).replace(/:\\d\\d(\\.\\d+)?$/, ''))), 90_000);`;
    expect(await linesOf(text, { env: { TZ: 'America/New_York' } })).toEqual([
      'America/New_York 2026-12-31 2027-01-01 19:01 2026-12-31T19:01',
    ]);
  });

  test('the time between two calls that a histogram records', async () => {
    const text = `import { createHistogram } from 'node:perf_hooks';
      const histogram = createHistogram();
      histogram.recordDelta();
      setTimeout(() => console.log(histogram.recordDelta() ?? Math.round(histogram.max / 1e9)), 60_000);`;
    expect(await linesOf(text)).toEqual(['60']);
  });

  test('environment, working directory and arguments', async () => {
    const text = `import path from 'node:path'; import { parseArgs } from 'node:util';
      import { pathToFileURL } from 'node:url';
      console.log((0, eval)('process.env.HOME'), parseArgs({ allowPositionals: true }).positionals);
      process.chdir('/tmp');
      console.log(path.resolve('a'), path.relative('a', '/tmp/b'), pathToFileURL('a').href);`;
    expect(await linesOf(text, { args: ['x'] })).toEqual([
      "undefined [ 'x' ]",
      '/tmp/a ../b file:///tmp/a',
    ]);
  });

  test('paths in stack traces, and ids in promises', async () => {
    const lines = await linesOf(`setTimeout(() => {
      try { setTimeout(); } catch (error) { console.log(error.stack, Promise.resolve(1)); }
      Error.prepareStackTrace = (_, sites) => sites.join();
      console.log(new Error().stack); });`);
    expect(lines.join('\n')).toContain('(file:///project/main.mjs:2:13) Promise {');
    expect(lines.join('\n')).not.toMatch(/packages|async_id/);
  });

  test('random numbers, in keys, signatures and encryption, which stay valid', async () => {
    const text = `import crypto from 'node:crypto'; import assert from 'node:assert'; import vm from 'node:vm';
      const show = (bytes) => console.log(crypto.hash('sha1', Buffer.from(bytes)));
      const data = Buffer.from('data');
      const signed = (hash, { privateKey, publicKey }, options) => {
        const signature = crypto.createSign(hash).update(data).sign({ key: privateKey, ...options });
        assert.ok(crypto.verify(hash, data, { key: publicKey, ...options }, signature));
        show(signature);
      };
      for (const namedCurve of ['P-256', 'secp256k1', 'P-384', 'P-521']) {
        const pair = crypto.generateKeyPairSync('ec', { namedCurve });
        signed('sha256', pair, {});
        signed('sha512', pair, { dsaEncoding: 'ieee-p1363' });
      }
      const rsa = crypto.generateKeyPairSync('rsa', { modulusLength: 1024 });
      for (const saltLength of [-2, -1, 7]) signed('sha256', rsa, { padding: 6, saltLength });
      const sealed = crypto.publicEncrypt({ key: rsa.publicKey, oaepHash: 'sha256' }, data);
      assert.deepEqual(crypto.privateDecrypt({ key: rsa.privateKey, oaepHash: 'sha256' }, sealed), data);
      show(sealed);
      const old = crypto.publicEncrypt({ key: rsa.publicKey, padding: 1 }, data);
      assert.match(crypto.privateDecrypt({ key: rsa.privateKey, padding: 3 }, old).toString('hex'), /^0002.*0064617461$/);
      show(old);
      for (const create of [() => crypto.createECDH('prime256v1'), () => crypto.getDiffieHellman('modp2')]) {
        const [a, b] = [create(), create()];
        const [toB, toA] = [a.generateKeys(), b.generateKeys()];
        assert.deepEqual(a.computeSecret(toA), b.computeSecret(toB));
        show(toB);
      }
      const prime = crypto.generatePrimeSync(64, { bigint: true, safe: true });
      assert.ok(crypto.checkPrimeSync(prime >> 1n));
      console.log(prime, vm.runInNewContext('Math.random()'));
      const how = { name: 'RSA-PSS', hash: 'SHA-256', saltLength: 8, modulusLength: 1024, publicExponent: Uint8Array.of(1, 0, 1) };
      const pair = await crypto.subtle.generateKey(how, false, ['sign', 'verify']);
      const signature = await crypto.subtle.sign(how, pair.privateKey, data);
      assert.ok(await crypto.subtle.verify(how, pair.publicKey, signature, data));
      show(signature);`;
    const first = await linesOf(text);
    expect(first).toHaveLength(17);
    expect(await linesOf(text)).toEqual(first);
    const other = await linesOf(text, { seed: '2' });
    expect(other.filter((line) => first.includes(line))).toEqual([]);
  });

  test.each(['UTC', 'America/New_York', 'Australia/Lord_Howe', 'Asia/Kolkata'])(
    'time zone and locale, which are those of TZ=%s and LANG',
    async (TZ) => {
      // Around the changes to and from daylight saving time.
      const days = fc.constantFrom([2, 14], [3, 4], [9, 3], [10, 7], [6, 1]);
      const local = fc.tuple(days, fc.nat(3), fc.constantFrom(0, 15, 45));
      const samples = (await fc.sample(local, { numRuns: 40 })).map((parts) => parts.flat());
      const text = `for (const [month, day, hour, minute] of ${JSON.stringify(samples)}) {
          const date = new Date(2027, month, day, hour, minute);
          console.log(+date, date.toString().split('(')[0], date.getDay(), date.getTimezoneOffset(), date.toLocaleString());
          const iso = date.toISOString();
          const texts = [iso, iso.slice(0, 10), iso.slice(0, 19), date.toDateString(), date.toString(), date.toUTCString()];
          console.log(texts.map(Date.parse).join(), date.setHours(minute), date.setDate(0), date.getMonth());
        }
        console.log((1234.5).toLocaleString(), new Intl.NumberFormat('xx').format(0.5), new Date(NaN).getHours());
        console.log(Intl.DateTimeFormat().resolvedOptions().timeZone, 'ä'.localeCompare('z'));
        const instant = Temporal.Instant.fromEpochMilliseconds(0);
        const zoned = instant.toZonedDateTimeISO(Temporal.Now.zonedDateTimeISO().timeZoneId);
        console.log(zoned.offset, instant.toLocaleString(), zoned.toLocaleString(), zoned.toPlainDate().toLocaleString());`;
      await expectLikeNode(text, {
        env: { TZ, LANG: TZ === 'UTC' ? 'en_US.UTF-8' : 'sv_SE.UTF-8' },
      });
    },
  );
});

describe('machines and runs do not share', () => {
  test('globals, modules, channels or settings', async () => {
    const text = `import { channel, subscribe } from 'node:diagnostics_channel';
      import { EventEmitter } from 'node:events'; import os from 'node:os'; import util from 'node:util';
      const seen = () => [typeof mine, typeof fetch, util.mine, EventEmitter.defaultMaxListeners, Error.stackTraceLimit, typeof Math.random()].join();
      console.log(seen());
      const name = os.hostname();
      globalThis.mine = util.mine = globalThis.fetch = name;
      EventEmitter.defaultMaxListeners = Error.stackTraceLimit = Number(name[1]);
      Math.random = () => name;
      subscribe('names', (other) => console.log(name, 'hears', other, mine, fetch, seen()));
      setTimeout(() => channel('names').publish(name), 10 * name[1]);`;
    for (const _ of [1, 2]) {
      const { lines, world } = await simulate(text, { machines: 2 });
      expect(lines).toEqual([
        'undefined,function,,10,10,number',
        'undefined,function,,10,10,number',
        'm1 hears m1 m1 m1 string,string,m1,1,1,string',
        'm2 hears m2 m2 m2 string,string,m2,2,2,string',
      ]);
      expect(world.sharedChanges.names).toEqual([]);
    }
    expect('mine' in globalThis).toBe(false);
  });

  test('the implicit globals that sloppy-mode code creates by assignment', async () => {
    const text = `const name = require('os').hostname();
      console.log(typeof plain, typeof URL, typeof Buffer, typeof onThis, typeof declared);
      try { plain; } catch (error) { console.log(error.message); }
      plain = both = gone = name;
      globalThis.both += '!';
      [listed] = [name];
      for (key in { [name]: 1 });
      (function () { this.onThis = name; })();
      (0, eval)('var declared = "' + name + '"');
      new Function('value', 'generated = value')(name);
      URL = Buffer = name;
      try { (function () { 'use strict'; never = 1; })(); } catch (error) { console.log(error.name); }
      setTimeout(async () => { await null; late = name; if (name === 'm1') delete gone; }, 100);
      setTimeout(() => {
        console.log(plain, both, listed, key, onThis, declared, generated, URL, Buffer, late, global.plain, typeof gone);
      }, 200 * name[1]);`;
    const start = [
      'undefined function function undefined undefined',
      'plain is not defined',
      'ReferenceError',
    ];
    for (const _ of [1, 2]) {
      const { lines, world } = await inSimulator({ 'main.cjs': text }, { machines: 2 });
      expect(lines).toEqual([
        ...start,
        ...start,
        'm1 m1! m1 m1 m1 m1 m1 m1 m1 m1 m1 undefined',
        'm2 m2! m2 m2 m2 m2 m2 m2 m2 m2 m2 string',
      ]);
      expect(world.sharedChanges.names).toEqual([]);
    }
    expect([typeof URL, typeof Buffer, 'plain' in globalThis]).toEqual([
      'function',
      'function',
      false,
    ]);
  });

  test('prototypes between runs, and a change to them is named', async () => {
    const text = `import { Readable } from 'node:stream';
      console.log([].count, typeof Readable.prototype.pipe, typeof stray);
      Array.prototype.count = 1;
      delete Readable.prototype.pipe;
      (0, eval)('stray = 1');`;
    for (const _ of [1, 2]) {
      const { lines, world } = await simulate(text);
      expect(lines).toEqual(['undefined function undefined']);
      // The name of a class depends on the module that loaded it first.
      const names = world.sharedChanges.names.map((name) => name.replace(/^.*(?=Readable)/, ''));
      expect(names.sort()).toEqual(['Array.prototype.count', 'Readable.prototype.pipe']);
    }
  });
});

describe('as on Node,', () => {
  test('a callback has the async context in which it was set up', () =>
    expectLikeNode(`import { AsyncLocalStorage } from 'node:async_hooks'; import crypto from 'node:crypto';
      import zlib from 'node:zlib';
      const storage = new AsyncLocalStorage();
      const starts = [setImmediate, setTimeout, (done) => crypto.pbkdf2('a', 'b', 1, 8, 'sha1', done), (done) => zlib.gzip('a', done)];
      for (const [at, start] of starts.entries()) {
        console.log(await storage.run(at, () => new Promise((done) => start(() => done(storage.getStore())))));
      }
      setTimeout(() => storage.enterWith('other'), 1);
      setTimeout(() => console.log(storage.getStore()), 2);`));

  test.each([
    `try { process.exit(3); } catch { console.log('caught'); process.exit(1); } finally { console.log('finally'); }`,
    `process.on('exit', (code) => { console.log(code); process.exitCode = 4; }); Promise.resolve().then(() => console.log('late')); process.exit();`,
    `import { setTimeout as sleep } from 'node:timers/promises';
      AbortSignal.timeout(50_000); sleep(50_000, 0, { ref: false }).then(() => console.log('held'));
      const cleared = setTimeout(() => console.log('revived'), 1); clearTimeout(cleared); cleared.refresh();
      setInterval(function () { console.log('once'); clearInterval(this); }, 1);
      setTimeout(() => console.log('held'), 40_000).unref();`,
    `process.env.N = 3; process.stdout.write('a'); process.stdout.write(typeof process.env.N + '\\n');
      process.once('beforeExit', () => setTimeout(console.log, 1, 'again'));`,
  ])('a program ends: %#', (text) => expectLikeNode(text));

  test('temporary files, blobs and instants come from the files of the machine', () =>
    expectLikeNode(`import fs, { mkstempSync, openAsBlobSync } from 'node:fs'; import { promisify } from 'node:util';
      const { path, fd } = mkstempSync('a-');
      fs.writeSync(fd, 'text');
      fs.utimesSync(path, 1, 2.5);
      console.log(path.length, fs.fstatSync(fd).mode, await openAsBlobSync(path).text());
      console.log(String(fs.statSync(path).mtimeInstant), String(fs.statSync(path, { bigint: true }).mtimeInstant));
      console.log(Object.keys(await promisify(fs.mkstemp)('b-')), Buffer.isBuffer(mkstempSync(Buffer.from('c')).path));
      const { handle } = await fs.promises.mkstemp('d-');
      console.log((await handle.write('abc')).bytesWritten, await handle.close());
      await fs.promises.mkstemp('none/e-').catch((error) => console.log(error.message.slice(0, 50)));`));

  test('bounded channels, added capture callbacks and synchronous UDP calls work', () =>
    expectLikeNode(`import { boundedChannel, subscribe } from 'node:diagnostics_channel';
      import dgram from 'node:dgram'; import net from 'node:net';
      subscribe('tracing:job:end', (context) => console.log('end', context));
      boundedChannel('job').run({ id: 1 }, () => console.log(net.getDefaultAutoSelectFamilyAttemptTimeout()));
      process.on('uncaughtException', (thrown) => console.log('listener', thrown));
      process.addUncaughtExceptionCaptureCallback((thrown) => thrown === 'captured');
      const [one, other] = [dgram.createSocket('udp4'), dgram.createSocket('udp4')];
      other.connectSync(one.bindSync({ address: '127.0.0.1' }).port, '127.0.0.1');
      other.send('hello');
      one.on('message', (bytes) => {
        console.log(String(bytes));
        one.close(); other.close();
        for (const thrown of ['captured', 'other']) setImmediate(() => { throw thrown; });
      });`));

  test('Web Locks take turns, also between threads, and sessionStorage keeps texts', () =>
    expectLikeNode(`import { once } from 'node:events'; import { Worker } from 'node:worker_threads';
      const { locks } = navigator;
      const gate = Promise.withResolvers(), abort = new AbortController(), order = [];
      const take = (name, options) => locks.request('a', options, (lock) => {
        order.push(name + ' ' + lock?.mode);
        return gate.promise;
      }).catch((error) => error.name);
      const all = [take(1, { mode: 'shared' }), take(2, { mode: 'shared' }), take(3, { signal: abort.signal }), take(4, {})];
      await new Promise(setImmediate);
      console.log(await locks.request('a', { ifAvailable: true }, (lock) => lock), order, (await locks.query()).pending.length);
      abort.abort();
      console.log(await locks.request('a', { steal: true }, ({ name }) => name));
      gate.resolve('done');
      console.log(await Promise.all(all), order);

      const holder = "navigator.locks.request('b', () => new Promise(() => require('worker_threads').parentPort.on('message', () => {}).postMessage(1)))";
      const worker = new Worker(holder, { eval: true, name: 'holder' });
      await once(worker, 'message');
      console.log(worker.threadName, await locks.request('b', { ifAvailable: true }, (lock) => lock));
      await worker[Symbol.asyncDispose]();
      console.log(await locks.request('b', ({ name }) => name));

      sessionStorage.setItem('a', 1);
      sessionStorage.b = {};
      delete sessionStorage.a;
      console.log({ ...sessionStorage }, sessionStorage.length, sessionStorage.getItem('a'), sessionStorage instanceof Storage, typeof localStorage);`));

  test('an HTTP agent closes an idle socket on which bytes arrive', () =>
    expectLikeNode(`import { once } from 'node:events'; import http from 'node:http';
      let peer;
      const server = http.createServer((request, response) => { peer = request.socket; response.end(); });
      await once(server.listen(0, '127.0.0.1'), 'listening');
      const [response] = await once(http.get({ host: '127.0.0.1', port: server.address().port }), 'response');
      const { socket } = response;
      response.resume();
      await once(socket, 'free');
      peer.write('stray');
      await once(socket.on('timeout', () => console.log('timeout')).ref(), 'close');
      console.log(socket.readableLength);
      server.close();`));

  test('a library finds its caller, as pino does', () =>
    expectLikeNode(`import util from 'node:util';
      const callers = () => util.getCallSites?.(2).map((site) => [site.scriptName, site.lineNumber]);
      console.log(String(callers()));`));

  test('time passes while a loop waits for it', () =>
    expectLikeNode(`const until = Date.now() + 30; while (Date.now() < until);
      let isDue = false; setTimeout(() => { isDue = true; }, 30);
      while (!isDue) await new Promise(setImmediate);
      console.log(Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20), performance.now() >= 70);`));

  // Node leaves the order of timeouts and immediates open, so each program has one of the two.
  test.each(['setImmediate', 'setTimeout'])(
    'generated callbacks with %s run in the same order',
    async (set) => {
      const { calls } = fc.letrec<{ calls: string; call: string }>((tie) => ({
        calls: fc.array(tie('call'), { maxLength: 4 }).map((all) => all.join('')),
        call: fc.oneof(
          { maxDepth: 3 },
          fc.nat(99).map((number) => `log(${number});`),
          fc.nat(5).map((at) => `clear(timers[${at}]);`),
          ...[
            'timers.push(set(F));',
            'timers.push(set(F));',
            'process.nextTick(F);',
            'queueMicrotask(F);',
            'Promise.resolve().then(F);',
          ].map((call) =>
            fc
              .tuple(fc.nat(99), tie('calls'))
              .map(([id, inner]) => call.replace('F', `() => { log(${id}); ${inner} }`)),
          ),
        ),
      }));
      const programs = await fc.sample(calls, { numRuns: 150 });
      await expectLikeNode(`for (const program of [${programs.map((body) => `(set, clear, log, timers) => { ${body} }`).join()}]) {
        const order = [];
        await new Promise((done) => setImmediate(() => {
          program(${set}, ${set.replace('set', 'clear')}, (id) => order.push(id), []);
          const finish = (turns) => ${set}(() => (turns > 0 ? finish(turns - 1) : done()));
          finish(5);
        }));
        console.log(order.join());
      }`);
    },
  );
});

test('seeds explore what Node leaves open: timers against immediates, and work of the thread pool', async () => {
  const text = `import crypto from 'node:crypto';
    const order = [];
    setTimeout(() => order.push('timer'), 0); setImmediate(() => order.push('immediate'));
    for (const name of ['a', 'b']) crypto.pbkdf2(name, 'salt', 1, 8, 'sha1', () => order.push(name));
    process.on('exit', () => console.log(order.filter((one) => one.length > 1)[0], order.find((one) => one.length === 1)));`;
  const outcomes = new Set<string>();
  for (let seed = 1; seed <= 24; seed += 1)
    outcomes.add((await linesOf(text, { seed: `${seed}` }))[0]!);
  expect([...outcomes].sort()).toEqual(['immediate a', 'immediate b', 'timer a', 'timer b']);
});

test('a derived key depends on every argument, also if it was derived before', () =>
  expectLikeNode(`import crypto from 'node:crypto';
    import { promisify } from 'node:util';
    const [password, options] = [Buffer.from('a'), { N: 2 }];
    const print = async (name, ...rest) =>
      console.log((await promisify(crypto[name])(password, 'salt', ...rest)).toString('hex'));
    await print('pbkdf2', 1, 8, 'sha1');
    await print('pbkdf2', 2, 8, 'sha1');
    for (const change of [() => {}, () => (options.N = 4), () => password.fill('b')]) {
      change();
      await print('scrypt', 8, options);
    }`));

test("an error that a listener has handled is not blamed on its 'error' event", () =>
  expect(
    simulate(`import EventEmitter from 'events';
      const error = new Error('lost');
      new EventEmitter().on('error', () => {}).emit('error', error);
      setTimeout(() => Promise.reject(error), 2000);`),
  ).rejects.toThrow(/^(?!.*Emitted as).*comes from the EventEmitter/s));

test.each([
  [
    `class Ledger extends EventEmitter {}
    const ledger = new Ledger();
    net.connect(81).on('error', (error) => ledger.emit('error', error));`,
    /event on Ledger.*emitted\n.*main\.mjs:4:.*Ledger was created.*main\.mjs:3:/s,
  ],
  ['\nnet.connect(81);', /event on Socket.*\nThe Socket was created\n.*main\.mjs:3:/],
  ['\nnew Pool();', /event on Pool.*The Pool was created\n.*main\.mjs:3:\d+$/s],
])(
  "an unhandled 'error' event names its emitter and the user's lines: %#",
  async (text, message) => {
    const files = {
      'main.mjs': `import EventEmitter from 'events'; import net from 'net'; import Pool from 'pool';\n${text}`,
      'node_modules/pool/index.js': `module.exports = class Pool extends require('events') {
      constructor() { super(); setTimeout(() => this.emit('error', 'no Error')); } };`,
    };
    await expect(inSimulator(files)).rejects.toThrow(message);
  },
);
