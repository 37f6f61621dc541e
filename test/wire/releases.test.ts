/** Proves that releases are compared as numbers. */
import { expect, test } from 'vitest';
import { isTooOld } from '../../packages/wire/src/index.ts';

test('only releases before 0.10.0 are too old', () => {
  const releases = ['0.1.0', '0.8.0', '0.9.0', '0.10.0', '0.10.0-rc.1', '1.0.0'];
  expect(releases.filter(isTooOld)).toEqual(['0.1.0', '0.8.0', '0.9.0']);
});
