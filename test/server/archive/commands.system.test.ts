/**
 * What `restore`, `changes` and `backup --check` do with a real member's archive, and what they
 * refuse.
 */
import { cpSync } from 'node:fs';
import { expect, test } from 'vitest';
import {
  decodeSegment,
  encodeSegment,
  parseSegmentName,
  StateOnDisk,
} from '../../../packages/replica/src/index.ts';
import { spyOn } from '../../seedraft/cli/commands/terminal.ts';
import { runSeedraft } from '../../tools/command.ts';
import { temporaryFolder } from '../../tools/members.ts';
import { until } from '../../tools/until.ts';
import { ANY, deployment, moment, PREFIX } from './deployment.ts';

test('keys go back to a time or an entry, and a flawed archive is refused before anything is written', async () => {
  const cluster = await deployment(1, '--archive 1d --archive-every 50ms --s3-encryption AES256');
  const { store, list, archived, json, text, lines, refuses, exists, segments } = cluster;
  store.wantedHeaders = { 'x-amz-server-side-encryption': 'AES256' };
  const { history } = await cluster.bootstrap();
  const client = await cluster.client();
  const states = [];
  for (const value of ['one', 'two', 'three\u001b[2J']) {
    await client.kv().put('name', value);
    await client.kv().put('other', 0);
    states.push({ ...(await archived()), time: await moment() });
  }
  await client.kv().delete('name');
  const end = await archived();
  expect(await text('status')).toContain(`history ${history.id}\narchive: up to date`);

  const restore = (flags, data = 'new') =>
    `restore ${PREFIX} ${flags} --data ${data} --members ${list} --json`;
  for (const [n, { appliedIndex: index, stateDigest, time }] of states.entries()) {
    const byTime = await json(restore(`--to ${time}`, `time-${n}`));
    expect(byTime).toMatchObject({ index, stateDigest, history: history.id });
    expect(
      await json(restore(`--to ${index} --history ${history.id}`, `index-${n}`)),
    ).toMatchObject({ stateDigest, clusterId: byTime.clusterId });
  }
  expect(
    await lines(
      `changes ${PREFIX} --from ${states[0].time} --key name --json --s3-endpoint ${store.endpoint}`,
    ),
  ).toMatchObject([
    { change: 'put', before: 'one', after: 'two' },
    { change: 'put', before: 'two' },
    { change: 'delete', index: end.appliedIndex },
  ]);
  expect(
    await text(`changes ${PREFIX} --from ${states[1].time} --to ${states[2].time} --key name`),
  ).toMatch(/^\S+Z {2}entry \d+ {2}put .*"name" {2}"two" -> "three\\u001b\[2J"\n$/);
  expect(await text(`changes ${PREFIX} --table another`)).toBe('');
  const check = `backup --check ${PREFIX} --latest --history ${history.id}`;
  expect((await json(`${check} --json`)).archive.ranges).toMatchObject([
    { to: { index: end.appliedIndex }, endsAt: null },
  ]);

  await refuses(
    restore('--to 2001-01-01T00:00Z'),
    /OUT_OF_RANGE: the archive begins after.*entries \d+ to/s,
  );
  await refuses(
    restore(`--to ${await moment()}`),
    /OUT_OF_RANGE: the archive has no command after/,
  );
  await refuses(restore('--to 999999'), /OUT_OF_RANGE: the archive ends before/);
  await refuses(restore('--to 5 --latest'), /either --to or --latest/);
  await refuses(restore('--to 5 --history 0'), new RegExp(`--history ${history.id} for`));
  await refuses(restore('--latest', 'time-0'), /DIRECTORY_NOT_EMPTY/);
  await refuses(
    `${restore(`--to ${states[0].time}`)} --cluster named --id 1 --members 2=b:1/b:2`,
    `give --to ${states[0].appliedIndex} on every host`,
  );
  const alone = restore('', 'alone').replace(PREFIX, cluster.backupsOf(history.id)[0]);
  expect((await cluster.seedraft(alone)).stderr).toContain(
    `the archive goes on to entry ${end.appliedIndex}`,
  );
  const stranger = 'bucket/team/other/20010101T000000.000Z-entry-5.backup';
  store.objects.set(stranger, { bytes: Buffer.alloc(1), metadata: {}, modified: new Date() });
  await refuses(
    restore(`--to ${states[0].time}`),
    /several clusters have backups under this prefix/,
  );
  store.objects.delete(stranger);
  await refuses('rows export users --to 5 --history 0', /--to requires --backup/);
  await refuses(
    `cluster up --restore ${PREFIX} --to 999999 --history ${history.id}`,
    /OUT_OF_RANGE/,
  );

  await cluster.members[0].process.end('SIGKILL');
  const [path, next] = segments().slice(-2);
  const intact = store.objects.get(path);
  for (const [bytes, code] of [
    [intact.bytes.map((byte, at) => (at === 100 ? byte ^ 1 : byte)), /ARCHIVE_DAMAGED/],
    [intact.bytes.subarray(0, -1), /ARCHIVE_DAMAGED/],
    [store.objects.get(next).bytes, /ARCHIVE_DAMAGED/],
    [null, /ARCHIVE_GAP/],
  ]) {
    if (bytes === null) store.objects.delete(path);
    else store.objects.set(path, { ...intact, bytes });
    await refuses(restore('--latest'), code);
    await refuses(check, code, 1);
    expect(exists('new')).toBe(false);
  }

  // A bucket may have been copied without the metadata of its objects.
  store.objects.set(path, intact);
  store.keepsMetadata = false;
  expect(await json(restore('--latest'))).toMatchObject({ stateDigest: end.stateDigest });
});

