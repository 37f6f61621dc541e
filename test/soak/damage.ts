/**
 * `node damage.js [--trials 1000] [--seed 1]`: flips one bit on the disks of a cluster of three,
 * and checks that no entry with an intact copy is lost. In a third of the trials the bit is in the
 * record of the same entry on two or three members, otherwise anywhere on one. All three are then
 * started, as an operator would. If a majority may vote, a member that can win must have the whole
 * log; otherwise the remedy that they name is applied. In every trial the remedy must restore each
 * entry that was intact on any disk before the start, and report exactly the others.
 *
 * Whether an entry is intact is decided from the bytes, not by recovery: it must be in a record
 * that passes its checksums. A failing trial is printed, with exit code 1.
 */
import {
  cpSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { parseArgs } from 'node:util';
import type { Index } from 'seedraft/core';
import {
  type Directory,
  describeRanges,
  type IndexRange,
  scanLevelDirectory,
} from '../../packages/store/src/index.ts';
import { forceConfiguration, openDirectory } from '../../packages/store/src/level/index.ts';
import { type Draw, drawFrom, one } from './draw.ts';
import { entryOf, live } from './life.ts';
import { type Place, placesIn } from './places.ts';

const { values } = parseArgs({
  options: {
    trials: { type: 'string', default: '1000' },
    seed: { type: 'string', default: '1' },
  },
});

const MEMBERS = [1, 2, 3];
/** Every member has acknowledged up to here at least. */
const LAST: Index = 230;
const SILENT = {
  durable() {},
  persisted() {},
  persistFailed() {},
  bootstrapWritten() {},
  bootstrapFailed() {},
  snapshotWritten() {},
  snapshotSealed() {},
  snapshotRead() {},
  snapshotFailed() {},
};

/** The location of the flipped bit on each damaged member. */
interface Damage {
  readonly kind: string;
  readonly at: ReadonlyMap<number, readonly Place[]>;
  readonly mask: number;
}

async function threeMembers(root: string): Promise<string[]> {
  const sources: string[] = [];
  for (const id of MEMBERS) {
    const directory = path.join(root, `n${id}`);
    const shape = { starts: 4, entries: 40 + 4 * id, inFlight: 1 + id, snapshotBytes: 20_000 };
    await live({ ...shape, id, directory, until: LAST }, () => {});
    sources.push(directory);
  }
  return sources;
}

const storeOf = (directory: string): string =>
  path.join(directory, readdirSync(directory).find((name) => /^store-\d+$/.test(name))!);

/** Returns every location of an entry's bytes in a member's directory. */
function placesOf(directory: string, index: Index): Place[] {
  const { data } = entryOf(index);
  return readdirSync(storeOf(directory)).flatMap((name) => {
    const file = path.join(path.basename(storeOf(directory)), name);
    const offset = readFileSync(path.join(directory, file)).indexOf(data);
    return offset === -1 ? [] : [{ file, offset }];
  });
}

function drawDamage(draw: Draw, trial: number, sources: readonly string[]): Damage {
  const mask = 1 << draw(8);
  if (trial % 3 !== 0) {
    const id = one(draw, MEMBERS);
    const [kind, places] = one(draw, [...placesIn(sources[id - 1]!)]);
    return { kind, at: new Map([[id, [one(draw, places)]]]), mask };
  }
  const spared = trial % 2 === 0 ? 0 : one(draw, MEMBERS);
  const damagedIds = MEMBERS.filter((id) => id !== spared);
  const held = (index: Index) => sources.every((source) => placesOf(source, index).length > 0);
  let index = 1 + draw(LAST);
  while (!held(index)) index = 1 + draw(LAST);
  const at = new Map(damagedIds.map((id) => [id, placesOf(sources[id - 1]!, index)]));
  return { kind: `the same record on ${damagedIds.length}`, at, mask };
}

const filesOf = (folder: string): Directory => ({
  list: () => readdirSync(folder),
  size: (name) => statSync(path.join(folder, name)).size,
  read: (name, offset, length) =>
    readFileSync(path.join(folder, name)).subarray(offset, offset + length),
});

/** Returns the entries that are intact on no disk, judging by the bytes alone. */
function lostEverywhere(directories: readonly string[]): Index[] {
  const records = directories.flatMap((directory) =>
    scanLevelDirectory(filesOf(storeOf(directory))).records.map(({ key, value }) => ({
      isGroup: key.startsWith('group/'),
      value: Buffer.from(value),
    })),
  );
  const groups = records.filter(({ isGroup }) => isGroup);
  const all = Array.from({ length: LAST }, (_, at) => at + 1);
  return all.filter((index) => {
    const data = Buffer.from(entryOf(index).data);
    return !groups.some(({ value }) => value.includes(data));
  });
}

/** Starts the members, and counts those that start and those that may vote with the whole log. */
async function start(directories: readonly string[]): Promise<number> {
  let fit = 0;
  for (const directory of directories) {
    const options = { directory, durability: 'default', events: SILENT } as const;
    const opened = await openDirectory({ ...options, onFailure: () => {} });
    if (opened.outcome !== 'open') {
      if (opened.outcome !== 'refused' || opened.code !== 'DIRECTORY_DAMAGED') {
        throw new Error(`${directory}: ${JSON.stringify(opened)}`);
      }
      continue;
    }
    const { entries, snapshot, repairUntil } = opened.recovered.core;
    await opened.close();
    if (repairUntil > 0) continue;
    const last = Math.max(entries.at(-1)?.index ?? 0, snapshot?.lastIncludedIndex ?? 0);
    if (last < LAST) throw new Error(`${directory} may vote with a log that ends at ${last}`);
    fit += 1;
  }
  return fit;
}

const within = (ranges: readonly IndexRange[], index: Index): boolean =>
  ranges.some(({ from, to }) => index >= from && index <= to);

/**
 * Applies the remedy, and describes what it failed to restore or misreported. Returns null if it
 * worked.
 */
async function remedy(directories: readonly string[], lost: readonly Index[]) {
  let missing: readonly IndexRange[] = [];
  // The bit may be in a member's IDENTITY file. Then another member is used.
  const [own, ...others] = [...directories].sort((a, b) => Number(isNamed(b)) - Number(isNamed(a)));
  const decide = async ({ forcing }: { forcing: { missing: readonly IndexRange[] } }) => {
    missing = forcing.missing;
    return 'new';
  };
  const readable = others.filter(isNamed);
  const forced = await forceConfiguration(own!, decide, undefined, readable);
  if (forced.outcome !== 'forced') return { missing, problem: JSON.stringify(forced) };

  const opened = await openDirectory({
    directory: own!,
    durability: 'default',
    events: SILENT,
    onFailure: () => {},
  });
  if (opened.outcome !== 'open') return { missing, problem: `not open: ${JSON.stringify(opened)}` };
  await opened.close();

  const { entries, snapshot } = opened.recovered.core;
  const base = snapshot?.lastIncludedIndex ?? 0;
  for (let index = base + 1; index <= LAST; index += 1) {
    const entry = entries.find((each) => each.index === index);
    const isThere = entry !== undefined && Buffer.compare(entry.data, entryOf(index).data) === 0;
    const isNamedMissing = within(missing, index);
    if (isThere === isNamedMissing) return { missing, problem: `entry ${index}: ${isThere}` };
    if (!isThere && !lost.includes(index)) {
      return { missing, problem: `entry ${index} was intact on a disk` };
    }
  }
  return { missing, problem: null };
}

function isNamed(directory: string): boolean {
  return readFileSync(path.join(storeOf(directory), 'IDENTITY')).length > 0;
}

async function attempt(copies: readonly string[], { at, mask }: Damage) {
  for (const [id, places] of at) {
    for (const { file, offset } of places) {
      const name = path.join(copies[id - 1]!, file);
      const bytes = readFileSync(name);
      bytes[offset]! ^= mask;
      writeFileSync(name, bytes);
    }
  }
  const lost = lostEverywhere(copies);
  const fit = await start(copies);
  return { fit, ...(await remedy(copies, lost)) };
}

async function main(): Promise<number> {
  const root = mkdtempSync(path.join(tmpdir(), 'seedraft-damage-'));
  const draw = drawFrom(Number(values.seed));
  const tally = new Map<string, number>();
  let failed = 0;

  try {
    const sources = await threeMembers(root);
    for (let trial = 1; trial <= Number(values.trials); trial += 1) {
      const damage = drawDamage(draw, trial, sources);
      const copies = MEMBERS.map((id) => path.join(root, `t${trial}-${id}`));
      for (const [at, copy] of copies.entries()) cpSync(sources[at]!, copy, { recursive: true });
      const { fit, missing, problem } = await attempt(copies, damage);
      for (const copy of copies) rmSync(copy, { recursive: true });
      const how = fit >= 2 ? 'goes on by itself' : 'goes on by the remedy';
      const left = missing.length === 0 ? 'nothing lost' : 'what is damaged everywhere is named';
      const line = `${damage.kind}: ${how}, ${left}`;
      tally.set(line, (tally.get(line) ?? 0) + 1);
      if (problem === null) continue;
      failed += 1;
      const where = JSON.stringify([...damage.at]);
      const reported = missing.length === 0 ? 'nothing' : describeRanges(missing);
      console.error(
        `trial ${trial}, ${damage.kind}, ${where} mask ${damage.mask}: ${problem} (named: ${reported})`,
      );
    }
  } finally {
    rmSync(root, { recursive: true });
  }

  for (const [line, count] of [...tally].sort()) console.log(`${`${count}`.padStart(6)}  ${line}`);
  console.log(`${values.trials} trials, ${failed} failed`);
  return failed === 0 ? 0 : 1;
}

process.exit(await main());
