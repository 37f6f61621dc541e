/**
 * Proves: generated calls on files give the same results, errors and final contents in the
 * simulator as on Node, in their synchronous, callback and promise forms.
 */
import { constants } from 'node:fs';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { inSimulator, onNode } from '../project.ts';

const { O_APPEND, O_CREAT, O_EXCL, O_NOFOLLOW, O_RDWR, O_TRUNC, O_WRONLY } = constants;

/** Every path and link stays inside the program's folder. */
const path = fc.constantFrom(...'a a a b b c d d d/a d/a d/e d/e/f l l/a a/x d/ a/ c/'.split(' '));
const text = fc.constantFrom('', 'x', 'hello', 'längeres Wort');
const slot = fc.nat(1).map((at) => ({ slot: at }));
const position = fc.option(fc.nat(12));
const mode = fc.constantFrom(0o600, 0o777, '750');
const flags = fc.oneof(
  fc.constantFrom(...'r r+ r+ w w+ w+ wx a a+ ax as rs+ q'.split(' ')),
  fc
    .tuple(
      fc.constantFrom(0, O_WRONLY, O_RDWR),
      fc.subarray([O_APPEND, O_CREAT, O_EXCL, O_NOFOLLOW]),
    )
    .map(([access, bits]) => bits.reduce((all, bit) => all | bit, access)),
  fc.constant(O_RDWR | O_TRUNC),
);
const recursive = fc.record({ recursive: fc.boolean() });
const buffer = fc.constant({ buffer: 8 });
const buffers = fc.constant({ buffers: [2, 0, 5] });

const CALLS = {
  open: [path, flags, mode],
  close: [slot],
  read: [slot, buffer, fc.nat(3), fc.nat(7), position],
  readv: [slot, buffers, position],
  write: [slot, buffer, fc.record({ offset: fc.nat(3), length: fc.nat(7), position })],
  writev: [slot, buffers, position],
  ftruncate: [slot, fc.nat(20)],
  fstat: [slot],
  fchmod: [slot, mode],
  fsync: [slot],
  readFile: [path, fc.constantFrom('utf8', 'hex')],
  writeFile: [path, text, fc.record({ flag: flags, mode }, { requiredKeys: [] })],
  appendFile: [path, text],
  truncate: [path, fc.nat(20)],
  copyFile: [path, path, fc.nat(1)],
  mkdir: [path, recursive],
  rmdir: [path],
  rm: [
    path.filter((one) => !one.endsWith('/')),
    fc.record({ recursive: fc.boolean(), force: fc.boolean() }),
  ],
  unlink: [path],
  rename: [path, path],
  link: [path, path],
  symlink: [path, path],
  readlink: [path],
  realpath: [path],
  readdir: [path, fc.record({ withFileTypes: fc.boolean() })],
  stat: [path],
  lstat: [path],
  access: [path, fc.nat(7)],
  chmod: [path, fc.constantFrom(0o700, 0o755)],
  utimes: [path, fc.constant(1), fc.constantFrom(5, '7.5')],
};
const call = fc.oneof(
  ...Object.entries(CALLS).map(([name, args]) => fc.tuple(fc.constant(name), ...args)),
);

const RUNNER = `import fs from 'node:fs'; import path from 'node:path';
  process.umask(0o022);
  const top = process.cwd();
  const shown = (value) => {
    if (value instanceof fs.Stats) {
      const time = value.mtimeMs < 10_000 && value.mtimeMs;
      return value.isDirectory() ? [value.mode, time] : [value.mode, time, value.size, value.nlink];
    }
    return value instanceof fs.Dirent ? [value.name, value.isFile(), value.isSymbolicLink()] : value;
  };
  const forms = {
    sync: (name, args) => fs[name + 'Sync'](...args),
    callback: (name, args) => new Promise((resolve, reject) =>
      fs[name](...args, (error, result) => (error ? reject(error) : resolve(result)))),
    promise: async (name, [first, ...args]) => {
      if (typeof first === 'string') return fs.promises[name](first, ...args);
      const result = await first[name.replace(/^f/, '')](...args);
      return result?.bytesRead ?? result?.bytesWritten ?? result;
    },
  };
  const contents = (folder) => fs.readdirSync(folder).map((name) => {
    const file = path.join(folder, name), stats = fs.lstatSync(file);
    const read = stats.isDirectory() ? contents : stats.isFile() ? fs.readFileSync : fs.readlinkSync;
    return [name, shown(stats), read(file, 'hex')];
  });

  for (const [number, [form, calls]] of JSON.parse(fs.readFileSync('calls.json')).entries()) {
    fs.mkdirSync(top + '/' + number + '/d', { recursive: true });
    process.chdir(top + '/' + number);
    fs.writeFileSync('a', '0123456789');
    fs.symlinkSync('d', 'l');
    const open = [await forms[form]('open', ['a', 'r+']), await forms[form]('open', ['b', 'a+'])];

    for (const [name, ...given] of calls) {
      const args = given.map((arg) => arg?.slot !== undefined ? open.at(-arg.slot)
        : arg?.buffer ? Buffer.from('abcdefgh') : arg?.buffers?.map((size) => Buffer.alloc(size, 'v')) ?? arg);
      if (args[0] === undefined) continue;
      if (name === 'close') open.splice(open.indexOf(args[0]), 1);
      let result;
      try {
        result = await forms[form](name, args);
        if (name === 'open') result = void open.push(result);
        if (name === 'mkdir') result &&= path.resolve(result);
        if (name.startsWith('read') && typeof result === 'number') result = [result, String(args[1])];
      } catch (error) {
        result = error.code;
      }
      console.log(number, form, name, JSON.stringify(given), JSON.stringify([result].flat().map(shown)));
    }
    console.log(number, JSON.stringify(contents('.')));
    for (const file of open) await forms[form]('close', [file]);
  }`;

// Other systems give other error codes.
test.runIf(process.platform === 'linux')('generated calls behave as on Node', async () => {
  const sequence = fc.tuple(
    fc.constantFrom('sync', 'callback', 'promise'),
    fc.array(call, { minLength: 20, maxLength: 40 }),
  );
  const samples = await fc.sample(sequence, { numRuns: 200 });
  const files = { 'main.mjs': RUNNER, 'calls.json': JSON.stringify(samples) };

  const real = onNode(files);
  const { lines, code } = await inSimulator(files);
  expect(real.code).toBe(0);
  // Only the first difference of each sequence counts.
  const differences = new Map<number, string[]>();
  for (const [at, line] of real.lines.entries()) {
    const number = Number.parseInt(line, 10);
    if (line !== lines[at] && !differences.has(number)) differences.set(number, [line, lines[at]!]);
  }
  expect([...differences.values()]).toEqual([]);
  expect([code, lines.length]).toEqual([0, real.lines.length]);
});
