/** Proves that only the root of the installation makes a frame ours, and never a folder's name. */
import { expect, test } from 'vitest';
import { parseFrame, whose } from '../../packages/basics/src/frames.ts';
import { describeError } from '../../packages/node/src/runtime/user-code.ts';
import { logExcerpt } from '../../packages/programs/src/run/causes/excerpts.ts';
import { withoutOwnFrames } from '../../packages/seedraft/src/dev/log.ts';
import { userPositionOf } from '../../packages/support/src/import-bundle.ts';
import { locationOf } from '../../sim/src/engine/stop-reason.ts';
import { exceptionOf } from '../../sim/src/violations/identity.ts';

const OURS = new URL('../../packages/machine/dist/tables/evaluation/a.js', import.meta.url).href;

const errorIn = (file, ...functions) =>
  Object.assign(new TypeError('no'), {
    stack: [
      'TypeError: no',
      ...functions.map((name, at) => `${name} (${file}:${at + 3}:7)`),
      `execute (${OURS}:1:1)`,
      'listOnTimeout (node:internal/timers:1:1)',
    ].join('\n    at '),
  });

test.each([
  'src/host.js',
  'packages/machine/dist/host.js',
  'packages/machine/src/tables/evaluation/host.js',
  'packages/programs/dist/shims/host.js',
  'packages/testbed/dist/host.js',
  'packages/server/src/host.js',
  'packages/api/dist/host.js',
  'packages/node/src/host.js',
  'seedraft/packages/seedraft/dist/host.js',
  'sim/dist/time/host.js',
  'my_node_modules/seedraft/host.js',
  'dist/host.chunk.js',
])("the user's %s has the same finding and frames as any other file", (name) => {
  const [error, base] = [errorIn(`/app/${name}`, 'price', 'run'), name.split('/').at(-1)];
  const frames = error.stack.split('\n').slice(1);
  const own = frames.slice(0, 2).join('\n');
  expect(exceptionOf(error).function).toBe('price');
  expect([locationOf(error), userPositionOf(error)]).toEqual([`${base}:3:7`, `${base}:3:7`]);
  expect(withoutOwnFrames(error.stack)).toBe(`TypeError: no\n${own}`);
  expect(describeError('buy', { message: 'no', frames })).toBe(`buy: no\n${own}`);
  expect(logExcerpt(errorIn(`/project/${name}`, 'price').stack)).toBe(
    `TypeError: no (at ${name}:3)`,
  );
});

test.each([
  ['file:///a/node_modules/seedraft/', '/a/node_modules/seedraft/', '/a/'],
  [
    'file:///a/node_modules/.pnpm/seedraft@1/node_modules/seedraft/',
    '/a/node_modules/.pnpm/seedraft@1/node_modules/seedraft/',
    '/a/',
  ],
  ['file:///my%20clone/', '/my clone/', '/my clone/examples/shop/'],
  ['file:///C:/Zo%C3%AB/clone/', 'c:\\Zoë\\clone\\', 'C:\\Zoë\\clone2\\'],
  ['file://host/share/clone/', '\\\\host\\share\\clone\\', '\\\\host\\share\\app\\'],
])('with seedraft in %s', (root, folder, project) => {
  const at = (top, file) =>
    whose(top + (top.includes('\\') ? file.replaceAll('/', '\\') : file), root);
  for (const file of ['packages/machine/dist/a.js', 'sim/src/a.ts']) {
    expect([at(root, file), at(folder, file), at(project, file)]).toEqual([
      'seedraft',
      'seedraft',
      'user',
    ]);
    expect(at(folder, `node_modules/other/${file}`)).toBe('library');
  }
});

test('a line of a message that only looks like a frame is harmless', () => {
  expect(parseFrame('    at file:///100%/a.js:1:2').owner).toBe('user');
  expect(parseFrame('    at noon')).toBeNull();
});

test('a line that quotes a large input is read in linear time', () => {
  const line = `    at ${'a [as b] ('.repeat(100_000)}`;
  expect(parseFrame(line)).toBeNull();
  expect(parseFrame(`${line}:1:2)`).position).toBe('1:2');
});

test.each([
  ['async Cart.total [as sum] (/a (copy)/b.js:1:2)', 'Cart.total', '/a (copy)/b.js'],
  ['new Cart (C:\\a\\b.js:1:2) {', 'Cart', 'C:\\a\\b.js'],
  ['async /a (copy)/b.js:1:2', '', '/a (copy)/b.js'],
])('the frame %s', (text, called, file) => {
  expect(parseFrame(`    at ${text}`)).toEqual({ called, file, position: '1:2', owner: 'user' });
});
