/**
 * Proves that a restore either succeeds completely or is refused, and that `backup --check` agrees
 * with it. A real member writes the objects, and each case then changes a copy of them.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { describe, expect, onTestFinished, test } from 'vitest';
import { crc32c, encodeAfter } from '../../../packages/codec/src/index.ts';
import {
  decodeSegment,
  encodeSegment,
  formatSegmentName,
  parseSegmentName,
} from '../../../packages/replica/src/index.ts';
import { startStore, terminal } from '../../seedraft/cli/commands/terminal.ts';
import { BIN } from '../../tools/command.ts';
import { deployment, moment, PREFIX } from './deployment.ts';

const MEMBERS = '--members 1=a:1/a:2';
const LATEST = `${PREFIX} --latest`;
const CHECK = `backup --check ${LATEST}`;
const nameOf = (path) => parseSegmentName(path.split('/log/')[1]);

function toolsOf({ store, seedraft }) {
  let count = 0;
  const paths = (pattern) => [...store.objects.keys()].filter((path) => pattern.test(path)).sort();
  const change = (path, changes) =>
    store.objects.set(path, { ...store.objects.get(path), ...changes });
  return {
    paths,
    change,
    damage: (path) => change(path, { bytes: store.objects.get(path).bytes.subarray(0, -1) }),
    remove: (...some) => some.map((path) => store.objects.delete(path)),
    /** Snapshots the store's objects, and returns a function that restores them. */
    save() {
      const saved = new Map(store.objects);
      return () => {
        store.meanwhile = () => undefined;
        store.objects.clear();
        for (const [path, object] of saved) store.objects.set(path, object);
      };
    },
    /** Returns the exit code, the notes, and the fields of the result. */
    async restore(source) {
      const line = `restore ${source} --data new${++count} ${MEMBERS} --json`;
      const { code, stdout, stderr } = await seedraft(line, { env: { COLUMNS: '10000' } });
      return { code, stderr, ...JSON.parse(stdout) };
    },
  };
}

const saying = (pattern, code) => ({ code, stderr: expect.stringMatching(pattern) });

/** Lets a member archive four writes, with a backup after the second. */
async function writeArchive() {
  const cluster = await deployment(1, '--archive-every 20ms');
  const { history } = await cluster.bootstrap();
  const client = await cluster.client();
  const times = [];
  for (const n of [1, 2, 3, 4]) {
    await client.kv().put('n', n);
    await cluster.archived();
    times.push(await moment());
    if (n === 2) await cluster.text(`backup ${PREFIX}`);
  }
  await cluster.members[0].process.end('SIGKILL');
  const objects = new Map(cluster.store.objects);
  const { clusterId, stateDigest, index } = await toolsOf(cluster).restore(LATEST);
  return { objects, history, times, whole: { code: 0, clusterId, stateDigest, index } };
}

let written;

/** Returns a store with its own copy of that archive, and the means to change it. */
async function copyArchive() {
  written ??= writeArchive();
  const { objects, history, times, whole } = await written;
  const cluster = await deployment(1);
  const { store, segments } = cluster;
  for (const [path, object] of objects) store.objects.set(path, object);
  const tools = toolsOf(cluster);
  const { paths, remove } = tools;
  const [earlier, newest] = paths(/backup$/).slice(-2);
  const [second, third, fourth] = segments().slice(-3);
  const read = (path) => decodeSegment(history.id, nameOf(path), store.objects.get(path).bytes);
  const write = (segment) =>
    store.objects.set(third.replace(/[^/]+$/, formatSegmentName(segment.name)), {
      ...store.objects.get(earlier),
      modified: new Date(times[2]),
      bytes: Buffer.from(encodeSegment(segment)),
    });
  const rewrite = (path, name, entry = {}) => {
    const old = read(path);
    remove(path);
    const entries = old.entries.map((one) => ({ ...one, ...entry }));
    write({ ...old, name: { ...old.name, ...name }, entries });
  };
  const deleteAtGet = (path, ...others) => {
    store.meanwhile = (asked) => {
      if (asked.method === 'GET' && asked.path === path) remove(path, ...others);
    };
  };
  const backups = { earlier, newest };
  const changes = { read, write, rewrite, deleteAtGet };
  return { ...cluster, ...tools, ...backups, ...changes, second, third, fourth, times, whole };
}

