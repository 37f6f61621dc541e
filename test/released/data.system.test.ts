/**
 * Proves that the data directories and backups of every release open whole: this version gives the
 * answers and the digest that the release gave, accepts writes, and keeps all of it in a restart.
 */
import { fileURLToPath } from 'node:url';
import * as seedraft from 'seedraft';
import { connect } from 'seedraft/client';
import { describe, expect, test } from 'vitest';
import { CATALOG, decodeCatalog } from '../../packages/machine/src/index.ts';
import { rowsInChunk } from '../../packages/machine/src/tables/rows/snapshot.ts';
import { HIGHEST_LEVEL } from '../../packages/replica/src/contract/levels.ts';
import { MACHINE, PieceReader } from '../../packages/replica/src/contract/snapshot-stream.ts';
import { Replica } from '../../packages/replica/src/replica.ts';
import { ReplicatedState } from '../../packages/replica/src/state/state.ts';
import { readBackup } from '../../packages/store/src/level/backup-file.ts';
import { spyOn } from '../seedraft/cli/commands/terminal.ts';
import { runProgram } from '../tools/command.ts';
import { runInProcess } from '../tools/in-process.ts';
import { freeAddress, startMember, temporaryFolder, untilBound } from '../tools/members.ts';
import { until } from '../tools/until.ts';
import { compareVersions, fixturesOf, RECORDED_RELEASES, unpack } from './fixtures.mjs';
import { MACHINES, notes, sharedObjects, shop, toJson } from './machines.mjs';

/** Two commits before 0.2.0, each of which had its own layout of keys on disk. */
const OLD_LAYOUTS = ['1d06e8b', 'd32d940'];
const WITH_TABLES = /^(tables|multi-index|unused-table|bounded-effects)/;
const realNow = Date.now;

/** Also sets the date back to that of the recording, since idempotency keys expire after a day. */
function fixtureOf(writer, name) {
  const fixture = unpack(writer, name, temporaryFolder());
  const age = realNow() - fixture.date;
  spyOn(Date, 'now').mockImplementation(() => realNow() - age);
  return { ...fixture, writer };
}

/** 0.4.0 did not store the random default of an effect, so each run draws another reference. */
function storedPartOf(answers, { writer, machine }) {
  if (writer !== '0.4.0' || machine !== 'tables') return answers;
  return { ...answers, effects: answers.effects.map(([price]) => price) };
}

const freePlace = async () => ({
  address: await freeAddress(),
  clientAddress: await freeAddress(),
});

/** Starts a member, and replaces the addresses that its directory has from the recording. */
async function start(options) {
  const node = await startMember(options);
  const { address: peerAddress, clientAddress } = options;
  await until('the new addresses', async () => {
    await Promise.race([untilBound(node), node.stopped.then((why) => expect.fail(why.sentence))]);
    const [member] = node.status().configuration.members;
    if (member.clientAddress === clientAddress) return true;
    const update = { type: 'update', member: { ...member, peerAddress, clientAddress } };
    // A restored member is elected once more after its index jump, and may refuse this.
    await node.changeMembership([update]).catch(() => {});
  });
  return node;
}

async function resume(node, switches) {
  if (switches.length === 0) return;
  const timeouts = { call: 120_000, connect: 120_000 };
  const client = await connect({ endpoints: [node.clientAddress], timeouts });
  await client.setSwitches({ type: 'Resume', switches });
  await client.close();
}

async function command(...words) {
  const { code, stdout, stderr } = await runInProcess({}, ...words);
  expect(code, stderr).toBe(0);
  return stdout;
}

async function restore(backup) {
  const place = { ...(await freePlace()), data: temporaryFolder(), cluster: 'restored' };
  const members = ['--id', '1', '--members', `1=${place.address}/${place.clientAddress}`];
  await command('restore', backup, '--data', place.data, '--cluster', place.cluster, ...members);
  return place;
}

/** The rows of a backup of tables. Releases before 0.10.0 wrote no hashes of index sources. */
function rowsIn(backup, writer) {
  const pieces = [...new PieceReader().take(readBackup(backup).readChunk(0))];
  const chunks = pieces.filter(({ kind }) => kind === MACHINE).slice(1);
  const rows = new Map(chunks.flatMap(({ value }) => [...rowsInChunk(value)]));
  const catalog = decodeCatalog(rows.get(CATALOG));
  expect(catalog.tables).not.toEqual([]);
  if (compareVersions(writer, '0.10.0') < 0)
    for (const { indexes } of catalog.tables) for (const index of indexes) delete index.sourceHash;
  return rows.set(CATALOG, catalog);
}

/**
 * Collects the level and the digest after each entry. A status would come too late, since the
 * digest includes the cluster's time, which a new leader advances.
 */
