/**
 * Plants mistakes in examples/driver. Proves that the default campaign names the duty that each one
 * breaks, and that correct drivers pass, also with changes of members and with several groups.
 */

import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { loadConfig, simulate } from 'seedraft';
import { expect, onTestFinished, test } from 'vitest';
import { CHECKS, defineScenario, scenarioToPlan, subjectOf } from '../../sim/src/index.ts';
import { TempProject } from '../tools/temp-project.ts';
import { plannerOf } from './recorded.ts';
import { inThisThread } from './this-thread.ts';

/** Each edit is a file, a text in it, and the replacement. */
function edited(...edits) {
  const project = new TempProject('examples/driver');
  onTestFinished(() => project.remove());
  for (const [name, before, after] of edits) {
    const file = path.join(project.path, name);
    const text = readFileSync(file, 'utf8');
    expect(text).toContain(before);
    writeFileSync(file, text.replace(before, after));
  }
  return project;
}

const configOf = (...edits) => path.join(edited(...edits).path, CONFIG);
const driverWith = (...edits) => inThisThread(configOf(...edits));
const [CONFIG, MEMBER, STORAGE] = ['seedraft.config.ts', 'member.js', 'storage.js'];
const NO_SYNC = [STORAGE, 'await this.#log.datasync();', ''];
const CALM = { name: 'calm', workload: { for: '1s', clients: 2, rate: 20 } };
/**
 * A stuck member gets three simulated minutes to recover. This edit of the config makes heartbeats
 * rarer, so that simulating those minutes takes less CPU time.
 */
const FEW_HEARTBEATS = [
  CONFIG,
  'stringify(RAFT)',
  'stringify({ ...RAFT, electionTimeoutMin: 700, electionTimeoutMax: 1000, heartbeatInterval: 300 })',
];

/** The number is a seed that finds the mistake, at which the search begins to save time. */
const MISTAKES = [
  [
    'input',
    /entry's data must be a Uint8Array/,
    1,
    ['transport.js', 'onMessage(rpc);', 'onMessage(JSON.parse(JSON.stringify(rpc)));'],
  ],
  [
    'clock',
    /Receive to step\(\) without the time/,
    1,
    [MEMBER, 'this.raft.step(', 'this.raft.step(this.#inbox[0].rpc ? this.#inbox[0] : '],
  ],
  ['clock', /since the date can jump/, 1, [MEMBER, 'performance.now()', 'Date.now()']],
  [
    'transport',
    /leaderCommit differs/,
    1,
    ['transport.js', 'onMessage(rpc);', 'onMessage({ ...rpc, leaderCommit: 0 });'],
  ],
  [
    'transport',
    /entries.0.data differs/,
    1,
    [
      MEMBER,
      'value]));',
      'value])); if (this.raft.leader === this.raft.id) setImmediate(() => data.fill(32));',
    ],
  ],
  [
    'durable',
    /and no vote, but had reported/,
    1,
    [STORAGE, 'return stored;', 'stored.hardState.votedFor = 0; return stored;'],
  ],
  [
    'durable',
    /no vote, but had reported term \d+ and a vote/,
    6,
    [
      STORAGE,
      'push(persist)',
      'push({ ...persist, hardState: (this[persist.hardState.term] ??= persist.hardState) })',
    ],
  ],
  ['durable', /sync the write/, 2, NO_SYNC],
  [
    'durable',
    /sync the write/,
    7,
    [STORAGE, 'await this.#log.datasync();', 'this.#log.datasync().catch(() => process.exit(1));'],
  ],
  [
    'restart',
    /Apply the snapshot and truncateFrom/,
    1,
    [STORAGE, 'push(persist)', 'push({ ...persist, truncateFrom: 0 })'],
  ],
  ['restart', /started twice with the seed 7/, 1, [MEMBER, 'stored, at', 'stored, seed: 7, at']],
  [
    'snapshot',
    /do not match its checksum/,
    3,
    [MEMBER, 'rpc.offset, rpc.offset + rpc.length', '0, rpc.length'],
  ],
  ['snapshot', /in place of 32 bytes/, 3, [MEMBER, 'rpc.offset + rpc.length', 'rpc.length']],
  [
    'failure',
    /has not restarted its core/,
    2,
    [
      MEMBER,
      'seq }), stop)',
      "seq }), ({ code }) => this.step({ type: 'PersistFailed', seq, code }))",
    ],
    FEW_HEARTBEATS,
  ],
  ['tick', /has not passed a Tick/, 1, [MEMBER, "this.step({ type: 'Tick' })", '{}']],
  [
    'persist',
    /Persisted to step\(\) for its write 1/,
    1,
    [MEMBER, 'if (persist) this', 'if (persist?.entries.length) this'],
  ],
  ['apply', /has not passed Applied/, 1, [MEMBER, 'commits.length > 0', 'false'], FEW_HEARTBEATS],
  [
    'compact',
    /has not passed Compact/,
    3,
    [MEMBER, "=== 'SnapshotNeeded'", "=== 'Snapshot'"],
    FEW_HEARTBEATS,
  ],
  [
    'send',
    /has no leader|has committed only/,
    1,
    ['transport.js', 'this.#sockets.delete(id)', '{}'],
  ],
];

