/**
 * Builds what a tier runs on. The quick tier needs only the package, as `npm ci` builds it. The
 * others also need test/dist and .config/dev-tools, which the whole build provides.
 */
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import type { TestProject } from 'vitest/node';

const root = fileURLToPath(new URL('..', import.meta.url));

/** Each tier loads this file anew, and one whole build serves them all. */
const IS_BUILT = Symbol.for('seedraft.isBuilt');

export default function build({ name, vitest }: TestProject): void {
  if (IS_BUILT in vitest) return;
  const isQuick = name === 'quick';
  const args = ['scripts/build.mjs', ...(isQuick ? ['--noCheck', 'packages/seedraft'] : [])];
  const { status } = spawnSync(process.execPath, args, { cwd: root, stdio: 'inherit' });
  if (status !== 0) throw new Error('The build failed (above): no test was run.');
  if (!isQuick) Object.assign(vitest, { [IS_BUILT]: true });
}