function watchDigests() {
  const seen = [];
  const { apply } = ReplicatedState.prototype;
  spyOn(ReplicatedState.prototype, 'apply').mockImplementation(function (...args) {
    const outcome = apply.apply(this, args);
    const { hi, lo } = this.digest();
    const stateDigest = [hi, lo].map((half) => (half >>> 0).toString(16).padStart(8, '0')).join('');
    seen.push({ level: this.level, stateDigest });
    return outcome;
  });
  return seen;
}

/** Returns a function that tells whether a member has compared all its rows with their digest. */
function watchCheckOfRows() {
  let hasEnded = false;
  const { rowsCheckDue } = Replica.prototype;
  spyOn(Replica.prototype, 'rowsCheckDue').mockImplementation(function (at, done) {
    rowsCheckDue.call(this, at, (isOver) => {
      hasEnded ||= isOver;
      done(isOver);
    });
  });
  return () => hasEnded;
}

/** Compares the answers, writes, and restarts. Returns the restarted member. */
async function expectWhole(fixture, place, whileUnchanged = async (_node) => {}) {
  const { write, read, options: optionsOf } = MACHINES[fixture.machine];
  const { round, paused } = fixture;
  const recorded = storedPartOf(fixture.answers, fixture);
  const answersOf = async (...args) => storedPartOf(toJson(await read(...args)), fixture);
  const options = { ...optionsOf(seedraft), ...place };
  const node = await start(options);
  expect(node.status().paused).toEqual(expect.arrayContaining(paused));
  await whileUnchanged(node);
  await resume(node, node.status().paused);
  await until('the raise of the level', () => node.status().level === HIGHEST_LEVEL);
  expect(await answersOf(node, round, options)).toEqual(recorded);

  for (const next of [round + 1, round + 2]) await write(node, next);
  const written = await answersOf(node, round + 2, options);
  expect(written).not.toEqual(recorded);
  await node.stop();

  const optionsAgain = { ...optionsOf(seedraft), ...place };
  const again = await start(optionsAgain);
  expect(await answersOf(again, round + 2, optionsAgain)).toEqual(written);
  expect(again.status().damaged).toBeNull();
  return again;
}

