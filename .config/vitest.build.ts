/** Compiles the package and builds the viewer, for the tiers that run on the compiled package. */
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import type { TestProject } from 'vitest/node';

const root = fileURLToPath(new URL('..', import.meta.url));

/** Each tier loads this file anew, and one build serves them all. */
const IS_BUILT = Symbol.for('seedraft.isBuilt');

export default function build({ vitest }: TestProject): void {
  if (IS_BUILT in vitest) return;
  const options = { cwd: root, stdio: 'inherit' } as const;
  const { status } = spawnSync(process.execPath, ['scripts/build.mjs'], options);
  if (status !== 0) throw new Error('The build failed (above): no test was run.');
  Object.assign(vitest, { [IS_BUILT]: true });
}
