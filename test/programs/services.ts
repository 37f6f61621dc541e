/** Runs ordinary programs, each on a simulated machine of its own, until one prints `done`. */
import path from 'node:path';
import { bundleProgram, drive, Program, ProgramWorld } from '../../packages/programs/src/index.ts';
import { defineScenario, scenarioToPlan } from '../../sim/src/index.ts';
import { ROOT } from '../mutants/root.ts';
import { fromSource } from '../tools/from-source.ts';

const scenario = defineScenario({ name: 'services', workload: { kind: 'none', for: '1s' } });
const compiled = new Map<string, Promise<Program>>();

function program(file: string): Promise<Program> {
  const known = compiled.get(file);
  if (known !== undefined) return known;
  const made = bundleProgram(path.join(ROOT, 'test/programs/services', file), {
    plugins: [fromSource()],
  }).then((text) => new Program(text, ['GIVEN']));
  compiled.set(file, made);
  return made;
}

export interface Played {
  readonly hash: string;
  /** `host: line` */
  readonly lines: readonly string[];
}

interface Options {
  /** An extra global for all programs. */
  readonly given?: unknown;
  readonly seed?: string;
  readonly network?: object;
  /** Seconds of virtual time. */
  readonly within?: number;
  during?(world: ProgramWorld): void;
}

/** `files`: programs in `services/`, by the name of their host. */
export async function play(
  files: Readonly<Record<string, string>>,
  { given, seed = '1', network = {}, within = 600, during = () => {} }: Options = {},
): Promise<Played> {
  const drawn = scenarioToPlan(scenario, seed);
  const plan = { ...drawn, turn: 0, bytes: false, network: { ...drawn.network, ...network } };
  const hosts = await Promise.all(
    Object.entries(files).map(async ([name, file]) => {
      return { name, program: await program(file), env: {}, extras: () => ({ GIVEN: given }) };
    }),
  );
  const world = new ProgramWorld({ plan, hosts, keepChoices: false });
  world.start([]);
  world.timeLimit = Infinity;
  during(world);
  const isMet = (): boolean => world.printed.at(-1)?.line === 'done';
  const wait = { until: within * 1e6, isMet };
  const isDone = await drive(world, () => world.advance(wait));
  const lines = world.printed.map(({ host, line }) => `${host}: ${line}`);
  if (!isDone) throw new Error(`no program is done:\n${lines.join('\n')}`);
  return { hash: world.choices.hash, lines };
}