describe.each([...RECORDED_RELEASES, ...OLD_LAYOUTS])('%s', (writer) => {
  const names = fixturesOf(writer).filter((name) => name.includes('-at-level-'));

  test.each(names)('the data directory of %s', async (name) => {
    const fixture = fixtureOf(writer, name);
    const { file, level, stateDigest, paused } = fixture;
    const digests = watchDigests();
    const hasCheckedRows = watchCheckOfRows();
    const hasRows = name.startsWith('keys-on-disk') || WITH_TABLES.test(name);
    const place = { ...(await freePlace()), data: file('data') };
    const restarted = await expectWhole(fixture, place, async (node) => {
      expect(digests).toContainEqual({ level, stateDigest });
      expect(node.status().paused).toEqual(paused);
      if (hasRows) await until('the check of the rows', hasCheckedRows);
      expect(node.status().problems.map(({ code }) => code)).not.toContain('STATE_CORRUPT');
    });
    if (!hasRows) return;

    // Each write has changed the digest by the hash in an old row. This check computes it anew.
    await command('backup', file('new'), '--at', restarted.clientAddress, '--timeout', '120s');
    const checked = JSON.parse(await command('backup', '--check', file('new'), '--json'));
    expect(checked).toMatchObject({ whole: true, isDigestVerified: true });
  });

  test.each(names)('the backup of %s', async (name) => {
    const fixture = fixtureOf(writer, name);
    const checked = JSON.parse(
      await command('backup', '--check', fixture.file('backup'), '--json'),
    );
    expect(checked.whole).toBe(true);
    if (name.startsWith('keys') || WITH_TABLES.test(name))
      expect(checked.isDigestVerified).toBe(true);
    await expectWhole(fixture, await restore(fixture.file('backup')), async (node) => {
      // A restore pauses effects, since the old cluster may have run them.
      if (name.startsWith('tables'))
        await command('effects', 'resume', '--endpoints', node.clientAddress, '--timeout', '120s');
    });
  });

  const restored = names.filter((name) => name.startsWith('keys-in-memory'));
  test.each(restored)('the directory that it has restored from %s', async (name) => {
    const fixture = fixtureOf(writer, name);
    const place = { ...(await freePlace()), data: fixture.file('restored'), cluster: 'restored' };
    await expectWhole(fixture, place, async (node) => {
      if (writer === '0.1.0' || writer === '0.2.0') return;
      await node.query(['count', 'a']);
      await until('the jump of the index', () => node.status().appliedIndex > 1_000_000);
    });
  });

  const withMultiIndex = names.filter((name) => name.startsWith('multi-index'));
  test.each(withMultiIndex)('the stored index of %s is used, and not built anew', async (name) => {
    const { file, machine } = fixtureOf(writer, name);
    const { options, read } = MACHINES[machine];
    const node = await startMember({ ...options(seedraft), data: file('data') });
    await read(node);
    await command('backup', file('new'), '--at', node.clientAddress, '--timeout', '120s');
    expect(rowsIn(file('new'), writer)).toEqual(rowsIn(file('backup'), writer));
  });

  const withUnused = names.filter((name) => name.startsWith('unused-table'));
  test.each(withUnused)('what %s has dropped can be declared removed, and return', async (name) => {
    const { file, machine, paused } = fixtureOf(writer, name);
    const place = { ...(await freePlace()), data: file('data') };
    const withNew = notes(seedraft, () => ({ labels: seedraft.table(), count: 0 }), [
      'drafts',
      'motto',
    ]);
    const extended = await start({ ...place, machine: withNew });
    await resume(extended, paused);
    await MACHINES[machine].write(extended);
    await extended.stop();

    const node = await start({ ...place, ...MACHINES[machine].before.options(seedraft) });
    const dropped = await node.queries.dropped(undefined, { timeout: 120_000 });
    expect(dropped).toEqual([[[1, 'draft']], 'kept']);
  });

  const withBounds = names.filter((name) => name.startsWith('bounded-effects'));
  test.each(withBounds)('the waiting effects of %s can be cancelled', async (name) => {
    const { file, machine, paused, answers } = fixtureOf(writer, name);
    const { options, write, read } = MACHINES[machine];
    const node = await start({ ...options(seedraft), ...(await freePlace()), data: file('data') });
    await resume(node, paused);
    await write(node);
    await write(node);
    expect(await read(node)).toEqual([...answers, 1, 1]);
  });

  const withEffects = names.filter((name) => name.startsWith('tables'));
  test.each(withEffects)('the waiting effects of %s are counted, and complete', async (name) => {
    const { file, answers, paused } = fixtureOf(writer, name);
    const place = { ...(await freePlace()), data: file('data') };
    const prices = answers.effects.map(([price]) => price);
    const waiting = await start({ ...place, machine: shop(seedraft) });
    await resume(waiting, paused);
    // 0.4.0 kept no counter for each name of an effect.
    const { backlogs } = await until('the counters', () => waiting.status().rows.builtIn);
    expect(backlogs).toMatchObject([{ waiting: prices.length }]);
    await waiting.stop();

    const node = await start({ ...place, machine: shop(seedraft, true) });
    await until('the effects', async () => (await node.queries.paid()).length === prices.length);
    expect(await node.queries.paid()).toEqual(prices.map((price) => [price, price]));
    expect(node.status().rows.effects.waiting).toBe(0);
  });
});

test('a data directory whose state moves to the disk, with a kill after every step', async () => {
  const program = fileURLToPath(new URL('killed-upgrade.mjs', import.meta.url));
  let steps = 0;
  for (let isKilled = true; isKilled;) {
    steps += 1;
    const { file, answers } = unpack('0.1.0', 'keys-in-memory-at-level-1', temporaryFolder());
    const args = [program, file('data'), `${steps}`];
    const { code, stderr } = await runProgram(process.execPath, args, { cwd: file() });
    expect(stderr).toBe('');
    isKilled = code === -1;
    const node = await startMember({ data: file('data'), state: 'disk' });
    expect(toJson(await MACHINES['keys-on-disk'].read(node))).toEqual(answers);
    await node.stop();
  }
  expect(steps).toBeGreaterThan(10);
});

test('a directory whose move into memory 0.2.0 has left unfinished', async () => {
  const { file, answers } = unpack('0.2.0', 'unfinished-move', temporaryFolder());
  for (const state of ['memory', 'memory', 'disk']) {
    const node = await startMember({ data: file('data'), state });
    expect(toJson(await MACHINES['keys-in-memory'].read(node))).toEqual(answers);
    await node.stop();
  }
});

test('references that 0.3.0 wrapped are repaired, or refused by backup --check and a member', async () => {
  const { file, shared } = unpack('0.3.0', 'wrapped-references', temporaryFolder());
  const startFrom = async (backup) =>
    startMember({ ...(await restore(file(backup))), machine: sharedObjects(seedraft) });

  const repaired = await startFrom('ordered.backup');
  expect(await repaired.queries.shared(undefined, { timeout: 120_000 })).toBe(shared);
  const reason = expect.stringContaining('65537 shared objects and references of 16 bits');
  expect(await runInProcess({}, 'backup', '--check', file('reversed.backup'))).toMatchObject({
    code: 1,
    stderr: reason,
  });
  expect(await (await startFrom('reversed.backup')).stopped).toMatchObject({ sentence: reason });
});
