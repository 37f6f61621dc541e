/** `npm run mutants -- --generated`: draws small mistakes made by machine, and tells which of them the swarm finds. See docs/development.md, Planted bugs. */
import { appendFileSync, existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { inLanes } from '../lanes.ts';
import { TypeChecker } from '../types.ts';
import { isHarmless } from './harmless.ts';
import { drawn, type Mistake, mistakesIn, ROOMS, type Room } from './mistakes.ts';
import { occasionsOf } from './probes.ts';
import { ALIVE, type Fate, fateOf, NOT_COMPILED, tryMistake } from './trial.ts';

const USAGE = `npm run mutants -- --generated [ID...] [options]

  IDs             these mistakes, harmless ones too; none: a sample
  --sample N      number of mistakes to draw (default 60)
  --draw TEXT     the seed of the draw (default 1)
  --rooms NAMES   of ${Object.keys(ROOMS).join(',')} (default: all)
  --seeds N       seeds of the swarm that look for each (default 240: at most a minute of one core)
  --workers N     mistakes at a time (default 2)
  --shard I/N     the i-th of n parts of the sample, for several machines
  --results FILE  appends a JSON object a line for each mistake, and skips those that FILE has; put files together with cat
`;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    generated: { type: 'boolean' },
    help: { type: 'boolean', default: false },
    sample: { type: 'string', default: '60' },
    draw: { type: 'string', default: '1' },
    rooms: { type: 'string', default: Object.keys(ROOMS).join(',') },
    seeds: { type: 'string', default: '240' },
    workers: { type: 'string', default: '2' },
    shard: { type: 'string', default: '1/1' },
    results: { type: 'string' },
  },
});

class Misuse extends Error {}

function positive(name: string, text: string): number {
  const value = Number(text);
  if (Number.isSafeInteger(value) && value > 0) return value;
  throw new Misuse(`--${name} takes a whole number from 1 on, not ${text}`);
}

function roomsOf(text: string): Room[] {
  return text.split(',').map((name) => {
    if (Object.hasOwn(ROOMS, name)) return name as Room;
    throw new Misuse(`--rooms takes some of ${Object.keys(ROOMS).join(',')}, not ${name}`);
  });
}

function shardOf(sample: readonly Mistake[], text: string): Mistake[] {
  const [part = 0, parts = 0] = text.split('/').map(Number);
  if (!(Number.isSafeInteger(parts) && Number.isSafeInteger(part) && part >= 1 && part <= parts)) {
    throw new Misuse(`--shard takes a part and the number of parts, such as 2/3, not ${text}`);
  }
  return sample.filter((_, place) => place % parts === part - 1);
}

async function chosen(): Promise<Mistake[]> {
  const sample = positive('sample', values.sample);
  const all = await mistakesIn(roomsOf(values.rooms));
  if (positionals.length === 0) return shardOf(drawn(all, sample, values.draw), values.shard);
  return positionals.map((id) => {
    const mistake = all.find((known) => known.id === id);
    if (mistake !== undefined) return mistake;
    throw new Misuse(`no mistake ${id}: its line has changed, or it is in another room`);
  });
}

function known(file: string | undefined): Map<string, Fate> {
  if (file === undefined || !existsSync(file)) return new Map();
  const lines = readFileSync(file, 'utf8').split('\n').filter(Boolean);
  return new Map(lines.map((line) => JSON.parse(line) as Fate).map((fate) => [fate.id, fate]));
}

function storyOf(fate: Fate): string {
  const { rule, seed, occasions } = fate;
  if (rule === NOT_COMPILED) return rule;
  if (rule !== null) return `${rule} in seed ${seed}`;
  if (isHarmless(fate)) return 'harmless';
  return occasions === 0 ? 'ALIVE, no seed meets it' : `ALIVE, met in ${occasions} seeds`;
}

function lineOf(fate: Fate): string {
  const { id, file, line, title, seconds } = fate;
  return `${id}  ${storyOf(fate).padEnd(24)} ${seconds} s  ${file}:${line}  ${title}`;
}

function scoreOf(fates: readonly Fate[]): string[] {
  const rooms = Object.keys(ROOMS).filter((room) => fates.some((fate) => fate.room === room));
  return [...rooms, 'all'].map((room) => {
    const drawn = fates.filter((fate) => room === 'all' || fate.room === room);
    const here = drawn.filter(({ rule }) => rule !== NOT_COMPILED);
    const harmful = here.filter((fate) => fate.rule !== null || !isHarmless(fate));
    const dead = harmful.filter(({ rule }) => rule !== null).length;
    const share = ((100 * dead) / Math.max(1, harmful.length)).toFixed(1);
    const rest = `${here.length - harmful.length} harmless, ${drawn.length - here.length} not compiled`;
    return `${room.padEnd(8)} ${dead} of ${harmful.length} found (${share} %), ${rest}`;
  });
}

async function main(): Promise<void> {
  if (values.help) {
    console.log(USAGE);
    return;
  }
  const fates = known(values.results);
  const seeds = positive('seeds', values.seeds);
  const workers = positive('workers', values.workers);
  const mistakes = await chosen();
  const note = (fate: Fate): void => {
    fates.set(fate.id, fate);
    console.log(lineOf(fate));
    if (values.results !== undefined) appendFileSync(values.results, `${JSON.stringify(fate)}\n`);
  };
  const open = (): Mistake[] => mistakes.filter(({ id }) => !fates.has(id));
  // Whoever makes such a mistake also removes the names that it leaves unused.
  const types = new TypeChecker(open(), { noUnusedLocals: false, noUnusedParameters: false });
  for (const mistake of open()) {
    if (types.errorsWith(mistake).length > 0)
      note(fateOf(mistake, { rule: NOT_COMPILED, seed: 0 }));
    else if (positionals.length === 0 && isHarmless(mistake)) note(fateOf(mistake, ALIVE));
  }
  const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-mistakes-'));
  try {
    const occasions = await occasionsOf(open(), seeds, folder);
    await inLanes(open(), workers, async (mistake) => {
      note(await tryMistake(mistake, occasions.get(mistake.id)!, folder));
    });
    console.log(`\n${scoreOf(mistakes.map(({ id }) => fates.get(id)!)).join('\n')}`);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

try {
  await main();
} catch (thrown) {
  if (!(thrown instanceof Misuse)) throw thrown;
  console.error(thrown.message);
  process.exitCode = 64;
}