test.each([
  ['serve --archive 7d', /--archive needs --backup/],
  [`serve --backup ${PREFIX} --archive-every 1s`, /--archive-every needs --archive/],
  ['restore file --history 0 --members 1=a:1/a:2', /--history requires an s3/],
])('%s is refused, since the flag would do nothing', async (line, message) => {
  const { code, stdout, stderr } = await runSeedraft(
    { cwd: temporaryFolder() },
    ...line.split(' '),
  );
  expect([code, stdout + stderr]).toEqual([64, expect.stringMatching(message)]);
});

test('a store that stays down stops no command, and ends in a declared gap and a new backup', async () => {
  const cluster = await deployment(1);
  const { store, list, members, leader, archived, json, refuses } = cluster;
  const { history } = await cluster.bootstrap();
  const client = await cluster.client();
  await client.kv().put('before', 1);
  const before = await archived();
  await store.stop();
  await client.kv().put('during', 1);
  await members[0].process.said(/The archive of the log lags.*cannot be reached/);
  expect((await leader()).status.problems.map(({ code }) => code)).toContain('ARCHIVE_LAGS');
  const during = await moment();
  for (let n = 0; n < 70; n += 1) await client.kv().put('large', new Uint8Array(1_000_000).fill(n));

  const { status } = await leader();
  expect(status.problems.map(({ code }) => code)).toContain('ARCHIVE_GAP');
  expect(status.archive.pendingEntries).toBeLessThan(35);
  expect(status.firstIndex).toBeGreaterThan(before.appliedIndex + 10);
  const metrics = await (await fetch(`http://${members[0].http}/metrics`)).text();
  expect(Number(/^seedraft_archive_lag_seconds (.*)/m.exec(metrics)[1])).toBeGreaterThan(1);

  await store.start();
  await members[0].process.said(/the archive has a gap after entry.*made and verified/s);
  await client.kv().put('after', 1);
  const after = await archived();
  expect(after.archive.gap).toBeNull();
  expect((await json(`backup --check ${PREFIX} --latest --json`)).archive).toMatchObject({
    history: history.id,
    ranges: [{ to: { index: before.appliedIndex }, endsAt: 'gap' }, { endsAt: null }],
  });
  const restore = `restore ${PREFIX} --data new --members ${list} --json`;
  await refuses(`${restore} --to ${during}`, /ARCHIVE_GAP/);
  expect(await json(`${restore} --latest`)).toMatchObject({ stateDigest: after.stateDigest });
});

