/** Proves: a position in the user's code is never one of Node's own or of a library. */
import { expect, test } from 'vitest';
import { userPositionOf } from '../../packages/support/src/import-bundle.ts';

test.each([
  [[], undefined],
  [['run (/app/machine.ts:3:15)'], 'machine.ts:3:15'],
])('below a library and Node: %j', (frames, position) => {
  const stack = [
    'Error',
    'file:///app/node_modules/dates/constants.js:54:29',
    'ModuleJob.run (node:internal/modules/esm/module_job:325:25)',
    ...frames,
  ].join('\n    at ');
  expect(userPositionOf({ stack })).toBe(position);
});
