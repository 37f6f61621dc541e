/** Compiles the package and builds the viewer, for the tiers that run on the compiled package. */
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('..', import.meta.url));

export default function build(): void {
  const options = { cwd: root, stdio: 'inherit' } as const;
  const { status } = spawnSync(process.execPath, ['test/tools/build.mjs'], options);
  if (status !== 0) throw new Error('The build failed (above): no test was run.');
}
