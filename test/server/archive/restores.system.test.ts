/**
 * Proves that a restore either succeeds completely or is refused, and that `backup --check` agrees
 * with it. A real member writes the objects, and each case then changes a copy of them.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { crc32c, encodeAfter } from 'seedraft/codec';
import {
  decodeSegment,
  encodeSegment,
  formatSegmentName,
  parseSegmentName,
} from 'seedraft/replica';
import { expect, onTestFinished, test } from 'vitest';
import { startStore, terminal } from '../../seedraft/cli/commands/terminal.ts';
import { BIN } from '../../tools/command.ts';
import { deployment, moment, PREFIX } from './deployment.ts';

const MEMBERS = '--members 1=a:1/a:2';
const CHECK = `backup --check ${PREFIX} --latest`;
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

test('restore avoids or reports an unreadable object, and backup --check agrees', async () => {
  const cluster = await deployment(1, '--archive-every 20ms');
  const { store, archived, text, seedraft, segments } = cluster;
  const { paths, change, damage, remove, save, restore } = toolsOf(cluster);
  const { history } = await cluster.bootstrap();
  const client = await cluster.client();
  const times = [];
  for (const n of [1, 2, 3, 4]) {
    await client.kv().put('n', n);
    await archived();
    times.push(await moment());
    if (n === 2) await text(`backup ${PREFIX}`);
  }
  await cluster.members[0].process.end('SIGKILL');
  const reset = save();
  const [earlier, newest] = paths(/backup$/).slice(-2);
  const [second, third, fourth] = segments().slice(-3);
  const latest = `${PREFIX} --latest`;
  const { clusterId, stateDigest, index } = await restore(latest);
  const whole = { code: 0, clusterId, stateDigest, index };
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

  const overlap = () => {
    const [one, next] = [read(third), read(fourth)];
    const entries = [...one.entries, ...next.entries];
    write({ ...next, name: { ...next.name, first: one.name.first }, previous: null, entries });
    damage(paths(/segment$/).find((path) => !segments0.includes(path)));
  };
  const segments0 = segments();
  for (const [strike, pattern, checked] of [
    [() => damage(newest), /BACKUP_DAMAGED/, 1],
    [() => store.makeCold(newest), /S3_COLD/, 0],
    [() => deleteAtGet(newest), /S3_NO_OBJECT/, 0],
    [overlap, /ARCHIVE_DAMAGED/, 1],
    [() => damage(second), /stopped after/, 1],
  ]) {
    strike();
    expect(await restore(latest)).toMatchObject({ ...whole, ...saying(pattern, 0) });
    reset();
    strike();
    expect((await seedraft(CHECK)).code).toBe(checked);
    reset();
  }
  expect(await restore(`s3://${earlier} --latest`)).toMatchObject(whole);

  // Each refusal suggests a command, which must work exactly as printed.
  for (const [strike, pattern, code] of [
    [() => [damage(newest), remove(second)], /BACKUP_DAMAGED/, 64],
    [() => store.makeCold(third), /S3_COLD: (?!.*credentials)/, 69],
    [() => damage(third), /ARCHIVE_DAMAGED/, 64],
    [() => [remove(third), rewrite(fourth, { kind: 'after-gap' })], /ARCHIVE_GAP/, 64],
    [() => rewrite(fourth, { code: 7 }), /CODE_CHANGED/, 64],
  ]) {
    strike();
    const refusal = await restore(latest);
    expect(refusal).toMatchObject(saying(pattern, code));
    expect(await seedraft(CHECK)).toMatchObject(saying(pattern, 1));
    const [, remedy] = /restore (s3:\S+ --to \d+ --history \w+)/.exec(refusal.error);
    expect(await restore(remedy)).toMatchObject({ code: 0 });
    reset();
  }

  const newer = Buffer.from(encodeAfter(4, [2]));
  newer.writeUInt32LE(crc32c(newer, 0, 4));
  const marker = { first: 0, last: index, date: 0, fingerprint: 0, code: 0, kind: 'expired' };
  for (const [strike, pattern, checked] of [
    [() => change(third, { bytes: newer }), /FORMAT_NEWER/, 1],
    [() => write({ ...read(third), history: 'other' }), /ARCHIVE_MIXED/, 1],
    [() => remove(...paths(/backup$/)), /has no backup/, 64],
    [
      () => [write({ ...read(third), name: marker }), remove(...segments())],
      /OUT_OF_RANGE|ARCHIVE_GAP/,
      1,
    ],
  ]) {
    strike();
    expect(await restore(latest)).toMatchObject(saying(pattern, 64));
    expect(await seedraft(CHECK)).toMatchObject(saying(pattern, checked));
    reset();
  }

  const date = Date.parse(times[2]) - 600_000;
  rewrite(third, { date }, { date });
  expect(await restore(`${PREFIX} --to ${times[1]}`)).toMatchObject(saying(/DATES_DIFFER/, 64));
  reset();

  // Simulate a race: after the command has listed the store, a new backup appears, and retention
  // deletes the objects that the command has chosen to read.
  const arriving = store.objects.get(newest);
  for (const line of [CHECK, `restore ${latest} ${MEMBERS}`, `changes ${PREFIX}`]) {
    remove(newest);
    store.meanwhile = ({ method, path }) => {
      if (method === 'HEAD') store.objects.set(newest, arriving);
      if (method === 'GET' && path === earlier) remove(earlier);
    };
    expect(await seedraft(line)).toMatchObject({ code: 0 });
    expect(store.objects.has(earlier)).toBe(false);
    reset();
  }
  deleteAtGet(fourth);
  expect(await seedraft(`changes ${PREFIX}`)).toMatchObject(
    saying(/S3_NO_OBJECT: .*deleted\s+after/s, 69),
  );
  reset();

  for (const [flags, pattern, code] of [
    ['--from 1400', /OUT_OF_RANGE: .*write\s+14:00/s, 64],
    ['--from 1893456000', /write\s+2030-01-01T00:00/, 64],
    ['--table defualt', /no namespace defualt has changed; these have: default/, 0],
  ])
    expect(await seedraft(`changes ${PREFIX} ${flags}`)).toMatchObject(saying(pattern, code));

  const temporary = cluster.file('tmp');
  mkdirSync(temporary);
  const child = spawn(
    process.execPath,
    [BIN, ...`restore ${latest} --data hup ${MEMBERS}`.split(' ')],
    {
      cwd: cluster.file('.'),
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
  const latest = `${PREFIX} --latest`;
  const backupsOf = ({ id }) => cluster.backupsOf(id).map((url) => url.slice('s3://'.length));
  const archiveOf = ({ id }) => paths(new RegExp(`/${id}/`));
  const following = saying(new RegExp(`following history ${last.id}.*--history ${first.id}`), 0);

  expect(await restore(latest)).toMatchObject({ ...following, stateDigest: last.stateDigest });
  expect(await seedraft(CHECK)).toMatchObject(following);
  expect(await restore(`${latest} --history ${first.id}`)).toMatchObject({
    stateDigest: first.stateDigest,
  });
  for (const { time, id } of lives)
    expect(await restore(`${PREFIX} --to ${time}`)).toMatchObject({ code: 0, history: id });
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
    expect(await restore(latest)).toMatchObject(following);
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
    expect(await restore(latest)).toMatchObject(saying(listing, 64));
    expect(await restore(`${PREFIX} --to ${last.time}`)).toMatchObject({ code: 64 });
    expect(await restore(`${latest} --history ${first.id}`)).toMatchObject({ code: 0 });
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
