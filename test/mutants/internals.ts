/**
 * Internals of the command, for the programs in test/dist. Those programs are compiled into another
 * folder than their source, so no relative import fits both; this file imports by absolute path.
 */
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import type * as Members from '../../packages/seedraft/src/chaos/simulated/config.ts';
import type * as Runner from '../../packages/seedraft/src/testbed/campaign/runner.ts';
import type * as Bundle from '../../packages/seedraft/src/testbed/programs/member-bundle.ts';
import type * as Steer from '../../packages/seedraft/src/testbed/steering/steering.ts';
import { ROOT } from './root.ts';

function compiled<Module>(file: string): Promise<Module> {
  return import(/* @vite-ignore */ pathToFileURL(path.join(ROOT, file)).href);
}

export const { default: members } = await compiled<typeof Members>(
  'packages/seedraft/dist/chaos/simulated/config.js',
);
export const { seedOf } = await compiled<typeof Runner>(
  'packages/seedraft/dist/testbed/campaign/runner.js',
);
export const { bundleMember } = await compiled<typeof Bundle>(
  'packages/seedraft/dist/testbed/programs/member-bundle.js',
);
export const { Steering } = await compiled<typeof Steer>(
  'packages/seedraft/dist/testbed/steering/steering.js',
);
