/** Runs a function as the program of a simulated machine. */

import { drive, Program, ProgramWorld } from '../../packages/programs/src/index.ts';
import { defineScenario, scenarioToPlan } from '../../sim/src/index.ts';

const scenario = defineScenario({ name: 'programs', workload: { kind: 'none', for: '1s' } });

export type Load = (name: string) => unknown;

/**
 * Runs each of `programs` on its own machine (m1, m2, ...), and resolves with their results.
 * `bundle` sets OWN to the modules of the product that they may load, as in `load('.')`.
 */
export async function simulated<T>(
  programs: readonly ((load: Load) => Promise<T>)[],
  {
    seed = '1',
    network = {},
    within = 600,
    bundle = '',
    during = (_world: ProgramWorld): void => {},
  } = {},
): Promise<{ results: T[]; world: ProgramWorld }> {
  const drawn = scenarioToPlan(scenario, seed);
  const plan = { ...drawn, turn: 0, bytes: false, network: { ...drawn.network, ...network } };
  const program = new Program(`${bundle}\nRUN(require, globalThis.OWN);`, ['RUN']);
  const results: T[] = [];
  const finished = new Set<number>();
  const hosts = programs.map((run, at) => ({
    name: `m${at + 1}`,
    program,
    env: {},
    extras: () => ({
      RUN: (load: Load, own: unknown) => {
        void run((name) => (name === '.' ? own : load(name))).then((result) => {
          results[at] = result;
          finished.add(at);
        });
      },
    }),
  }));

  const world = new ProgramWorld({ plan, hosts, keepChoices: false });
  world.start([]);
  world.timeLimit = Infinity;
  during(world);

  const isMet = (): boolean => finished.size === programs.length;
  const wait = { until: within * 1e6, isMet };
  if (!(await drive(world, () => world.advance(wait)))) throw new Error('programs did not end');
  return { results, world };
}
