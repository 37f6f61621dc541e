/**
 * Proves: `fs` behaves as on Node where generated calls do not reach, and the project is mounted.
 */
import fs from 'node:fs';
import { describe, expect, test } from 'vitest';
import { type Files, inSimulator, onNode } from '../project.ts';

const HEAD = `import fs from 'node:fs'; import fsp from 'node:fs/promises'; import { once } from 'node:events';
  const { log } = console;
  const codeOf = async (run) => { try { await run(); } catch ({ code }) { return code; } };\n`;

const PROJECT: Files = { 'lib/a.txt': 'a', 'lib/deep/b.txt': 'b', shortcut: { link: 'lib' } };
const filesOf = (text: string): Files => ({ 'main.mjs': HEAD + text, ...PROJECT });

async function expectLikeNode(text: string): Promise<void> {
  const { lines, code } = await inSimulator(filesOf(text));
  expect({ lines, code }).toEqual(onNode(filesOf(text)));
  expect(code).toBe(0);
}

describe.runIf(process.platform === 'linux')('as on Node:', () => {
  test('bad arguments and aborted signals change nothing', () =>
    expectLikeNode(`const calls = [() => fs.writeFileSync('x', { count: 1 }), () => fs.writeFileSync(undefined, 'x'),
        () => fs.writeFile('x', 'x'), () => fs.openSync('x\\0', 'w'), () => fs.writeFileSync('x', '', 'utf9'),
        () => fsp.writeFile('x', 'x', { signal: AbortSignal.abort() }), () => fs.closeSync(-1),
        () => fs.mkdirSync('x', { recursive: 1 }), () => fs.utimesSync('lib', {}, 1), () => fs.rmSync('lib')];
      for (const call of calls) log(await codeOf(call), fs.existsSync('x'));
      try { fs.renameSync('x', 'y'); } catch (error) { log(error.message, { ...error }); }`));

  test('errors name what was received, and the paths that a call has', () =>
    expectLikeNode(`const fd = fs.openSync('lib/a.txt');
      fs.closeSync(fd);
      const calls = [() => fs.closeSync(fd), () => fs.closeSync(null), () => fs.closeSync(),
        () => fs.statSync('x'.repeat(256)), () => fs.statSync('x'.repeat(255)), () => fs.statSync('lib/a.txt/'),
        () => fs.linkSync('x', 'y'), () => fs.readFileSync('/../..'), () => fs.cpSync('lib', 'x', null), () => fs.cpSync('lib', 'x', [])];
      for (const call of calls) try { call(); } catch (error) { log(error.message.replace(/x{9,}/, 'x'), Object.keys(error).sort()); }`));

  test('data from streams and lists, paths as URLs and Buffers, and devices', () =>
    expectLikeNode(`await fsp.writeFile(new URL('x', import.meta.url), ['one', Buffer.from('two')]);
      await fsp.appendFile(Buffer.from('x'), fs.createReadStream('lib/a.txt'));
      fs.writeFileSync('/dev/null', 'gone');
      log(fs.readFileSync('x', 'latin1'), fs.readdirSync('lib', 'buffer'), fs.readFileSync('/dev/null'));
      const random = Buffer.alloc(33);
      log(fs.readSync(fs.openSync('/dev/urandom'), random), random.some(Boolean), fs.existsSync(process.execPath));
      log(await (await fs.openAsBlob('x')).text());`));

  test('the file of a Unix socket is no regular file', () =>
    expectLikeNode(`import net from 'node:net';
      const server = net.createServer().listen('sock');
      log(fs.statSync('sock').isSocket(), await codeOf(() => fs.openSync('sock')), await codeOf(() => fsp.cp('sock', 'x')));
      server.close();`));

  test('a handle closes once, after its operations and streams', () =>
    expectLikeNode(`const handle = await fsp.open('x', 'w+');
      handle.on('close', () => log('closes'));
      const written = handle.write('a\\nb\\n', 0);
      await handle.close();
      const other = await fsp.open('x');
      await handle.close();
      log((await written).bytesWritten, handle.fd, await codeOf(() => handle.stat()));
      for await (const line of other.readLines()) log(line);
      await other.close();
      const third = await fsp.open('x');
      for await (const part of third.readableWebStream()) log(part.byteLength);
      await third.close();`));

  test('streams can be extended by a call, and use the patched module', () =>
    expectLikeNode(`function Own(...args) { fs.WriteStream.apply(this, args); }
      Own.prototype = Object.create(fs.WriteStream.prototype);
      Own.prototype.open = function () { fs.open(this.path, this.flags, (_, fd) => this.emit('open', this.fd = fd)); };
      const { write } = fs;
      fs.write = (...args) => { log('patched'); write(...args); };
      await once(new Own('x').end('text'), 'close');
      const stream = fs.ReadStream('x', { start: 1, encoding: 'utf8' });
      log(stream instanceof fs.ReadStream, await stream.toArray());`));

  test('the project can be listed, linked to, changed and moved', () =>
    expectLikeNode(`log(fs.lstatSync('shortcut').isSymbolicLink(), fs.realpathSync('shortcut/deep'));
      fs.appendFileSync('shortcut/a.txt', '!');
      fs.renameSync('lib', 'moved');
      log(fs.existsSync('shortcut'), fs.readFileSync('moved/a.txt', 'utf8'), fs.readFileSync('moved/deep/b.txt', 'utf8'));
      await fsp.cp('moved', 'copy/of', { recursive: true, filter: async (from) => !from.endsWith('a.txt') });
      fs.rmSync('moved', { recursive: true });
      fs.mkdirSync('lib');
      log(fs.readdirSync('.', { recursive: true }).sort());
      for await (const entry of await fsp.opendir('copy/of')) log(entry.name, entry.isDirectory());
      log(await codeOf(() => fsp.cp('copy', 'copy/in', { recursive: true })));`));

  test.runIf('glob' in fs)('glob', () =>
    expectLikeNode(`fs.unlinkSync('shortcut'); fs.writeFileSync('lib/.hidden', '');
      for (const pattern of ['**', '**/*.txt', 'lib/*', 'lib/**', '*/', '{lib/deep,lib}/?.txt', 'lib/.*', 'none/*', './lib/a.txt']) {
        log(pattern, JSON.stringify(fs.globSync(pattern).sort()));
      }
      for await (const name of fsp.glob('**/*.txt', { cwd: 'lib', exclude: ['deep/**'] })) log(name);`),
  );

  test('watchers report changes, and keep the program alive', () =>
    expectLikeNode(`const watcher = fs.watch('lib');
      setTimeout(() => fs.mkdirSync('lib/new'), 1).unref();
      log(await once(watcher, 'change'));
      fs.appendFileSync('lib/a.txt', '!');
      log(await once(watcher, 'change'));
      watcher.close();
      fs.watchFile('x', { interval: 5 }, (now, before) => {
        log(before.size, now.size);
        if (now.size > 0) return fs.unwatchFile('x');
        fs.renameSync('lib/a.txt', 'x');
      });`));

  test('a callback keeps its async context, and its thread alive', () =>
    expectLikeNode(`import { AsyncLocalStorage } from 'node:async_hooks'; import { Worker } from 'node:worker_threads';
      const storage = new AsyncLocalStorage();
      const read = (done) => fs.readFile('lib/a.txt', () => done(storage.getStore()));
      log(await Promise.all([1, 2].map((id) => storage.run(id, () => new Promise(read)))));
      const code = "const w = require('worker_threads'); require('fs').stat('lib', () => w.parentPort.postMessage(require('worker_threads').threadId))";
      log(await once(new Worker(code, { eval: true }), 'message'));`));
});