describe('restore avoids an unreadable object, and backup --check agrees', () => {
  function addDamagedOverlap({ read, write, damage, segments, third, fourth }) {
    const before = segments();
    const [one, next] = [read(third), read(fourth)];
    const entries = [...one.entries, ...next.entries];
    write({ ...next, name: { ...next.name, first: one.name.first }, previous: null, entries });
    damage(segments().find((path) => !before.includes(path)));
  }

  test.each([
    ['the newest backup is damaged', ({ damage, newest }) => damage(newest), /BACKUP_DAMAGED/, 1],
    ['the newest backup is cold', ({ store, newest }) => store.makeCold(newest), /S3_COLD/, 0],
    [
      'the newest backup is deleted as it is read',
      ({ deleteAtGet, newest }) => deleteAtGet(newest),
      /S3_NO_OBJECT/,
      0,
    ],
    ['a damaged segment overlaps two sound ones', addDamagedOverlap, /ARCHIVE_DAMAGED/, 1],
    [
      'a segment before the newest backup is damaged',
      ({ damage, second }) => damage(second),
      /stopped after/,
      1,
    ],
  ])('%s', async (_, strike, pattern, checked) => {
    const archive = await copyArchive();
    const { restore, seedraft, whole } = archive;
    const reset = archive.save();
    strike(archive);
    expect(await restore(LATEST)).toMatchObject({ ...whole, ...saying(pattern, 0) });
    reset();
    strike(archive);
    expect((await seedraft(CHECK)).code).toBe(checked);
  });
});

test('a restore from an earlier backup reaches the same state', async () => {
  const { restore, earlier, whole } = await copyArchive();
  expect(await restore(`s3://${earlier} --latest`)).toMatchObject(whole);
});

describe('restore and backup --check refuse, and the suggested command works as printed', () => {
  test.each([
    [
      'the newest backup is damaged, and a segment before it is missing',
      ({ damage, remove, newest, second }) => [damage(newest), remove(second)],
      /BACKUP_DAMAGED/,
      64,
    ],
    [
      'a segment is cold',
      ({ store, third }) => store.makeCold(third),
      /S3_COLD: (?!.*credentials)/,
      69,
    ],
    ['a segment is damaged', ({ damage, third }) => damage(third), /ARCHIVE_DAMAGED/, 64],
    [
      'the archive has a gap',
      ({ remove, rewrite, third, fourth }) => [
        remove(third),
        rewrite(fourth, { kind: 'after-gap' }),
      ],
      /ARCHIVE_GAP/,
      64,
    ],
    [
      'other code wrote a segment',
      ({ rewrite, fourth }) => rewrite(fourth, { code: 7 }),
      /CODE_CHANGED/,
      64,
    ],
  ])('%s', async (_, strike, pattern, code) => {
    const archive = await copyArchive();
    const { restore, seedraft } = archive;
    strike(archive);
    const refusal = await restore(LATEST);
    expect(refusal).toMatchObject(saying(pattern, code));
    expect(await seedraft(CHECK)).toMatchObject(saying(pattern, 1));
    const [, remedy] = /restore (s3:\S+ --to \d+ --history \w+)/.exec(refusal.error);
    expect(await restore(remedy)).toMatchObject({ code: 0 });
  });
});

describe('restore and backup --check refuse', () => {
  function useNewerFormat({ change, third }) {
    const bytes = Buffer.from(encodeAfter(4, [2]));
    bytes.writeUInt32LE(crc32c(bytes, 0, 4));
    change(third, { bytes });
  }

  function expireSegments({ read, write, remove, segments, third, whole }) {
    const name = { first: 0, last: whole.index, date: 0, fingerprint: 0, code: 0, kind: 'expired' };
    write({ ...read(third), name });
    remove(...segments());
  }

  test.each([
    ['a segment has a newer format', useNewerFormat, /FORMAT_NEWER/, 1],
    [
      'a segment belongs to another history',
      ({ read, write, third }) => write({ ...read(third), history: 'other' }),
      /ARCHIVE_MIXED/,
      1,
    ],
    ['there is no backup', ({ remove, paths }) => remove(...paths(/backup$/)), /has no backup/, 64],
    ['all segments have expired', expireSegments, /OUT_OF_RANGE|ARCHIVE_GAP/, 1],
  ])('%s', async (_, strike, pattern, checked) => {
    const archive = await copyArchive();
    strike(archive);
    expect(await archive.restore(LATEST)).toMatchObject(saying(pattern, 64));
    expect(await archive.seedraft(CHECK)).toMatchObject(saying(pattern, checked));
  });
});

test('a restore by time is refused if the dates of entries differ from those of the store', async () => {
  const { rewrite, restore, third, times } = await copyArchive();
  const date = Date.parse(times[2]) - 600_000;
  rewrite(third, { date }, { date });
  expect(await restore(`${PREFIX} --to ${times[1]}`)).toMatchObject(saying(/DATES_DIFFER/, 64));
});

