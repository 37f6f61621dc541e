/** Proves that compiled code comes from the cache, and is made again whenever that is in doubt. */
import {
  chmodSync,
  copyFileSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  truncateSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { cachedCode } from '../../packages/programs/src/loader/code-cache.ts';
import { compileScript } from '../../packages/programs/src/loader/compiler.ts';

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

test('a script from the cache is the same as a compiled one', () => {
  const texts = [1, 2].map(() => String(compileScript('/a.js', 'import("b")', null).run));
  expect(texts).toEqual([expect.stringContaining('$mport("b")'), texts[0]]);
  expect(entries()).toHaveLength(1);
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
