/**
 * Proves that each function that the code tour in ARCHITECTURE.md mentions is defined
 * in the file that the tour names for it.
 */
import { expect, test } from 'vitest';
import { read } from './manual.ts';

test('the tour names functions that exist', () => {
  const stops = [...read('ARCHITECTURE.md').matchAll(/`(#?\w+)` in `(\S+\.ts)`/g)];
  expect(stops.length).toBeGreaterThan(15);
  const isDefined = ([, name, file]) =>
    new RegExp(`^(.*function |  (\\w+ )*)${name}\\((.*\\{)?$`, 'm').test(read(file));
  expect(stops.filter((stop) => !isDefined(stop)).map(([text]) => text)).toEqual([]);
});
