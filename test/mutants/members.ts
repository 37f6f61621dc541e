/**
 * Runs whole members and their clients as `seedraft fuzz members` does, with or without a planted
 * bug.
 */

import path from 'node:path';
import type { ProgramsConfig } from 'seedraft/programs';
import members from '../../packages/chaos/src/members/config.ts';
import {
  bundleProgram,
  drive,
  lacksOf,
  MEMBER,
  machinesOf,
  Program,
  ProgramsSystem,
} from '../../packages/programs/src/index.ts';
import { bundleMember } from '../../packages/testbed/src/programs/member-bundle.ts';
import {
  Run,
  type RunResult,
  readScenario,
  ScenarioError,
  type ScenarioInput,
  scenarioToPlan,
  subjectOf,
} from '../../sim/src/index.ts';
import { sourceWith } from './build.ts';
import type { Planted } from './mutant.ts';
import { ROOT } from './root.ts';

const SOURCE = 'packages/chaos/src/members';

export interface MembersRun {
  readonly result: RunResult;
  readonly system: ProgramsSystem;
}

export type RunMembers = (
  scenario: ScenarioInput,
  seed: number,
  config?: ProgramsConfig,
) => Promise<MembersRun>;

/**
 * Bundles the members and returns a function that runs them. Only one run may be active at a time,
 * because programs replace the globals of the process. `ownClient` is a source file that stands for
 * `members.client` in a config: a client, or a program without exports. With it, the members are plain ones, without tables and backups.
 */
export async function membersWith(bug: Planted | null, ownClient?: string): Promise<RunMembers> {
  const sourceOf = (name: string): string => path.join(ROOT, SOURCE, `${name}.ts`);
  const client = ownClient ?? sourceOf('client');
  const additions = ownClient
    ? undefined
    : { preload: sourceOf('preload'), s3: sourceOf('s3-client') };
  const plugins = [sourceWith(bug === null ? [] : [bug])];
  const contents = `import * as client from ${JSON.stringify(client)}; if ('default' in client) SEEDRAFT.began(client);`;
  const stdin = { contents, resolveDir: path.dirname(client) };
  const texts = {
    [MEMBER]: await bundleMember(
      { plugins, additions },
      path.join(ROOT, 'packages/seedraft/src/main.ts'),
    ),
    [members.client!]: await bundleProgram(client, {
      plugins,
      stdin,
      entryPoints: [],
      external: ['seedraft/programs'],
    }),
  };
  const programs = new Map(
    Object.entries(texts).map(([file, text]) => [file, new Program(text, ['SEEDRAFT', 'MACHINE'])]),
  );

  return async (scenario, seed, config = members) => {
    const { always = {}, eventually = {}, sometimes = {} } = config;
    const described = {
      machines: machinesOf(config).map(({ name }) => name),
      lacks: lacksOf(config),
      rules: Object.keys({ ...always, ...eventually }),
      sometimes: Object.keys(sometimes),
    };
    const read = readScenario(scenario, described.machines);
    if (!read.ok) throw new ScenarioError(scenario.name, read.problems);
    const plan = scenarioToPlan(read.scenario, `${seed}`, subjectOf(described as never));
    const system = new ProgramsSystem(plan, { config, programs }, {});
    const run = new Run(plan, {}, () => system);
    return { system, result: await drive(system.world, () => run.step()) };
  };
}