test('stat and readdir read no contents of the project, and machines do not share changes', async () => {
  const text = `log(fs.statSync('lib/a.txt').size, fs.readdirSync('.', { recursive: true }).length);
    fs.unlinkSync('lib/a.txt');`;
  const { lines, world } = await inSimulator(filesOf(text), { machines: 2 });
  expect(lines).toEqual(['1 9', '1 9']);
  const { files } = world.members[0]!.options.program.project.image.save();
  expect(Object.keys(files)).toEqual(['/project/main.mjs']);
});

test('leaked descriptors end in EMFILE, and a huge file is refused before it takes memory', async () => {
  const { lines } = await inSimulator(
    filesOf(`const fd = fs.openSync('x', 'w');
      log(await codeOf(() => fs.writeSync(fd, 'x', 2 ** 40)), fs.statSync('x').size);
      let count = 1;
      log(await codeOf(() => { for (;; count += 1) fs.openSync('x'); }), count);`),
  );
  expect(lines).toEqual(['ERR_NOT_SIMULATED 0', 'EMFILE 4093']);
});

test('a reader sees an asynchronous writeFile half done', async () => {
  const { lines } = await inSimulator(
    filesOf(`const sizes = new Set(); let isDone = false;
      fs.writeFile('lib/a.txt', Buffer.alloc(600_000), () => { isDone = true; });
      while (!isDone) { sizes.add(fs.statSync('lib/a.txt').size); await new Promise(setImmediate); }
      log([...sizes].join());`),
  );
  expect(lines[0]).toMatch(/^1,0,524288/);
});
