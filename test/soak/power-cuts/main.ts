/**
 * `node main.js [--states 5000] [--only log,rows,records] [--seed 1] [--build 0.10.0] [--json]`:
 * starts a lone member from states that a power cut may leave, and compares what it serves with the
 * acknowledged writes. The method is that of ALICE (Pillai et al., OSDI 2014).
 *
 * A member lives several times on one disk. The system calls of each life are recorded, and states
 * are drawn from moments among them. The next life begins at one more such moment, after a kill or
 * a power cut, so the cuts also strike during recoveries. The calls depend on timing, so a seed does
 * not repeat a run; the directory of a failure is kept instead.
 */
import { mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { ROOT } from '../../mutants/root.ts';
import { freePort } from '../../node/free-ports.ts';
import { releasedBuild } from '../../released/build.ts';
import { drawFrom, one } from '../draw.ts';
import { Report } from '../report.ts';
import {
  afterPowerCut,
  assertSameTree,
  type Folder,
  folderOf,
  Process,
  writeTree,
} from './disk.ts';
import {
  KEYS,
  openSubject,
  type Place,
  SUBJECTS,
  type SubjectName,
  valueOfVersion,
} from './subjects.ts';
import { type Call, recordCalls } from './system-calls.ts';
import type { Load, Printed } from './writer.ts';

const { values } = parseArgs({
  options: {
    states: { type: 'string', default: '5000' },
    only: { type: 'string', default: SUBJECTS.join() },
    seed: { type: 'string', default: '1' },
    build: { type: 'string' },
    json: { type: 'boolean', default: false },
  },
});

const WRITER = fileURLToPath(new URL('writer.js', import.meta.url));
const LIVES_OF_A_DISK = 8;
const MOST_STATES_OF_A_LIFE = 40;
const WRITES_OF_A_LIFE = 90;
/** More than the calls or writes of any life. */
const LIFE_SPAN = 1_000_000;

/** A disk, and for each key the versions that it may have. */
interface World {
  readonly root: Folder;
  readonly versions: Map<string, number[]>;
}

const report = new Report('power-cuts', values.json);
const draw = drawFrom(Number(values.seed));
const build = values.build === undefined ? ROOT : (await releasedBuild(values.build))!;
const work = realpathSync(mkdtempSync(path.join(tmpdir(), 'seedraft-power-cuts-')));
const address = `127.0.0.1:${await freePort()}`;
const counts = { states: 0, duringRecovery: 0, duringEdit: 0, lives: 0 };
const wrong: string[] = [];

const placeOf = (subject: SubjectName, folder: string): Place => ({
  subject,
  build,
  address,
  data: path.join(work, folder, 'data'),
});

/** Starts from the state, reads all keys, and writes. Returns false if any of that goes wrong. */
async function isServed(subject: SubjectName, { root, versions }: World): Promise<boolean> {
  writeTree(root, path.join(work, 'state'));
  const warnings: string[] = [];
  try {
    const opened = await openSubject(placeOf(subject, 'state'), (text) => warnings.push(text));
    try {
      for (const key of KEYS) {
        const [found, allowed] = [await opened.read(key), versions.get(key)!];
        if (!allowed.some((version) => valueOfVersion(subject, version) === found))
          throw new Error(`${key} is ${found?.slice(0, 20)}, and none of the versions ${allowed}`);
      }
      await opened.write(KEYS[0]!, 'after the power cut');
    } finally {
      await opened.close();
    }
    return true;
  } catch (thrown) {
    const kept = path.join(work, `failure-${wrong.length}`);
    writeTree(root, kept);
    wrong.push(`${kept}: ${subject}: ${[(thrown as Error).message, ...warnings].join('; ')}`);
    return false;
  }
}

const isEdit = (call: Call): boolean => call.kind === 'write' && call.path.includes('MANIFEST');

/** Draws positions in the list. Changes of names and of a MANIFEST are rare, and matter most. */
function drawMoments(calls: readonly Call[], count: number): number[] {
  const candidates = calls.flatMap((call, position) => {
    if (call.kind !== 'print' && /\/(lock\/|LOG)/.test(call.path)) return [];
    if (call.kind === 'open' && !call.flags.includes('O_CREAT')) return [];
    const isCommon = ['write', 'sync', 'print'].includes(call.kind);
    return Array<number>(isEdit(call) ? 40 : isCommon ? 1 : 10).fill(position);
  });
  return Array.from({ length: count }, () => one(draw, candidates));
}

/** Records one life, and tries states from it. Returns the world in which the next life begins. */
async function live(subject: SubjectName, world: World, states: number): Promise<World> {
  counts.lives += 1;
  const began = counts.lives * LIFE_SPAN;
  const directory = path.join(work, 'life');
  writeTree(world.root, directory);
  const load: Load = { ...placeOf(subject, 'life'), firstVersion: began, writes: WRITES_OF_A_LIFE };
  const isUsed = [...world.versions.values()].some(([acknowledged]) => acknowledged !== 0);
  const calls = await recordCalls(directory, [WRITER, JSON.stringify(load)]);

  const [end, ...moments] = drawMoments(calls, states + 1);
  const member = new Process(world.root, began);
  const cutPower = (): World => ({
    root: afterPowerCut(world.root, draw),
    versions: structuredClone(world.versions),
  });
  let isOpen = false;
  let next = world;
  for (const [position, call] of calls.entries()) {
    member.apply(call, position);
    if (call.kind === 'print') {
      const printed = JSON.parse(call.line) as Printed;
      if (printed.event === 'opened') isOpen = true;
      else if (printed.event === 'began') world.versions.get(printed.key)!.push(printed.version);
      else world.versions.set(printed.key, [printed.version]);
    }
    if (position === end) {
      const cut = cutPower();
      // A kill loses nothing, and leaves the unsynced changes to a later power cut.
      next = draw(3) > 0 && (await isServed(subject, cut)) ? cut : structuredClone(world);
    }
    for (const _ of moments.filter((moment) => moment === position)) {
      await isServed(subject, cutPower());
      counts.states += 1;
      if (!isOpen && isUsed) counts.duringRecovery += 1;
      if (isOpen && isEdit(call)) counts.duringEdit += 1;
    }
  }
  assertSameTree(world.root, directory);
  return next;
}

const subjects = values.only.split(',') as SubjectName[];
const share = Math.ceil(Number(values.states) / subjects.length);
const statesOfALife = Math.min(MOST_STATES_OF_A_LIFE, Math.ceil(share / 2));
for (const subject of subjects) {
  let world!: World;
  for (let life = 0; life * statesOfALife < share; life += 1) {
    // The version 0 is a deletion.
    if (life % LIVES_OF_A_DISK === 0)
      world = { root: folderOf(), versions: new Map(KEYS.map((key) => [key, [0]])) };
    world = await live(subject, world, statesOfALife);
    report.progress(`${subject}: ${counts.states} states, ${wrong.length} failed`);
  }
}

if (wrong.length === 0) rmSync(work, { recursive: true });
const summary = `${counts.states} states, ${counts.duringRecovery} of them during a recovery and ${counts.duringEdit} during an edit of a MANIFEST; ${wrong.length} failed`;
process.exitCode = report.end(summary, counts, wrong);
