/**
 * Proves that a cached bundle is rebuilt after each change that could alter it. code-cache.test.ts
 * tests caches that are damaged or cannot be written.
 */
import { mkdirSync, readdirSync, rmSync, symlinkSync, utimesSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { afterEach, expect, test, vi } from 'vitest';
import { bundleProgram, cachedBundle } from '../../packages/programs/src/index.ts';
import { writeProject } from './project.ts';

afterEach(() => void vi.unstubAllEnvs());

const NEW = 'console.log("changed");';
const FILES = {
  'app/main.js': `import 'library'; import './near'; import('optional');
    new Worker(new URL('./thread.js', import.meta.url));`,
  'app/near.js': '',
  'app/thread.js': '',
  'node_modules/library': { link: '../store/1' },
  'store/1/package.json': '{}',
  'store/1/index.js': '',
  'store/1/other.js': NEW,
  'store/2/package.json': '{}',
  'store/2/index.js': NEW,
  'store/2/other.js': NEW,
};

test.each([
  ['an edit', 'app/near.js', NEW],
  ['an edit of a thread', 'app/thread.js', NEW],
  ['a file with a preferred extension', 'app/near.ts', NEW],
  ['another entry of a package', 'store/1/package.json', '{ "main": "other.js" }'],
  ['an optional package', 'node_modules/optional/index.js', NEW],
  ['a link to another version', 'node_modules/library', { link: '../store/2' }],
])('a bundle is kept until there is %s', async (_, name, content) => {
  vi.stubEnv('XDG_CACHE_HOME', writeProject({}));
  const root = writeProject(FILES);
  // Backdate the files. A bundle is not cached if a source file was modified in or after the
  // millisecond in which bundling began.
  for (const one of readdirSync(root, { recursive: true })) utimesSync(path.join(root, one), 1, 1);
  const bundle = vi.fn((one) => bundleProgram(path.join(root, 'app/main.js'), { plugins: [one] }));
  const first = await cachedBundle([], bundle);
  expect(await cachedBundle([], bundle)).toBe(first);
  expect(bundle).toHaveBeenCalledOnce();

  const file = path.join(root, name);
  mkdirSync(path.dirname(file), { recursive: true });
  rmSync(file, { force: true, recursive: true });
  if (typeof content === 'string') writeFileSync(file, content);
  else symlinkSync(content.link, file);
  expect(await cachedBundle([], bundle)).not.toBe(first);
});
