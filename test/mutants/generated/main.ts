/**
 * `npm run mutants -- --generated` samples generated mutations, and reports which of them the swarm
 * finds. See test/mutants/README.md.
 */
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { UsageError } from 'seedraft';
import { positive, runCommand } from '../../tools/developer-command.ts';
import type { Planted } from '../mutant.ts';
import { MUTANTS } from '../mutants.ts';
import { mapConcurrently } from '../parallel.ts';
import { compiles, LENIENT, TypeChecker } from '../types.ts';
import { isHarmless } from './harmless.ts';
import {
  drawn,
  type Mutation,
  mutationsIn,
  type PackageName,
  SOURCE_FOLDERS,
} from './mutations.ts';
import { occasionsOf, type Search } from './occasions.ts';
import { type Race, race } from './race.ts';
import { swarmSeeds } from './seeds.ts';
import { ALIVE, type Fate, fateOf, NOT_COMPILED, tryMutation } from './trial.ts';

const USAGE = `npm run mutants -- --generated [ID...] [options]

  IDs             mutants to test, even harmless ones (default: a sample)
  --sample N      number of mutants to sample (default 60)
  --draw TEXT     the seed of the sample (default 1)
  --rooms NAMES   packages to mutate, out of ${Object.keys(SOURCE_FOLDERS).join(',')} (default: all)
  --seeds N       swarm seeds to run per mutant (default 240: at most a minute of one core)
  --seconds N     in place of --seeds: as many as one core runs in this time (default with --race: 30)
  --workers N     mutants to test in parallel (default 2)
  --shard I/N     the i-th of n parts of the sample, for several machines
  --results FILE  appends one JSON line per mutant, and skips those already in FILE; merge files with cat
  --steer FILE    the swarm is steered by the seeds that \`seedraft fuzz swarm --learn FILE\` has kept
  --race FILE     compares the CPU times of the plain swarm and of one steered by FILE; repeat it for medians over several ranges.
                  For the IDs, planted bugs too, or else for the quarter of the sample that was found last according to --results
`;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    generated: { type: 'boolean' },
    help: { type: 'boolean', default: false },
    sample: { type: 'string', default: '60' },
    draw: { type: 'string', default: '1' },
    rooms: { type: 'string', default: Object.keys(SOURCE_FOLDERS).join(',') },
    seeds: { type: 'string', default: '240' },
    seconds: { type: 'string' },
    workers: { type: 'string', default: '2' },
    shard: { type: 'string', default: '1/1' },
    results: { type: 'string' },
    steer: { type: 'string' },
    race: { type: 'string', multiple: true, default: [] },
  },
});

/** More seeds than any core runs in a second. */
const MAX_PER_SECOND = 50;

function packagesOf(text: string): PackageName[] {
  return text.split(',').map((name) => {
    if (Object.hasOwn(SOURCE_FOLDERS, name)) return name as PackageName;
    throw new UsageError(
      `--rooms takes some of ${Object.keys(SOURCE_FOLDERS).join(',')}, not ${name}`,
    );
  });
}

function shardOf(sample: readonly Mutation[], text: string): Mutation[] {
  const [part = 0, parts = 0] = text.split('/').map(Number);
  if (!(Number.isSafeInteger(parts) && Number.isSafeInteger(part) && part >= 1 && part <= parts)) {
    throw new UsageError(`--shard takes a part and the number of parts, such as 2/3, not ${text}`);
  }
  return sample.filter((_, place) => place % parts === part - 1);
}

async function chosen(ids: readonly string[]): Promise<Mutation[]> {
  const sample = positive('sample', values.sample);
  const all = await mutationsIn(packagesOf(values.rooms));
  if (positionals.length === 0) return shardOf(drawn(all, sample, values.draw), values.shard);
  return ids.map((id) => {
    const mutation = all.find((known) => known.id === id);
    if (mutation !== undefined) return mutation;
    throw new UsageError(
      `unknown mutant ${id}: its line has changed, or its package is not in --rooms`,
    );
  });
}

function known(file: string | undefined): Map<string, Fate> {
  if (file === undefined || !existsSync(file)) return new Map();
  const lines = readFileSync(file, 'utf8').split('\n').filter(Boolean);
  return new Map(lines.map((line) => JSON.parse(line) as Fate).map((fate) => [fate.id, fate]));
}

