/** Records data that only one release wrote, because of a fault or a missing feature. */
import { cpSync, mkdirSync, rmSync } from 'node:fs';
import { DurableFiles } from '../../../packages/store/dist/level/files.js';
import { healRows } from '../../../packages/store/dist/level/heal.js';
import { drawFrom } from '../../dist/soak/draw.js';
import { MACHINES, sharedObjects, toJson } from '../machines.mjs';
import { startReleased, takeBackup, withFolder } from './members.mjs';

/** A move of the state into memory left records of the state on disk in the log. */
async function unfinishedMove(release, file) {
  const { write, read } = MACHINES['keys-on-disk'];
  const onDisk = await startReleased(release, { data: file('data'), state: 'disk' });
  for (const round of [1, 2, 3]) {
    await onDisk.snapshot();
    await write(onDisk, round);
  }
  await onDisk.stop();

  const inMemory = await startReleased(release, { data: file('data'), state: 'memory' });
  const answers = toJson(await read(inMemory));
  await inMemory.snapshot();
  await inMemory.stop();
  return { answers };
}

/** The references in `ordered.backup` can be repaired, and those in `reversed.backup` cannot. */
const wrappedReferences = (release, file) =>
  withFolder(async (data) => {
    const node = await startReleased(release, { data, machine: sharedObjects(release.seedraft) });
    await node.commands.share();
    const shared = await node.queries.shared();
    await takeBackup(release, file('ordered.backup'));
    await node.commands.reverse();
    await takeBackup(release, file('reversed.backup'));
    await node.stop();
    return { shared };
  });

/** A state from before tables, with deadlines in cluster time: one and two hours after `began`. */
const beforeTables = (release, file) =>
  withFolder(async (data) => {
    const machine = release.seedraft.defineMachine({
      name: 'holds',
      state: () => ({ holds: new Map(), count: 0 }),
      commands: {
        hold: (state, _, { time }) =>
          void state.holds.set(-++state.count, { end: time + state.count * 3_600_000 }),
      },
    });
    const node = await startReleased(release, { data, machine });
    const began = Date.now();
    await node.commands.hold();
    await node.commands.hold();
    await takeBackup(release, file('backup'));
    const ended = Date.now();
    await node.stop();
    return { began, ended };
  });

/** Overwrites rows under an open view, until LevelDB answers a point read with an old version. */
async function staleRows(release, file) {
  const { openDatabase } = await release.load('packages/store/dist/level/database.js');
  const { sealRow } = await release.load('packages/store/dist/rows/sealed-row.js');
  const keys = Array.from({ length: 300 }, (_, n) => `m${1000 + n}`);
  const location = file('data', 'rows-000001');
  const rowBytes = 10_000;
  /** The text that each row repeats. */
  const newest = {};
  const rowOf = (key) => sealRow(key, Buffer.alloc(rowBytes, newest[key]));
  const draw = drawFrom(1);
  let version = 0;

  for (let attempt = 0; attempt < 10; attempt += 1) {
    rmSync(location, { recursive: true, force: true });
    mkdirSync(location, { recursive: true });
    const tuning = { writeBufferSize: 256 << 10, maxFileSize: 1 << 20 };
    const database = await openDatabase(location, 'either', tuning);
    const write = (some) => {
      for (const key of some) newest[key] = `${++version} `;
      return database.write({ deletes: [], puts: some.map((key) => ({ key, value: rowOf(key) })) });
    };
    const isStale = (key) => !database.getNow(key).equals(rowOf(key));
    await write(keys);
    await database.compact('a', 'z');
    database.freeze();
    for (let round = 0; round < 500 && !keys.some(isStale); round += 1) {
      const first = draw(keys.length - 30);
      for (let time = 0; time < 4; time += 1) await write(keys.slice(first, first + 30));
      const key = keys[draw(keys.length)];
      if (round % 4 === 3) await database.compact(key, key);
    }
    await database.close();

    // A compaction that was running may have merged the stale row away.
    const { healed } = await withFolder((copy) => {
      cpSync(location, copy, { recursive: true });
      return healRows(new DurableFiles(), copy);
    });
    if (healed > 0) return { rowBytes, newest };
  }
  throw new Error('no attempt has left a stale row');
}

/** By release, and by the name of the fixture. */
export const OLD_FAULTS = {
  '0.2.0': { 'unfinished-move': unfinishedMove },
  '0.3.0': { 'wrapped-references': wrappedReferences, 'before-tables': beforeTables },
  '0.8.0': { 'stale-rows': staleRows },
};
