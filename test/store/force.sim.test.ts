/**
 * Forcing a new cluster: a survivor's directory continues under a new cluster id as the only voter,
 * with its whole log and one more entry. Proves: at every crash point the directory belongs
 * entirely to the old member or to the new one; and nothing happens without confirmation, or to a
 * running member.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { crc32c } from 'seedraft/codec';
import { afterAll, expect, test } from 'vitest';
import { DurableFiles } from '../../packages/store/src/level/files.ts';
import {
  beginJoin,
  createDirectory,
  type Forceable,
  forceConfiguration,
  openDirectory,
} from '../../packages/store/src/level/index.ts';
import { configuration, entries, entry, INCARNATION, write } from '../sim/disk/fixtures.ts';
import { TestHost } from '../sim/disk/host.ts';
import { createMember, openMember, Scratch } from './real-member.ts';

const scratch = new Scratch();
afterAll(() => scratch.remove());

const bytes = new Uint8Array(5000).map((_, i) => i & 0xff);

/** Entries 1..30 in terms 1 and 4, and a snapshot up to 10. */
async function survivor(): Promise<string> {
  const directory = scratch.fresh();
  await createMember(directory);
  const { store, settled, close } = await openMember(directory);
  store.persist(write(1, 1, entries(1, 20, 1)));
  store.persist(write(2, 4, entries(21, 30, 4)));
  store.writeSnapshot('s', 0, bytes);
  await settled();
  const place = { lastIncludedIndex: 10, lastIncludedTerm: 1, configurationIndex: 0 };
  const sum = { size: bytes.length, checksum: crc32c(bytes) };
  store.sealSnapshot({ id: 's', ...place, configuration, ...sum }, 8);
  await settled();
  await close();
  return directory;
}

async function recoveredFrom(directory: string) {
  const { identity, recovered, warning, close } = await openMember(directory);
  await close();
  return { identity, core: recovered.core, warning };
}

const yes = async () => 'new';

test('everything is kept, and a last entry in a higher term makes it the only voter', async () => {
  const directory = await survivor();
  const before = await recoveredFrom(directory);
  let seen: Forceable | null = null;

  const forced = await forceConfiguration(directory, async (what) => {
    seen = what;
    return 'new';
  });
  expect(forced).toMatchObject({ outcome: 'forced', identity: { clusterId: 'new', id: 1 } });
  expect(seen).toMatchObject({
    identity: { clusterId: 'c1' },
    sentence: '',
    forcing: { committed: 10, lastIndex: 30, lostUntil: 0, previously: configuration },
  });

  const { identity, core, warning } = await recoveredFrom(directory);
  expect(warning).toBeNull();
  expect(identity).toEqual({ ...before.identity, clusterId: 'new' });
  expect(core.snapshot).toEqual(before.core.snapshot);
  expect(core.entries.slice(0, -1)).toEqual(before.core.entries.slice(2));
  expect(core.hardState).toEqual({ term: 5, votedFor: 0 });
  const [own] = configuration.members;
  expect(core.entries.at(-1)).toMatchObject({
    index: 31,
    term: 5,
    kind: 'configuration',
    configuration: {
      members: [{ ...own!, incarnation: INCARNATION, role: 'voter' }],
      outgoing: null,
      highestId: 3,
    },
  });
  expect(readdirSync(directory).sort()).toEqual(['lock', 'store-000002']);
});

test('a crash at any step leaves the old member or the new one, and the same command completes it', async () => {
  const directory = await survivor();
  const before = await recoveredFrom(directory);
  const points: string[] = [];
  const files = new DurableFiles(() => points.push(scratch.copyOf(directory)));
  await forceConfiguration(directory, yes, files);
  points.push(scratch.copyOf(directory));
  const names: string[] = [];
  for (const point of points) {
    const { identity, core } = await recoveredFrom(point);
    names.push(identity.clusterId);
    const isNew = identity.clusterId === 'new';
    expect(core.entries.at(-1)!.index).toBe(isNew ? 31 : 30);
    expect(core.hardState).toEqual(isNew ? { term: 5, votedFor: 0 } : before.core.hardState);
    if (isNew) continue;
    expect(await forceConfiguration(point, yes)).toMatchObject({ outcome: 'forced' });
    expect((await recoveredFrom(point)).core.entries.at(-1)!.index).toBe(31);
  }
  expect(new Set(names)).toEqual(new Set(['c1', 'new']));
  expect(names.lastIndexOf('c1')).toBeLessThan(names.indexOf('new'));
});