test('each duty has a mistake', () => {
  const duties = CHECKS.filter(({ rule }) => rule === 'DRIVER').map(({ id }) => id);
  expect([...new Set(MISTAKES.map(([duty]) => `DRIVER.${duty}`))]).toEqual(duties);
});

test.each(MISTAKES)('DRIVER.%s: %s', async (duty, sentence, first, ...edits) => {
  const driver = await driverWith(...edits);
  let result;
  let seed = first - 1;
  while (seed < first + 200 && !result?.rule) result = await driver.simulate('swarm', ++seed);
  if (seed !== first) console.info(`${sentence} is found sooner from seed ${seed}`);
  expect([result.check, result.sentence]).toEqual([
    `DRIVER.${duty}`,
    expect.stringMatching(sentence),
  ]);
});

test("changes of members and further keys pass, and Raft's rules check them", async () => {
  const changing = `setInterval(() => member.request((id) => {
    const third = member.raft.configuration.members.find((one) => one.id === 3);
    const change = third ? { type: third.role === 'voter' ? 'demote' : 'promote', id: 3 } : { type: 'add', member: newMember(3, 'learner') };
    return { type: 'ChangeMembership', id, changes: [change], mode: id % 2 ? 'joint' : 'single' };
  }), 300);
  import { newMember } from 'seedraft/core';`;
  const driver = await driverWith(
    [MEMBER, 'checksum: crc32c(bytes)', "checksum: crc32c(bytes), file: 'a'"],
    [STORAGE, 'return stored;', 'for (const one of stored.entries) one.row = 1; return stored;'],
    ['main.js', '[...addresses.keys()]', 'id === 3 ? [] : [1, 2]'],
    ['main.js', 'async function answer', `${changing} async function answer`],
  );
  const results = [];
  for (const seed of [1, 2, 3, 4]) results.push(await driver.simulate('swarm', seed));
  expect(results.map(({ sentence }) => sentence)).toEqual([null, null, null, null]);
  for (const rule of ['S3', 'S6', 'S10', 'S14', 'DRIVER'])
    expect(
      results.some(({ rules }) => rules[rule] > 0),
      rule,
    ).toBe(true);
});

test('a second core in each process needs the name of its group', async () => {
  const second = `const own = new Storage('/own');
    new Member({ ...options, voters: [id], storage: own, transport, ...(await own.open()) });`;
  const edit = ['main.js', 'transport.listen', `${second} transport.listen`];
  const unnamed = await driverWith(edit);
  expect((await unnamed.simulate(CALM, 1)).sentence).toContain(
    "name each core's group in the config",
  );
  const named = [
    CONFIG,
    'raft: true',
    "raft: ({ machine, position }) => (position ? machine : 'all')",
  ];
  const driver = await driverWith(edit, named);
  expect((await driver.simulate(CALM, 1)).verdict).toBe('pass');
});

test('a core that replaces a failed one stays in its group', async () => {
  const failing = `import { Raft } from 'seedraft/core';
    const first = Raft.create({ ...options, at: 0 });
    first.step({ type: 'PersistFailed', at: 0, seq: 1, code: 'EIO' });`;
  const driver = await driverWith(
    ['main.js', 'const member =', `${failing} const member =`],
    [CONFIG, 'raft: true', 'raft: ({ machine, position }) => position && machine'],
  );
  expect((await driver.simulate(CALM, 1)).sentence).toBe(null);
});