function describeFate(fate: Fate): string {
  const { rule, seed, occasions } = fate;
  if (rule === NOT_COMPILED) return rule;
  if (rule !== null) return seed === 0 ? rule : `${rule} in seed ${seed}`;
  if (isHarmless(fate)) return 'harmless';
  return occasions === 0 ? 'ALIVE, no seed reaches it' : `ALIVE, reached in ${occasions} seeds`;
}

function lineOf(fate: Fate): string {
  const { id, file, line, title, seconds } = fate;
  return `${id}  ${describeFate(fate).padEnd(24)} ${seconds} s  ${file}:${line}  ${title}`;
}

function scoreOf(fates: readonly Fate[]): string[] {
  const packages = Object.keys(SOURCE_FOLDERS).filter((packageName) =>
    fates.some((fate) => fate.room === packageName),
  );
  return [...packages, 'all'].map((packageName) => {
    const drawn = fates.filter((fate) => packageName === 'all' || fate.room === packageName);
    const here = drawn.filter(({ rule }) => rule !== NOT_COMPILED);
    const harmful = here.filter((fate) => fate.rule !== null || !isHarmless(fate));
    const dead = harmful.filter(({ rule }) => rule !== null).length;
    const share = ((100 * dead) / Math.max(1, harmful.length)).toFixed(1);
    const rest = `${here.length - harmful.length} harmless, ${drawn.length - here.length} not compiled`;
    return `${packageName.padEnd(8)} ${dead} of ${harmful.length} found (${share} %), ${rest}`;
  });
}

async function racers(): Promise<Planted[]> {
  const planted = MUTANTS.filter(({ id }) => positionals.includes(id));
  const mutations = await chosen(positionals.filter((id) => !planted.some((one) => one.id === id)));
  if (positionals.length > 0) return [...planted, ...mutations];
  const fates = known(values.results);
  const seedOf = ({ id }: Mutation): number => fates.get(id)?.seed ?? 0;
  const found = mutations.filter((mutation) => seedOf(mutation) > 0);
  if (found.length === 0) throw new UsageError('--race needs IDs, or the --results of this sample');
  return found
    .sort((one, other) => seedOf(other) - seedOf(one))
    .slice(0, Math.ceil(found.length / 4));
}

type Options = Pick<Race, 'seeds' | 'workers'> & Omit<Search, 'lists'>;

async function score({ seeds: count, workers, ...search }: Options): Promise<string[]> {
  const fates = known(values.results);
  const seeds = swarmSeeds(count, '', values.steer);
  const mutations = await chosen(positionals);
  const note = (fate: Fate): void => {
    fates.set(fate.id, fate);
    console.log(lineOf(fate));
    if (values.results !== undefined) appendFileSync(values.results, `${JSON.stringify(fate)}\n`);
  };
  const open = (): Mutation[] => mutations.filter(({ id }) => !fates.has(id));
  const types = new TypeChecker(open(), LENIENT);
  for (const mutation of open()) {
    if (!compiles(types, mutation)) note(fateOf(mutation, { rule: NOT_COMPILED, seed: 0 }));
    else if (positionals.length === 0 && isHarmless(mutation)) note(fateOf(mutation, ALIVE));
  }

  const occasions = await occasionsOf(open(), { lists: [seeds], ...search });
  await mapConcurrently(open(), workers, async (mutation) => {
    note(
      await tryMutation(mutation, { seeds, met: occasions.seeds.get(mutation.id)! }, search.folder),
    );
  });
  return scoreOf(mutations.map(({ id }) => fates.get(id)!));
}

async function main(folder: string): Promise<void> {
  if (values.help) {
    console.log(USAGE);
    return;
  }
  const isRace = values.race.length > 0;
  const time = values.seconds ?? (isRace ? '30' : undefined);
  const secondsEach = time === undefined ? undefined : positive('seconds', time);
  const seeds =
    secondsEach === undefined ? positive('seeds', values.seeds) : secondsEach * MAX_PER_SECOND;
  const workers = positive('workers', values.workers);
  const options = { seeds, workers, folder };
  const lines = isRace
    ? await race(await racers(), { ...options, files: values.race, secondsEach: secondsEach! })
    : await score({ ...options, ...(secondsEach && { secondsEach }) });
  console.log(`\n${lines.join('\n')}`);
}

await runCommand(main);
