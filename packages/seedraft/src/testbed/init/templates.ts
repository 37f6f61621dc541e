/**
 * The files that `seedraft init` writes: an example state machine, and everything needed to test
 * it.
 */
import { commandLine } from '../../support/shell.ts';
import type { Layout } from './layout.ts';
import { githubWorkflow, gitlabJob } from './pipelines.ts';

export interface Template {
  readonly file: string;
  /** A description for the list of created files. */
  readonly about: string;
  readonly text: string;
}

const CONFIG = `/** Your state machine, its simulated clients, a model of correct results, and the scenarios. */
import { defineConfig, type StateMachine } from 'seedraft';
import { defineModel } from 'seedraft/check';

/** Replace this. It must be deterministic and synchronous: no clocks, randomness or promises. */
export class Counter implements StateMachine {
  #counts = new Map<string, number>();

  apply(command: unknown): number {
    const [, name, by] = command as ['add', string, number];
    const value = (this.#counts.get(name) ?? 0) + by;
    this.#counts.set(name, value);
    return value;
  }

  query(query: unknown): number {
    const [, name] = query as ['read', string];
    return this.#counts.get(name) ?? 0;
  }

  /** Returns the state in chunks. They are read later, so copy anything that may change. */
  snapshot(): Iterator<unknown> {
    return [[...this.#counts]].values();
  }

  restore(chunks: Iterable<unknown>): void {
    this.#counts = new Map([...chunks].flat() as [string, number][]);
  }
}

export default defineConfig({
  machine: () => new Counter(),

  // A simulated client. Use only \`draw\` for randomness, so that a seed always gives the same run.
  workload: () => ({
    next(draw) {
      const name = draw.key();
      if (draw.chance(0.4)) return { f: 'read', query: ['read', name] };
      return { f: 'add', command: ['add', name, draw.integer(1, 9)] };
    },
  }),

  // The sequential specification. Every run is checked against it for linearizability.
  model: defineModel({
    name: 'counter',
    initial: 0,
    partition: ([, name]: [string, string]) => name,
    operations: {
      add: {
        apply: (count: number, [, , by]: [string, string, number]) => ({
          state: count + by,
          output: count + by,
        }),
      },
      read: { readOnly: true, apply: (count: number) => ({ state: count, output: count }) },
    },
  }),

  // Your own scenario, and a shipped one with random faults.
  scenarios: ['scenarios/leader-crashes.yaml', 'swarm'],
});
`;

const SCENARIO = `name: leader crashes
story: The leader dies twice while clients write; nothing acknowledged may be lost, and nothing may happen twice.
cluster: { voters: 3, snapshot: { everyEntries: 20, keep: 5 } }
workload: { clients: 5, rate: 60, retries: 5, timeout: 400ms, for: 12s }
faults:
  - { at: 2s, crash: leader, restart: 1s }
  - { at: 6s, crash: leader, restart: 1s }
`;

const testText = (
  config: string,
): string => `/** Runs the scenario, and checks the state machine against its model. More seeds: ${commandLine('fuzz')} */
import * as fc from 'fast-check';
import { machineCommands, runCommands } from 'seedraft/fast-check';
import { testScenario } from 'seedraft/vitest';
import { test } from 'vitest';
import config from './${config}';

testScenario('scenarios/leader-crashes.yaml', { config, seeds: 5 });

test('the state machine matches its model, even after a snapshot', () => {
  fc.assert(fc.property(machineCommands(), (commands) => void runCommands(config, commands)));
});
`;

/** Returns the files to create. A CommonJS project gets `.mts`, which marks an ES module. */
export function templates(layout: Layout): readonly Template[] {
  const [extension, compiled] = layout.isCommonJs ? ['mts', 'mjs'] : ['ts', 'js'];
  return [
    {
      file: `seedraft.config.${extension}`,
      about: 'a state machine, its simulated clients, and a model of correct results',
      text: CONFIG,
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
    pipeline(layout),
  ];
}

/** Points editors to the schema, for completion and validation. */
const schemaLine = ({ schema }: Layout): string =>
  schema === null ? '' : `# yaml-language-server: $schema=../${schema}\n`;

function pipeline(layout: Layout): Template {
  const { top, folder, gitlab } = layout;
  const about = 'tests and two minutes of fuzzing on every change';
  if (gitlab === null) {
    // The packages of one repository have a workflow each.
    const name = folder === '.' ? 'seedraft' : `seedraft-${folder.replaceAll('/', '-')}`;
    return { file: `${top}.github/workflows/${name}.yml`, about, text: githubWorkflow(layout) };
  }
  const included = gitlab.includes('/') ? `; add to .gitlab-ci.yml: include: ${gitlab}` : '';
  return { file: `${top}${gitlab}`, about: `${about}${included}`, text: gitlabJob(layout) };
}