test('a pass names the rare writes that no restart has followed', async () => {
  const driver = await driverWith();
  const untested = async (write) =>
    (await driver.simulate({ ...CALM, faults: [{ at: '0ms', 'election-cut': write }] }, 1)).untested
      .map(({ name }) => name)
      .filter((name) => !name.includes('snapshot'));
  expect(await untested('vote')).toEqual(['a restart after a truncation']);
  expect(await untested('truncation')).toEqual(['a restart after a vote without a new term']);
});

test('a rolling restart catches a driver that never syncs, and passes a correct one', async () => {
  const scenario = { ...CALM, faults: [{ at: '0ms', 'rolling-restart': 'all', disk: 'dropped' }] };
  const correct = await driverWith();
  expect(await correct.simulate(scenario, 1)).toMatchObject({
    verdict: 'pass',
    faults: { 'rolling-restart': 3 },
  });
  const careless = await driverWith(NO_SYNC);
  expect((await careless.simulate(scenario, 1)).rule).toBe('DRIVER');
});

test('a second crash finds a driver that stops syncing once it has recovered', async () => {
  const driver = await driverWith(
    [STORAGE, 'await this.#log.datasync();', 'if (!this.old) await this.#log.datasync();'],
    [STORAGE, 'return stored;', 'this.old = stored.hardState.term > 0; return stored;'],
  );
  const first = { at: '600ms', crash: 'node-1', disk: 'dropped', restart: '10ms' };
  const again = { at: '600ms', 'crash-again': 'all', disk: 'dropped', restart: '10ms' };
  const workload = { ...CALM.workload, for: '3s' };
  expect((await driver.simulate({ ...CALM, workload, faults: [first] }, 1)).verdict).toBe('pass');
  expect(await driver.simulate({ ...CALM, workload, faults: [first, again] }, 1)).toMatchObject({
    check: 'DRIVER.durable',
    faults: { 'crash-again': 1 },
  });
});

test('a torn write and a rolling restart catch a driver that keeps appending after a torn record', async () => {
  const faults = [
    { at: '600ms', 'crash-in-write': 'all', tear: true, disk: 'torn', restart: '10ms' },
    { at: '600ms', 'rolling-restart': 'all' },
  ];
  const scenario = { ...CALM, workload: { ...CALM.workload, for: '2s' }, faults };
  const driver = await driverWith([
    STORAGE,
    'await this.#rewrite(stored);',
    "if (existsSync(this.#path('log'))) this.#log = await open(this.#path('log'), 'a'); else await this.#rewrite(stored);",
  ]);
  expect((await driver.simulate(scenario, 1)).sentence).toMatch(
    /is damaged, and other records follow it/,
  );
  const correct = await driverWith();
  expect(await correct.simulate(scenario, 1)).toMatchObject({
    verdict: 'pass',
    faults: { 'crash-in-write:torn': 1 },
  });
});

test('extra crashes are drawn only if crashes are enabled, and skip spared hosts', async () => {
  const programs = { machines: ['a', 'b', 'c'], lacks: [] };
  const drawn = (swarm) =>
    Array.from({ length: 30 }, (_, seed) =>
      scenarioToPlan(defineScenario({ name: 'a', swarm }), `${seed}`, subjectOf(programs)),
    ).flatMap(({ faults }) => faults.map(({ fault }) => fault));
  expect(drawn('all')).toEqual(expect.arrayContaining(['crash-again', 'rolling-restart']));
  expect(drawn(['network', 'disk']).join()).not.toMatch(/crash|restart/);

  const driver = await driverWith([CONFIG, 'instances: 3', 'instances: 3, spared: true']);
  const faults = [{ at: '0ms', 'rolling-restart': 'all' }];
  expect((await driver.simulate({ ...CALM, faults }, 1)).missedFaults).toMatchObject([
    { reason: 'no target' },
  ]);
});

test('members that keep exiting are named with their error', async () => {
  const exiting = "setTimeout(() => stop('out of luck'), 40_000 + Math.random() * 10_000);";
  const driver = await driverWith(
    [MEMBER, 'const KEPT', `${exiting} const KEPT`],
    [MEMBER, "this.step({ type: 'Tick' })", '{}'],
  );
  expect(await driver.simulate(CALM, 1)).toMatchObject({
    rule: 'ALIVE',
    sentence: expect.stringMatching(/has restarted \d+ times .* code 1: out of luck/),
  });
});

