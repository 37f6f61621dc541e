/**
 * Builds the code before a tier of tests runs. The quick tier needs only the package, built
 * the same way as by `npm ci`. The other tiers need a full build, which adds test/dist and
 * .config/dev-tools.
 */
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import type { TestProject } from 'vitest/node';

const root = fileURLToPath(new URL('..', import.meta.url));

/**
 * Each tier of tests loads this file again, so a global flag records that the full build is done.
 */
const IS_BUILT = Symbol.for('seedraft.isBuilt');

export default function build({ name, vitest }: TestProject): void {
  if (IS_BUILT in vitest) return;
  const isQuick = name === 'quick';
  const args = ['scripts/build.mjs', ...(isQuick ? ['--package'] : [])];
  const { status } = spawnSync(process.execPath, args, { cwd: root, stdio: 'inherit' });
  if (status !== 0) throw new Error('The build failed (above): no test was run.');
  if (!isQuick) Object.assign(vitest, { [IS_BUILT]: true });
}
