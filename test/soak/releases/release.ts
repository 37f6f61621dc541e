/**
 * Runs the members and clients of one release with the workload and the simulator of this checkout.
 */

import path from 'node:path';
import type { Plugin } from 'esbuild';
import { cluster, defineConfig, program, type SeenOperation } from 'seedraft/programs';
import seedrandom from 'seedrandom';
import {
  bundleProgram,
  drive,
  MEMBER,
  machinesOf,
  Program,
  ProgramsSystem,
} from '../../../packages/programs/src/index.ts';
import { defineScenario, Run, scenarioToPlan, subjectOf } from '../../../sim/src/index.ts';
import { ROOT } from '../../mutants/root.ts';
import { drawBuffer, drawFaults, IMPORTERS, WITH_LARGE_VALUES } from './faults.ts';
import { RUN_ENDS, type StoreName } from './setting.ts';
import { SharedUplink } from './shared-uplink.ts';

export interface Case {
  readonly store: StoreName;
  readonly fault: string;
}

export interface ReleaseRun {
  readonly operations: readonly SeenOperation[];
  /** Why the run cannot be compared, or null. */
  readonly problem: string | null;
}

/**
 * `seed` determines the faults. Latencies and election timeouts also depend on `noise`. Only one
 * run may be active at a time, because the globals of this process are replaced while simulated
 * programs run.
 */
export type RunRelease = (what: Case, seed: string, noise: string) => Promise<ReleaseRun>;

const SOURCE = path.join(ROOT, 'test/soak/releases');
const LOAD = 'load.ts';

/** Makes this folder's imports of members and clients resolve to the release in `resolveDir`. */
function importsFrom(resolveDir: string): Plugin {
  return {
    name: 'release',
    setup: (build) =>
      build.onResolve(
        { filter: /^seedraft\/(server|client)$/ },
        ({ path: name, importer, kind }) =>
          importer.startsWith(SOURCE) ? build.resolve(name, { resolveDir, kind }) : undefined,
      ),
  };
}

async function bundle(file: string, folder: string): Promise<Program> {
  const text = await bundleProgram(path.join(SOURCE, file), {
    sharedFrom: folder,
    plugins: [importsFrom(folder)],
    // The loader of `machineFile` uses this, and is never called here.
    define: { 'import.meta.resolve': 'undefined' },
    external: ['seedraft/programs', 'wasmoon-lua5.1', '@aws-sdk/client-s3', 'esbuild'],
  });
  return new Program(text, ['SEEDRAFT', 'MACHINE']);
}

/** `folder` has a build of seedraft 0.10.0 or later. */
export async function loadRelease(folder: string): Promise<RunRelease> {
  const programs = new Map([
    [MEMBER, await bundle('member.ts', folder)],
    [LOAD, await bundle(LOAD, folder)],
  ]);

  return async ({ store, fault }, seed, noise) => {
    const env = {
      STORE: store,
      LARGE_VALUES: `${WITH_LARGE_VALUES.includes(fault)}`,
      IMPORTERS: `${IMPORTERS[fault] ?? 0}`,
    };
    const config = defineConfig({
      programs: {
        store: cluster({ settings: { 'cluster-store': store } }),
        app: program(LOAD, { instances: 2, env, spared: true, ready: false }),
      },
    });
    const random = seedrandom(seed);
    const between = (least: number, most: number): number =>
      least + Math.floor(random() * (most - least + 1));
    const faults = drawFaults(fault, between);
    const buffer = drawBuffer(fault, between);
    const workload = { for: `${RUN_ENDS}ms` };
    const scenario = defineScenario({ name: fault, workload, faults, liveness: false });
    const machines = machinesOf(config).map(({ name }) => name);
    const plan = scenarioToPlan(
      scenario,
      `${seed}/${noise}`,
      subjectOf({ machines, lacks: ['cores'] } as never),
    );

    const system = new ProgramsSystem(plan, { config, programs }, {});
    const run = new Run(plan, {}, () => system);
    const uplink = buffer > 0 ? new SharedUplink(system.world.network, buffer) : null;
    const {
      verdict,
      sentence,
      reason,
      missedFaults = [],
    } = await drive(system.world, () => {
      uplink?.update();
      return run.step();
    });
    const { operations } = system.seen;
    if (verdict !== 'pass') return { operations, problem: `${verdict}: ${sentence ?? reason}` };
    const isIdle = faults.length > 0 && missedFaults.length === plan.faults.length;
    return {
      operations,
      problem: isIdle || uplink?.hasStruck === false ? 'no fault struck' : null,
    };
  };
}
