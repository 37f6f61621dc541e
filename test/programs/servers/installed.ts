/**
 * A machine without a server or a compiler skips the tests that need them, and says why.
 * SEEDRAFT_REQUIRE=postgres,redis makes that a failure.
 */
import { KINDS } from '../../../packages/programs/src/servers/kinds/index.ts';
import { findInstallation } from '../../../packages/programs/src/servers/real/installation.ts';
import { buildNative } from '../../../packages/programs/src/servers/real/native.ts';

export function hasServer(kind: keyof typeof KINDS): boolean {
  try {
    findInstallation(KINDS[kind], undefined);
    buildNative();
    return true;
  } catch (error) {
    if ((process.env.SEEDRAFT_REQUIRE ?? '').split(',').includes(kind)) throw error;
    console.warn(`SKIPPED, the tests that need it: ${(error as Error).message}`);
    return false;
  }
}