test("an unhandled disk error has a remedy, and only the driver's frames", async () => {
  const file = configOf(
    [STORAGE, '{ existsSync }', '{ existsSync, fsyncSync }'],
    [STORAGE, 'await this.#log.datasync();', 'fsyncSync(this.#log.fd);'],
    [MEMBER, 'seq }), stop)', 'seq }))'],
  );
  const faults = [{ at: '500ms', 'fsync-failure': 'node-1' }];
  const { sentence } = simulate(await loadConfig(file), { ...CALM, faults }, 1);
  expect(sentence).toMatch(/ended by itself: Error: EIO.*storage.js.*then pass PersistFailed/s);
  expect(sentence).not.toContain('seedraft:');
});

test('a member that cannot start is told which file it has not synced', async () => {
  const driver = await driverWith(NO_SYNC, [STORAGE, 'await file.sync();', '']);
  const faults = [{ at: '0ms', crash: 'node-1', disk: 'dropped', restart: '10ms' }];
  expect((await driver.simulate({ ...CALM, faults }, 1)).sentence).toMatch(
    /still fails at every start.*damaged log.*\/log: the file was not synced/s,
  );
});

test('a driver that only syncs what it has read is told of the fsync that failed', async () => {
  const faults = [
    { at: '600ms', 'fsync-failure': 'node-1' },
    { at: '1s', partition: { around: 'node-1' }, for: '2s' },
    { at: '2500ms', crash: 'node-1', disk: 'dropped', restart: '10ms' },
  ];
  const scenario = { ...CALM, workload: { ...CALM.workload, for: '3s' }, faults };
  const driver = await driverWith([
    STORAGE,
    'await this.#rewrite(stored);',
    "if (!existsSync(this.#path('log'))) await this.#rewrite(stored); this.#log = await open(this.#path('log'), 'a'); await this.#log.sync(); await syncFolder(this.#folder);",
  ]);
  let seed = 1;
  while (seed < 40 && (await driver.simulate(scenario, seed)).rule !== 'DRIVER') seed += 1;
  const { result, recording } = await driver.record(plannerOf(driver.system)(scenario, seed));
  expect(result.sentence).toMatch(/as durable. An fsync of \S+log had failed.*rewrite the data/);
  expect(recording.header.diagnosis.steps.map(({ why }) => why).join()).toMatch(
    /fails to sync \S+log.*loses changes of .*: an fsync had failed/s,
  );
  const correct = await driverWith();
  expect((await correct.simulate(scenario, seed)).verdict).toBe('pass');
});

test('programs without a core are no pass', async () => {
  const driver = await driverWith(
    [CONFIG, "client: './client.js',", ''],
    [CONFIG, 'model: kv(),', ''],
    [CONFIG, 'main.js', 'storage.js'],
  );
  expect((await driver.simulate({ name: 'idle', workload: { for: '1s' } }, 1)).reason).toContain(
    'no program has created a Raft',
  );
});

test('a lost write is shrunk and explained with terms and logs', async () => {
  const project = edited(NO_SYNC);
  const faults = [
    { at: '100ms', 'clock-step': 'node-1', by: '1ms' },
    { at: '600ms', crash: 'leader', when: 'uncommitted', disk: 'dropped', restart: '10ms' },
  ];
  writeFileSync(path.join(project.path, 'cut.json'), JSON.stringify({ ...CALM, faults }));
  const shrunk = await project.seedraft('shrink cut.json --seed 1 --runs 5 --for 1h'.split(' '));
  expect(shrunk.text).toMatch(/Shrunk: +DRIVER.durable/);
  const { text } = await project.seedraft(['explain', 'runs/calm-seed-1/shrunk']);
  expect(text).toMatch(/steps Persisted for write \d+.*starts member \d with term 0/s);
  expect(text).toContain('DRIVER.durable');
});

test('a rule sees a value that is replaced within its event, beside those exposed with it', async () => {
  const exposing =
    "import { expose } from 'seedraft/programs'; for (const n of [1, -5, 2]) { expose('a', n); expose('b', n); }";
  const rule =
    'always: { rule: ({ exposed }) => Object.values(exposed).map(({ a, b }) => (a === b && a > 0) || [a, b].join())[0] },';
  const driver = await driverWith(
    ['main.js', 'const peers', `${exposing} const peers`],
    [CONFIG, 'raft: true,', rule],
  );
  expect((await driver.simulate(CALM, 1)).sentence).toBe('-5,-5');
});
