/**
 * A released version's folder, built by test/tools/released.mjs. A machine that cannot build it
 * skips the tests that need it and says why; SEEDRAFT_REQUIRE=released makes that a failure.
 */
import { execFile } from 'node:child_process';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { ROOT } from '../mutants/root.ts';

const TOOL = path.join(ROOT, 'test/tools/released.mjs');

/** The latest release, and the only one that tests build. Older ones have fixtures instead. */
export const PREVIOUS = '0.10.0';

/** Returns the folder of the build, or null if this machine cannot make it. */
export async function releasedBuild(version = PREVIOUS): Promise<string | null> {
  try {
    const { stdout } = await promisify(execFile)(process.execPath, [TOOL, version]);
    return stdout.trim();
  } catch (error) {
    const message = (error as { stderr: string }).stderr.trim();
    if ((process.env.SEEDRAFT_REQUIRE ?? '').split(',').includes('released'))
      throw new Error(message);
    console.warn(`skipped: ${message}`);
    return null;
  }
}

/** Imports a module of a released build, such as `packages/kv/dist/index.js`. */
export function importReleased(folder: string, module: string) {
  return import(pathToFileURL(path.join(folder, module)).href);
}