test('it is refused without confirmation, with the old cluster id, or while the member runs', async () => {
  const directory = await survivor();
  const before = await recoveredFrom(directory);
  expect(await forceConfiguration(directory, async () => null)).toEqual({ outcome: 'left' });
  expect(await forceConfiguration(directory, async () => 'c1')).toMatchObject({
    code: 'IDENTITY_MISMATCH',
  });
  expect(await recoveredFrom(directory)).toEqual(before);
  const running = await openMember(directory);
  expect(await forceConfiguration(directory, yes)).toMatchObject({ code: 'DIRECTORY_LOCKED' });
  await running.close();
});

test('a directory with nothing to continue from is refused, and nothing is created', async () => {
  const nowhere = scratch.fresh();
  expect(await forceConfiguration(nowhere, yes)).toMatchObject({ code: 'DIRECTORY_EMPTY' });
  expect(() => readdirSync(nowhere)).toThrow(/ENOENT/);
  const joining = scratch.fresh();
  await beginJoin(joining, { clusterId: 'c1', incarnation: INCARNATION, name: 'n4' });
  expect(await forceConfiguration(joining, yes)).toMatchObject({ code: 'DIRECTORY_EMPTY' });
});

/** Creates a data directory with entries 1..60 of one term, written in groups of ten. */
async function sixty(): Promise<string> {
  const directory = scratch.fresh();
  await createMember(directory);
  const member = await openMember(directory);
  for (let seq = 1; seq <= 6; seq += 1) {
    member.store.persist(write(seq, 1, entries(seq * 10 - 9, seq * 10, 1, 400)));
    await member.settled();
  }
  await member.close();
  return directory;
}

/** Flips one bit in the only copy of entry `index`. */
function flipEntry(directory: string, index: number): void {
  const place = path.join(directory, 'store-000001');
  const log = readdirSync(place).find((name) => name.endsWith('.log'))!;
  const content = readFileSync(path.join(place, log));
  content[content.indexOf(entry(index, 1, 400).data) + 9]! ^= 1;
  writeFileSync(path.join(place, log), content);
}

async function forced(directory: string, others: readonly string[] = []) {
  const seen: Forceable[] = [];
  const decide = async (what: Forceable) => {
    seen.push(what);
    return 'new';
  };
  const outcome = await forceConfiguration(directory, decide, undefined, others);
  if (outcome.outcome !== 'forced') throw new Error(JSON.stringify(outcome));
  const { core } = await recoveredFrom(directory);
  const commands = core.entries.filter(({ kind }) => kind === 'command').map(({ index }) => index);
  return { ...seen[0]!, kept: outcome.kept, core, commands };
}

const upTo = (last: number) => Array.from({ length: last }, (_, at) => at + 1);

test.each(['at once', 'after a start that set it aside'])(
  'a log with a hole loses only the missing entries: %s',
  async (when) => {
    const directory = await sixty();
    flipEntry(directory, 35);
    if (when !== 'at once') expect((await recoveredFrom(directory)).core.repairUntil).toBe(60);
    const { forcing, kept, core, commands } = await forced(directory);
    expect(forcing).toMatchObject({ lastIndex: 60, lostUntil: 0, missing: [{ from: 31, to: 40 }] });
    expect(commands).toEqual(upTo(60).filter((index) => index <= 30 || index > 40));
    expect(core.repairUntil).toBe(0);
    expect(core.entries.at(-1)).toMatchObject({ index: 61, term: 2 });
    // The damaged files are kept for manual recovery, also across later starts.
    await recoveredFrom(directory);
    const left = readdirSync(directory).filter((name) => name.endsWith('.old'));
    expect(left.map((name) => path.join(directory, name)).sort()).toEqual([...kept].sort());
    expect(left).toContain('store-000001.old');
  },
);