test('a copied directory and a new cluster of the same name write nothing into the archive', async () => {
  const cluster = await deployment(1, '--backup-keep 1');
  const { store, members, list, start, leader, backupsOf, file, text, lines, refuses } = cluster;
  const [member] = members;
  /** Only the graceful stop uploads. */
  async function run(line, value) {
    await start(member, `${line} --archive-every 1h`);
    const { history } = await until('a backup', async () => {
      const { status } = await leader();
      return status.archive?.mayWrite && backupsOf(status.history.id).length > 0 && status;
    });
    await text(`kv put name ${value}`);
    await member.process.end('SIGTERM');
    return history;
  }
  const original = await run('--bootstrap --cluster shop --data original', 'original');
  const objects = () => [
    ...store.keys('bucket').filter((key) => key.includes(original.id)),
    ...backupsOf(original.id),
  ];
  const before = objects();

  cpSync(file('original'), file('copy'), { recursive: true });
  await start(member, '--data copy --backup-every 1s', {
    SEEDRAFT_ARCHIVE: undefined,
    SEEDRAFT_ARCHIVE_EVERY: undefined,
  });
  await member.process.said(/backup failed: this data directory is a copy/);
  await member.process.end('SIGKILL');
  const copy = await run('--data copy', 'copy');
  const fresh = await run('--bootstrap --cluster shop --data fresh --ignore-backups', 'fresh');
  expect([copy.parent, fresh.parent]).toEqual([original.id, '']);
  expect(objects()).toEqual(before);
  expect(await run('--data original', 'again')).toEqual(original);

  const values = async ({ id }, from = '') =>
    (await lines(`changes ${PREFIX} --history ${id}${from} --json`)).map(({ after }) => after);
  // The original cluster took a new backup when it restarted, because the other two clusters had
  // written backups to the same prefix. Without --from 0, `changes` would start at that new backup.
  expect([await values(original, ' --from 0'), await values(copy), await values(fresh)]).toEqual([
    ['original', 'again'],
    ['copy'],
    ['fresh'],
  ]);
  for (const flag of ['--latest', `--to ${await moment()}`])
    await refuses(`restore ${PREFIX} ${flag} --members ${list}`, /several .*(--history .*){3}/s);

  await start(member, '--data original --backup-every 1s', {
    SEEDRAFT_ARCHIVE: undefined,
    SEEDRAFT_ARCHIVE_EVERY: undefined,
  });
  await member.process.said(/has no --archive, so it deletes no backup/);
  expect(objects()).toEqual(expect.arrayContaining(before));
});

test.each([
  ['keys', '', (n) => `kv put key-${n} ${'x'.repeat(90_000)}`],
  ['tables', '--machine rows.mjs', (n) => `call fill ${n}`],
])(
  '%s that outgrow the memory are replayed on the disk, to the same state',
  async (_, flags, line) => {
    const cluster = await deployment(1, '--archive-every 20ms');
    const { list, archived, write, text, json } = cluster;
    write(
      'rows.mjs',
      `import { defineMachine, table } from 'seedraft';
    export default defineMachine({ state: () => ({ rows: table() }), commands: { fill: { input: ${ANY},
      run({ rows }, n) { for (let i = 0; i < 100; i += 1) rows.set(90 * n + i, 'x'.repeat(i % 4 ? i : 400 * i)); } } } });`,
    );
    await cluster.bootstrap(flags);
    spyOn(process, 'constrainedMemory').mockReturnValue(4_000_000);
    const filled = spyOn(StateOnDisk.prototype, 'filled');
    // The first replay moves to the disk on its way, and the second begins there.
    for (const round of [1, 2]) {
      for (let n = 0; n < 6; n += 1) await text(line(4 * round + n)).then(archived);
      const { stateDigest } = await archived();
      expect(
        await json(`restore ${PREFIX} --latest --data new${round} --members ${list} --json`),
      ).toMatchObject({ stateDigest });
      expect(filled).toHaveBeenCalledTimes(round);
      await text(`backup ${PREFIX}`);
    }
  },
);

const counter = (step, helper = 0) => `const extra = (amount) => ${helper};
  export default class Counter {
    sum = 0;
    apply(amount) { if (amount === 13) throw new Error('unlucky'); return (this.sum += ${step} * amount + extra(amount)); }
    query() { return this.sum; }
    digest() { return { hi: 0, lo: this.sum }; }
    *snapshot() { yield this.sum; }
    restore([sum]) { this.sum = sum; }
  }`;

