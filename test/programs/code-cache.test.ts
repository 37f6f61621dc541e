/** Proves that compiled code comes from the cache, and is made again whenever that is in doubt. */
import {
  chmodSync,
  copyFileSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { cachedCode } from '../../packages/programs/src/loader/code-cache.ts';
import { MODULE_FORM, SCRIPT_FORM } from '../../packages/programs/src/loader/module-syntax.ts';
import { ScriptCache } from '../../packages/programs/src/loader/script-cache.ts';

let [home, folder] = ['', ''];
beforeEach(() => {
  home = mkdtempSync(path.join(tmpdir(), 'seedraft-code-'));
  folder = path.join(home, 'seedraft/code');
  vi.stubEnv('XDG_CACHE_HOME', home);
});
afterEach(() => {
  vi.unstubAllEnvs();
  rmSync(home, { recursive: true });
});

const get = (code: unknown, key = ['a'], files: string[] = []) =>
  cachedCode(key, () => ({ code, files }));
const entries = () => readdirSync(folder).map((name) => path.join(folder, name));

test('code is made once for each key', () => {
  const code = { exports: new Map([['a', 1]]) };
  expect([get(code), get('new'), get('b', ['a', '']), get('c', ['', 'a'])]).toEqual([
    code,
    code,
    'b',
    'c',
  ]);
});

/** Does what a command does with one script, and tells whether that had to be compiled. */
function command(source: string) {
  const rewrite = vi.fn(SCRIPT_FORM.rewrite);
  const scripts = new ScriptCache('project');
  const [run] = scripts.compile('/a.js', source, { ...SCRIPT_FORM, rewrite });
  const value = (run as () => unknown)();
  scripts.save();
  return [value, rewrite.mock.calls.length === 0 ? 'cached' : 'compiled'];
}

test('bytecode is written once, and keeps no value', () => {
  const source = 'const list = [0]; list[0] += 1; return list;';
  expect(command(source)).toEqual([[1], 'compiled']);
  const { ino } = statSync(entries()[0]);
  expect(command(source)).toEqual([[1], 'cached']);
  expect(entries().map((file) => statSync(file).ino)).toEqual([ino]);
});

test('bytecode from before any run is written once, and again after a run', () => {
  const scripts = new ScriptCache('project');
  scripts.compile('/a.js', 'return 1', SCRIPT_FORM);
  const inodeAfter = (action: () => unknown): number => {
    action();
    return statSync(entries()[0]).ino;
  };
  const early = inodeAfter(() => scripts.save({ isEarly: true }));
  expect(inodeAfter(() => scripts.save({ isEarly: true }))).toBe(early);
  expect(inodeAfter(() => command('return 1'))).not.toBe(early);
});

test('what is compiled after an early save is saved at the end', () => {
  const scripts = new ScriptCache('project');
  scripts.compile('/early.js', 'return 0', SCRIPT_FORM);
  scripts.save({ isEarly: true });
  scripts.compile('/a.js', 'return 1', SCRIPT_FORM);
  scripts.save();
  expect(command('return 1')).toEqual([1, 'cached']);
});

test('bytecode is stale after an edit of the same length, which V8 would not notice', () => {
  expect(['return 1', 'return 2', 'return 2', 'return 1'].map(command)).toEqual([
    [1, 'compiled'],
    [2, 'compiled'],
    [2, 'cached'],
    [1, 'compiled'],
  ]);
});

test('an edit that shortens a file replaces its bytecode', () => {
  command('return [1, 2, 3].map((one) => one + 1).length');
  expect(['return 1', 'return 1'].map(command)).toEqual([
    [1, 'compiled'],
    [1, 'cached'],
  ]);
});

test('a module from the cache is the same as a compiled one', () => {
  const [cold, warm] = [1, 2].map(() => {
    const scripts = new ScriptCache('project');
    const source = 'import a from "a"; export const b = import("b"); export * from "c";';
    const [run, syntax] = scripts.compile('file:///a.js', source, MODULE_FORM);
    scripts.save();
    return [String(run), syntax];
  });
  expect(cold[0]).toContain('$mport("b")');
  expect(warm).toEqual(cold);
});

test('scripts do without bytecode that is damaged or cannot be written', () => {
  command('return 1');
  const [file] = entries();
  const bytes = readFileSync(file);
  bytes[bytes.length - 20] ^= 1;
  writeFileSync(file, bytes);
  expect(command('return 1')).toEqual([1, 'compiled']);

  vi.stubEnv('XDG_CACHE_HOME', file);
  expect(['return 1', 'return 1'].map(command)).toEqual([
    [1, 'compiled'],
    [1, 'compiled'],
  ]);
});

test('an error is not kept', () => {
  expect(() => cachedCode(['a'], () => JSON.parse('{'))).toThrow(SyntaxError);
  expect(get('good')).toBe('good');
});

test('code is stale once one of its files changes, even with the same size and time', () => {
  const file = path.join(home, 'input.js');
  const withText = (text: string, time = 1) => {
    writeFileSync(file, text);
    utimesSync(file, time, time);
    return get(text, ['a'], [file]);
  };
  expect([withText('1'), get('unused'), withText('2')]).toEqual(['1', '1', '2']);

  // A file that is newer than the start of the work may not be the one that was read.
  expect([withText('3', Date.now() / 1000 + 60), get('4')]).toEqual(['3', '4']);
});

test.each<[string, (file: string) => void]>([
  ['empty', (file) => truncateSync(file)],
  ['truncated', (file) => truncateSync(file, 40)],
  [
    'edited',
    (file) => writeFileSync(file, readFileSync(file, 'latin1').replace('old', 'odd'), 'latin1'),
  ],
  ['writable by others', (file) => chmodSync(file, 0o666)],
  [
    "another key's",
    (file) => {
      get('other', ['b']);
      copyFileSync(entries().find((one) => one !== file)!, file);
    },
  ],
  [
    'a link',
    (file) => {
      copyFileSync(file, `${home}/copy`);
      rmSync(file);
      symlinkSync(`${home}/copy`, file);
    },
  ],
])('an entry that is %s is replaced', (_, damage) => {
  get('old');
  damage(entries()[0]);
  expect([get('new'), get('newer')]).toEqual(['new', 'new']);
});

test.each<[string, () => void]>([
  ['cannot be created', () => vi.stubEnv('XDG_CACHE_HOME', entries()[0])],
  ['others may write to', () => chmodSync(folder, 0o777)],
  [
    'cannot take an entry',
    () => {
      const [file] = entries();
      rmSync(file);
      mkdirSync(file);
    },
  ],
])('a folder that %s is done without', (_, damage) => {
  get('old');
  damage();
  expect([get('new'), get('newer')]).toEqual(['new', 'newer']);
  expect(entries()).toHaveLength(1);
});