test('damaged files are kept until the missing entries are restored, and no longer', async () => {
  const directory = await sixty();
  flipEntry(directory, 35);
  const member = await openMember(directory);
  const { repairUntil, entries: known } = member.recovered.core;
  expect([repairUntil, known.at(-1)?.index]).toEqual([60, 30]);
  member.store.persist(write(1, 2, entries(31, 50, 1, 400)));
  await member.settled();
  expect(readdirSync(directory)).toContain('store-000001.kept');
  member.store.persist({ ...write(2, 2, entries(51, 60, 1, 400)), repairUntil: 0 });
  await member.settled();
  await member.close();
  expect(readdirSync(directory).sort()).toEqual(['lock', 'store-000002']);
});

test('what one member lacks is taken from the directories of others', async () => {
  const directories = [await sixty(), await sixty(), await sixty()];
  const [one, two, three] = directories as [string, string, string];
  for (const directory of directories) flipEntry(directory, 12);
  flipEntry(one, 35);
  flipEntry(two, 58);
  const { forcing, commands } = await forced(one, [two, three]);
  expect(forcing.missing).toEqual([{ from: 11, to: 20 }]);
  expect(commands).toEqual(upTo(60).filter((index) => index <= 10 || index > 20));
});

test('all entries are kept even without the record that marks the start of the log', async () => {
  const directory = await sixty();
  const place = path.join(directory, 'store-000001');
  for (const name of readdirSync(place).filter((one) => /\.(log|ldb)$/.test(one))) {
    const content = readFileSync(path.join(place, name));
    const at = content.indexOf('base/');
    if (at === -1) continue;
    content[at + 40]! ^= 1;
    writeFileSync(path.join(place, name), content);
  }
  await expect(openMember(directory)).rejects.toThrow(
    /DIRECTORY_DAMAGED.*the base record, with which the log begins, is unreadable/,
  );
  const { forcing, commands } = await forced(directory);
  expect(forcing.missing).toEqual([]);
  expect(commands).toEqual(upTo(60));
});

test('without its tail marker a member keeps all its entries, though it could never vote again', async () => {
  const directory = await survivor();
  const place = path.join(directory, readdirSync(directory).find((name) => name !== 'lock')!);
  writeFileSync(path.join(place, 'WITNESS'), new Uint8Array(12_800));
  const events = new TestHost();
  const opening = await openDirectory({
    directory,
    durability: 'default',
    events,
    onFailure: () => {},
  });
  expect(opening).toMatchObject({ code: 'DIRECTORY_DAMAGED' });
  const { forcing, core } = await forced(directory);
  expect(forcing).toMatchObject({ committed: 10, lastIndex: 30, missing: [] });
  expect(core.entries.at(-1)!.index).toBe(31);
});

test('a directory of another cluster is refused as a source of entries', async () => {
  const [directory, other] = [await survivor(), await survivor()];
  await forceConfiguration(other, async () => 'c2');
  expect(await forceConfiguration(directory, yes, undefined, [other])).toMatchObject({
    code: 'IDENTITY_MISMATCH',
    sentence: expect.stringContaining(`${other} belongs to cluster c2, not to c1`),
  });
});

test('so is one of another cluster with the same name, unless it lists the survivor', async () => {
  const identity = { clusterId: 'c1', id: 2, incarnation: 'f'.repeat(32), name: 'n2' };
  const directory = await survivor();
  const [stranger, peer] = [scratch.fresh(), scratch.fresh()];
  const listing = (first) => {
    const incarnations = [first, identity.incarnation, 'e'.repeat(32)];
    const members = configuration.members.map((one, at) => ({
      ...one,
      incarnation: incarnations[at],
    }));
    return { ...configuration, members };
  };
  await createDirectory(stranger, identity, listing('d'.repeat(32)));
  await createDirectory(peer, identity, listing(INCARNATION));

  expect(await forceConfiguration(directory, yes, undefined, [stranger])).toMatchObject({
    code: 'IDENTITY_MISMATCH',
    sentence: expect.stringContaining('both named c1'),
  });
  expect(await forceConfiguration(directory, yes, undefined, [peer])).toMatchObject({
    outcome: 'forced',
  });
});
