/** Compiles the package and builds the viewer, for the tiers that run on the compiled package. */
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('..', import.meta.url));

export default function build(): void {
  for (const program of [
    ['node_modules/@typescript/native/bin/tsc', '-b'],
    ['packages/viewer/build.mjs'],
  ]) {
    const { status } = spawnSync(process.execPath, program, { cwd: root, stdio: 'inherit' });
    if (status !== 0) throw new Error(`${program.join(' ')} failed (above): no test was run.`);
  }
}