test.each([
  ['backup --check', CHECK],
  ['restore', `restore ${LATEST} ${MEMBERS}`],
  ['changes', `changes ${PREFIX}`],
])('%s succeeds if a new backup replaces the one that it has chosen', async (_, line) => {
  const { store, seedraft, remove, earlier, newest } = await copyArchive();
  const arriving = store.objects.get(newest);
  remove(newest);
  store.meanwhile = ({ method, path }) => {
    if (method === 'HEAD') store.objects.set(newest, arriving);
    if (method === 'GET' && path === earlier) remove(earlier);
  };
  expect(await seedraft(line)).toMatchObject({ code: 0 });
  expect(store.objects.has(earlier)).toBe(false);
});

test('changes reports a segment that was deleted after the listing', async () => {
  const { seedraft, deleteAtGet, fourth } = await copyArchive();
  deleteAtGet(fourth);
  expect(await seedraft(`changes ${PREFIX}`)).toMatchObject(
    saying(/S3_NO_OBJECT: .*deleted\s+after/s, 69),
  );
});

test.each([
  ['--from 1400', /OUT_OF_RANGE: .*write\s+14:00/s, 64],
  ['--from 1893456000', /write\s+2030-01-01T00:00/, 64],
  [
    '--table defualt',
    /no namespace defualt has changed; these namespaces have changed: default/,
    0,
  ],
])('changes %s suggests what was meant', async (flags, pattern, code) => {
  const { seedraft } = await copyArchive();
  expect(await seedraft(`changes ${PREFIX} ${flags}`)).toMatchObject(saying(pattern, code));
});

test('a restore that gets SIGHUP deletes its downloads', async () => {
  const { store, file, third } = await copyArchive();
  const temporary = file('tmp');
  mkdirSync(temporary);
  const child = spawn(
    process.execPath,
    [BIN, ...`restore ${LATEST} --data hup ${MEMBERS}`.split(' ')],
    {
      cwd: file('.'),
      env: { ...process.env, ...store.environment, TMPDIR: temporary },
    },
  );
  onTestFinished(() => void child.kill('SIGKILL'));
  const downloads = () =>
    readdirSync(temporary).filter((name) => name.startsWith('seedraft-restore'));
  let during = [];
  const ended = once(child, 'exit');
  store.meanwhile = async ({ path }) => {
    if (path !== third) return;
    during = downloads();
    child.kill('SIGHUP');
    await ended;
  };
  expect([(await ended)[1], during.length, downloads()]).toEqual(['SIGHUP', 1, []]);
});

