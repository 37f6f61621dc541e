/**
 * Programs that read what stands in deploy/. A machine without one skips its tests and says how to
 * get it; SEEDRAFT_REQUIRE=NAME makes that a failure.
 */
import { spawnSync } from 'node:child_process';

/** False: it is not there. Throws when it must be. */
export function hasProgram(name: string, debianPackage: string): boolean {
  if (spawnSync(name, ['--version']).error === undefined) return true;
  const sentence = `no ${name} here (apt-get install -y ${debianPackage})`;
  if ((process.env.SEEDRAFT_REQUIRE ?? '').split(',').includes(name)) throw new Error(sentence);
  console.warn(`SKIPPED, the tests that need it: ${sentence}`);
  return false;
}