test('a class is replayed only with the code that ran, and without the entries that were skipped', async () => {
  const cluster = await deployment(1);
  const { members, list, start, archived, write, json, lines, refuses } = cluster;
  const [member] = members;
  write('one.mjs', counter(1));
  write('two.mjs', counter(2));
  write('helper.mjs', counter(1, 1));
  await cluster.bootstrap('--machine one.mjs');
  const client = await cluster.client();
  // The command and the skipped entry share a segment, so no digest follows the command at once.
  await cluster.store.stop();
  await client.command(5);
  const early = (await cluster.leader()).status;
  const unlucky = client.command(13).catch(() => {});
  const skip = await member.process.said(/--skip-entries \d+:[\da-f]{8}/);
  await member.process.ended;
  await start(member, `--data n1 --machine one.mjs ${skip}`);
  await unlucky;
  await client.command(7);
  await cluster.store.start();
  const old = await archived();

  await member.process.end('SIGTERM');
  await start(member, '--data n1 --machine two.mjs');
  await member.process.said(/other code was deployed after entry.*made and verified/s);
  await client.command(1);
  const current = await archived();

  const restore = ({ appliedIndex }) =>
    `restore ${PREFIX} --to ${appliedIndex} --data at-${appliedIndex} --members ${list} --json`;
  await refuses(restore(old), /MACHINE_DIFFERS: .*needs its code/);
  await refuses(`${restore(old)} --machine two.mjs`, /MACHINE_DIFFERS: two.mjs is not the code/);
  await refuses(`${restore(early)} --machine helper.mjs`, /REPLAY_DIFFERS/);
  expect((await json(`${restore(old)} --machine one.mjs`)).stateDigest).toBe(old.stateDigest);
  expect((await json(`${restore(current)} --machine two.mjs`)).stateDigest).toBe(
    current.stateDigest,
  );
  const changes = `changes ${PREFIX} --from 0 --machine one.mjs --json`;
  expect(await lines(`${changes} --to ${old.appliedIndex}`)).toMatchObject([
    { command: 5 },
    { command: 7 },
  ]);
  const { code, stdout, stderr } = await cluster.seedraft(changes);
  expect([code, stdout.match(/"command":\d+/g)]).toEqual([1, ['"command":5', '"command":7']]);
  expect(stderr).toMatch(/left out: .* deployment .*left out: give --machine/s);
});

test('a stop warns of entries that are not archived, and a restore of those that no digest confirms', async () => {
  const cluster = await deployment(1, '--archive-every 20ms');
  const { store, members, list, write, seedraft } = cluster;
  write('right.mjs', counter(1));
  write('wrong.mjs', counter(1, 'Number(amount === 2)'));
  const { history } = await cluster.bootstrap('--machine right.mjs');
  const backup = Number(/entry-(\d+)/.exec(cluster.backupsOf(history.id)[0])[1]);
  const client = await cluster.client();
  const indexes = [];
  for (const amount of [1, 2, 3, 4]) {
    await client.command(amount);
    indexes.push((await cluster.archived()).appliedIndex);
  }
  await store.stop();
  await client.command(5);
  await client.close();
  await members[0].process.end('SIGTERM');
  expect(members[0].process.output).toMatch(/\d+ entries may be missing from the archive/);
  await store.start();

  function removeDigests(first, last) {
    for (const path of cluster.segments()) {
      const [name, object] = [parseSegmentName(path.split('/log/')[1]), store.objects.get(path)];
      if (name.last < first || name.last > last) continue;
      const segment = { ...decodeSegment(history.id, name, object.bytes), digest: '' };
      store.objects.set(path, { ...object, bytes: Buffer.from(encodeSegment(segment)) });
    }
  }
  const restore = (to) =>
    seedraft(`restore ${PREFIX} --to ${to} --data at-${to} --members ${list} --machine wrong.mjs`);
  for (const confirmed of [indexes[0], backup]) {
    removeDigests(confirmed + 1, indexes[2]);
    expect((await restore(indexes[2])).stderr).toContain(`give --to ${confirmed},`);
    expect(await restore(confirmed)).toMatchObject({
      code: 0,
      stderr: expect.not.stringContaining('warning'),
    });
  }
  removeDigests(0, Infinity);
  expect(await restore(indexes[2])).toMatchObject({
    code: 0,
    stderr: expect.stringContaining('no digest confirms'),
  });
});