test('a restore continues into the history of a copy only if the original wrote nothing after the copy', async () => {
  const cluster = await deployment(1, '--archive-every 20ms');
  const { store, members, start, archived, text, lines, seedraft, file } = cluster;
  const { paths, change, remove, save, restore } = toolsOf(cluster);
  const lives = [];
  for (const n of [1, 2, 3]) {
    if (n === 1) await cluster.bootstrap();
    else {
      cpSync(file(`n${n - 1}`), file(`n${n}`), { recursive: true });
      await start(members[0], `--data n${n}`);
      await expect.poll(async () => (await archived()).history.parent).toBe(lives.at(-1).id);
    }
    await text(`kv put n ${n}`);
    const time = await moment();
    await text(`kv put end ${n}`);
    const { history, stateDigest, lastIndex } = await archived();
    // The copy's history must branch off at the original's last entry, although the copy's new
    // leader has appended entries before it started that history.
    if (n > 1) expect(history.forkIndex).toBe(lives.at(-1).lastIndex);
    await members[0].process.end('SIGTERM');
    lives.push({ ...history, time, stopped: await moment(), stateDigest, lastIndex });
  }
  const [first, middle, last] = lives;
  const reset = save();
  const backupsOf = ({ id }) => cluster.backupsOf(id).map((url) => url.slice('s3://'.length));
  const archiveOf = ({ id }) => paths(new RegExp(`/${id}/`));
  const following = saying(new RegExp(`following history ${last.id}.*--history ${first.id}`), 0);

  for (const source of [LATEST, `${PREFIX} --to ${last.time}`])
    expect(await restore(source)).toMatchObject(
      saying(/may be a rehearsal.*(--history .*){3}/s, 64),
    );
  expect(await seedraft(CHECK)).toMatchObject(following);
  expect(await restore(`${LATEST} --history ${first.id}`)).toMatchObject({
    stateDigest: first.stateDigest,
  });
  for (const { time, id } of lives)
    expect(await restore(`${PREFIX} --to ${time} --history ${id}`)).toMatchObject({
      code: 0,
      history: id,
    });
  expect(await restore(`${PREFIX} --to ${first.stopped}`)).toMatchObject({
    stateDigest: first.stateDigest,
  });
  const changes = await seedraft(`changes ${PREFIX} --from 0 --key n --json`);
  expect(changes.stdout.match(/(?<="after":")\d/g)).toEqual(['1', '2', '3']);
  expect(await lines(`changes ${PREFIX} --key n --json`)).toMatchObject([{ after: '3' }]);

  const wholeSeconds = () => {
    for (const [path, { modified }] of store.objects)
      change(path, { modified: new Date(modified - (modified % 60_000)) });
  };
  const now = { modified: new Date() };
  for (const strike of [
    wholeSeconds,
    () =>
      change(
        archiveOf(first).findLast((path) => path.endsWith('.segment')),
        now,
      ),
    () => remove(...backupsOf(middle)),
    () => remove(...backupsOf(middle), ...archiveOf(middle)),
    () => remove(...lives.flatMap(archiveOf)),
  ]) {
    strike();
    expect(await seedraft(CHECK)).toMatchObject(following);
    reset();
  }

  /** Pretends that the original had continued up to `index` before the copy started. */
  const extend = (index) => {
    const path = archiveOf(middle).findLast((one) => one.endsWith('.segment'));
    const name = { ...nameOf(path), first: nameOf(path).last + 1, last: index };
    store.objects.set(path.replace(/[^/]+$/, formatSegmentName(name)), store.objects.get(path));
  };
  const listing = new RegExp(
    `--history ${first.id} for .*--history ${middle.id} for \\S+, forked from ${first.id}|forked from ${first.id}.*--history ${first.id} for`,
    's',
  );
  for (const strike of [
    () => change(paths(new RegExp(`${middle.id}/members/`))[0], now),
    () => change(backupsOf(first)[0], now),
    () => [remove(...lives.flatMap(archiveOf)), change(backupsOf(middle)[0], now)],
    () => extend(last.firstIndex + 5),
    () => extend(last.firstIndex - 1),
    () => remove(...backupsOf(last)),
    () => remove(...backupsOf(last), ...paths(new RegExp(`${last.id}/log/`))),
  ]) {
    strike();
    expect(await seedraft(CHECK, { env: { COLUMNS: '10000' } })).toMatchObject(saying(listing, 64));
    expect(await restore(`${PREFIX} --to ${last.time}`)).toMatchObject({ code: 64 });
    expect(await restore(`${LATEST} --history ${first.id}`)).toMatchObject({ code: 0 });
    reset();
  }
});

test('keys deleted by a flush can be listed, exported as they were just before it, and put back', async () => {
  const cluster = await deployment(1, '--archive-every 20ms');
  const { archived, text, lines, write, refuses, seedraft } = cluster;
  await cluster.bootstrap();
  const client = await cluster.client();
  const kv = client.kv('carts');
  await kv.put('ada', { items: [Uint8Array.of(255)] });
  await kv.put('bob', 2, { ttl: 3_600_000 });
  await client.command(['hllAdd', 'sketches', 'seen', ['ada']]);
  await kv.flush();
  await archived();

  const flushed = (await lines(`changes ${PREFIX} --table carts --json`)).slice(2);
  expect(flushed).toMatchObject([
    { change: 'flush', key: null },
    { change: 'delete', key: 'ada', cause: 'flush' },
    { change: 'delete', key: 'bob', before: 2 },
  ]);
  const source = `--backup ${PREFIX} --to ${flushed[0].index - 1}`;
  write('carts.jsonl', await text(`rows export carts ${source}`));
  await refuses(`rows export cart ${source}`, /no namespace cart; it has carts, sketches/);
  expect(await seedraft('rows export sketches')).toMatchObject(saying(/left out: seen/, 1));
  expect(await text('rows import carts carts.jsonl')).toBe('2 rows of carts are set\n');
  expect((await kv.get('ada')).value).toEqual({ items: [Uint8Array.of(255)] });
  expect(await lines('rows export carts')).toContainEqual({
    key: 'bob',
    value: 2,
    ttl: expect.closeTo(3_300_000, -6),
  });
  write('table.jsonl', '{"key":"ada","row":1}');
  await refuses('rows import carts table.jsonl', /has no tables/);
});

test('a restore by time places a pause correctly, although 0.6.0 archived its entry without a date', async () => {
  const fixture = new URL('../../released/paused-archive.json', import.meta.url);
  const { moments, objects } = JSON.parse(readFileSync(fixture, 'utf8'));
  const { store } = await startStore();
  for (const [key, { bytes, metadata, modified }] of Object.entries(objects))
    store.objects.set(`bucket/${key}`, {
      bytes: Buffer.from(bytes, 'base64'),
      metadata,
      modified: new Date(modified),
    });
  const { restore } = toolsOf({ store, ...terminal({ env: store.environment }) });
  for (const { time, paused } of moments)
    expect(await restore(`s3://bucket/ --to ${time}`)).toMatchObject({ code: 0, paused });
});
