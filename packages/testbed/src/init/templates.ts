/**
 * The files that `seedraft init` writes: an example state machine, and everything needed to test
 * it.
 */
import { commandLine } from '../../../support/src/index.ts';
import type { Layout } from './layout.ts';
import { githubWorkflow, gitlabJob } from './pipelines.ts';

export interface Template {
  readonly file: string;
  /** A description for the list of created files. */
  readonly about: string;
  readonly text: string;
}

/** The README shows this text. Its bug is for `fuzz` to find: a guest can book two seats. */
const MACHINE = `import { defineMachine, table } from 'seedraft';
import { z } from 'zod';

export default defineMachine({
  state: () => ({ seats: table<number, string>() }),
  commands: {
    book: {
      input: z.object({ seat: z.int().min(1).max(50), guest: z.string().max(100) }),
      run: ({ seats }, { seat, guest }) => !seats.has(seat) && Boolean(seats.set(seat, guest)),
    },
  },
  queries: { free: ({ seats }) => 50 - seats.size },
  invariants: { 'one seat a guest': ({ seats }) => new Set(seats.values()).size === seats.size },
});
`;

const configText = (
  machine: string,
  { installation }: Layout,
): string => `import { defineConfig } from 'seedraft';
import machine from './${machine}';

// Inputs are drawn from the machine's schemas. To find wrong answers as well, add a model:
// ${installation ?? 'node_modules/seedraft'}/docs/applications/models.md
export default defineConfig({
  machine,
  // Without arguments, as in CI, fuzz runs only these scenarios, so add your other files here.
  // 'machine' is a shipped one with random restarts, snapshots and retries.
  scenarios: ['scenarios/leader-crashes.yaml', 'machine'],
});
`;

const SCENARIO = `name: leader crashes
story: The leader dies twice while clients write; nothing acknowledged may be lost, and nothing may happen twice.
cluster: { voters: 3, snapshot: { everyEntries: 20, keep: 5 } }
workload: { clients: 5, rate: 60, retries: 5, timeout: 400ms, for: 5s }
faults:
  - { at: 1s, crash: leader, restart: 1s }
  - { at: 3s, crash: leader, restart: 1s }
`;

const testText = (
  config: string,
): string => `/** Runs the scenario, and the state machine without a cluster. More seeds: ${commandLine('fuzz')} */
import * as fc from 'fast-check';
import { machineCommands, runCommands } from 'seedraft/fast-check';
import { testScenario } from 'seedraft/vitest';
import { test } from 'vitest';
import config from './${config}';

testScenario('scenarios/leader-crashes.yaml', { config, seeds: 5 });

test('any commands keep the invariants, even after a snapshot', async () => {
  await fc.assert(fc.property(machineCommands(), (commands) => void runCommands(config, commands)));
}, 60_000);
`;

/** Returns the files to create. A CommonJS project gets `.mts`, which marks an ES module. */
export function templates(layout: Layout): readonly Template[] {
  const [extension, compiled] = layout.isCommonJs ? ['mts', 'mjs'] : ['ts', 'js'];
  return [
    { file: `machine.${extension}`, about: 'a state machine with a bug', text: MACHINE },
    {
      file: `seedraft.config.${extension}`,
      about: 'what fuzz tests',
      text: configText(`machine.${compiled}`, layout),
    },
    {
      file: 'scenarios/leader-crashes.yaml',
      about: 'a scenario: the faults that occur, and when',
      text: `${schemaLine(layout)}${SCENARIO}`,
    },
    {
      file: `seedraft.test.${extension}`,
      about: 'the scenario under five seeds, with vitest and fast-check',
      text: testText(`seedraft.config.${compiled}`),
    },
    ...ignoreFile(layout),
    pipeline(layout),
  ];
}

/** The lines of a `.gitignore` that keep secrets out of git. */
export const ENV_FILES = '.env\n.env.*\n!.env.example\n';

/** A project's own `.gitignore` is not replaced; the folder of runs then ignores itself. */
export function ignoreFile({ ignoreFiles }: Layout, more = ''): Template[] {
  const about = 'keeps the folders of failed runs out of git';
  if (!ignoreFiles.includes('.gitignore')) {
    const text = `node_modules/\nruns/\n${ENV_FILES}${more}`;
    return [
      { file: '.gitignore', about: 'keeps .env and the folders of failed runs out of git', text },
    ];
  }
  const file = 'runs/.gitignore';
  return ignoreFiles.includes(file) ? [] : [{ file, about, text: '*\n' }];
}

/** Points editors to the schema, for completion and validation. */
const schemaLine = ({ installation }: Layout): string =>
  installation === null
    ? ''
    : `# yaml-language-server: $schema=../${installation}/scenarios/schema.json\n`;

export function pipeline(layout: Layout): Template {
  const { top, folder, gitlab } = layout;
  const about = 'two minutes of fuzzing and the tests on every change';
  if (gitlab === null) {
    // The packages of one repository have a workflow each.
    const name = folder === '.' ? 'seedraft' : `seedraft-${folder.replaceAll('/', '-')}`;
    return { file: `${top}.github/workflows/${name}.yml`, about, text: githubWorkflow(layout) };
  }
  const included = gitlab.includes('/') ? `; add to .gitlab-ci.yml: include: ${gitlab}` : '';
  return { file: `${top}${gitlab}`, about: `${about}${included}`, text: gitlabJob(layout) };
}
