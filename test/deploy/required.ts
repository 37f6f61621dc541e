/**
 * Finds the programs that validate the files in deploy/. A machine without one skips its tests and
 * says how to get it; SEEDRAFT_REQUIRE=NAME makes that a failure.
 */
import { spawnSync } from 'node:child_process';

/** Returns true if the program is installed. Throws if it is required and missing. */
export function hasProgram(name: string, debianPackage: string): boolean {
  if (spawnSync(name, ['--version']).error === undefined) return true;
  const message = `no ${name} here (apt-get install -y ${debianPackage})`;
  if ((process.env.SEEDRAFT_REQUIRE ?? '').split(',').includes(name)) throw new Error(message);
  console.warn(`SKIPPED, the tests that need it: ${message}`);
  return false;
}
