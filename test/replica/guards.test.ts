/**
 * Proves: members of a user's machine stop at what they cannot read, at a replay that differs, and
 * when a majority contradicts their state; and healthy ones do not. Time is virtual.
 */

import { describe, expect, test } from 'vitest';
import { z } from 'zod';
import { crc32c } from '../../packages/codec/src/index.ts';
import { EMPTY_CONFIGURATION } from '../../packages/core/src/index.ts';
import { KvMachine } from '../../packages/kv/src/index.ts';
import {
  decodeAnswer,
  defineMachine,
  encodeRequest,
  reject,
  resultOf,
} from '../../packages/machine/src/index.ts';
import {
  COMMAND,
  decodeEnvelope,
  encodeEnvelope,
  encodeRaise,
} from '../../packages/replica/src/contract/envelope.ts';
import { HIGHEST_LEVEL } from '../../packages/replica/src/index.ts';
import { ClusterTime } from '../../packages/replica/src/sessions/cluster-time.ts';
import { ReplicatedState } from '../../packages/replica/src/state/state.ts';
import { TestCluster } from './cluster.ts';

const amount = z.int();
const deposit = { input: amount, run: (state, n) => (state.total += n) };
const withdraw = { input: amount, run: (state, n) => (state.total -= n) };
const wallet = (commands = {}, more = {}) =>
  defineMachine({
    state: () => ({ total: 0 }),
    commands: { deposit, ...commands },
    queries: { total: ({ total }) => total, now: (_, __, { time }) => time },
    ...more,
  });

/** `code` has the machine of each member's next start. */
function clusterOf(code, { members = 3, ...options } = {}) {
  const records = {};
  const settings = { skipEntries: [] };
  const machines = {};
  const cluster = new TestCluster({
    members,
    raft: { forwardProposals: true },
    raiseLevelAfter: 0,
    ...options,
    own: (id) => {
      records[id] ??= [];
      machines[id] = (code[id] ?? code.all)();
      const replayLog = { take: () => records[id], add: (one) => records[id].push(one) };
      return { machine: machines[id], openReplayLog: () => replayLog, ...settings };
    },
  });
  cluster.introduce();
  cluster.settle();

  const session = { sessionId: 0, sequence: 0, firstIncomplete: 0 };
  const send = (command, at = cluster.leader(), within = session) =>
    cluster.call(at, { type: 'Command', ...within, command });
  const query = (name, at = cluster.leader(), mode = 'linearizable') =>
    decodeAnswer(cluster.call(at, { type: 'Query', mode, query: [name] }).value);
  return {
    cluster,
    machines,
    records,
    settings,
    send,
    query,
    call: (name, input, at) => decodeAnswer(send(encodeRequest(name, input), at).value),
    deaths: () => cluster.members.map(({ death }) => death?.code ?? death?.name ?? null),
    restart(...ids) {
      for (const id of ids) cluster.crash(id);
      for (const id of ids) {
        cluster.member(id).death = null;
        cluster.start(id);
      }
      cluster.introduce();
      cluster.run(900);
    },
  };
}

describe('the feature level', () => {
  test('of a new cluster lets even the first command record its validation', () => {
    const cluster = new TestCluster({ machine: wallet(), raiseLevelAfter: 0 });
    const leader = cluster.leader();
    const session = { sessionId: 0, sequence: 0, firstIncomplete: 0 };
    cluster.introduce();
    const command = encodeRequest('deposit', 1);
    const { index } = cluster.call(leader, { type: 'Command', ...session, command });
    expect(
      decodeEnvelope(cluster.replica(leader).raft.log.entryAt(index)).validations,
    ).toHaveLength(1);
    cluster.run(1000);
    expect(cluster.replica(leader).level).toBe(HIGHEST_LEVEL);
  });

  test('of an old entry decides its meaning', () => {
    const times = [];
    const timers = {
      due: {
        at: ({ total }) => (total > 0 ? 0 : undefined),
        run: (s, { time }) => {
          times.push(time);
          s.total = 0;
        },
      },
    };
    const machine = wallet({}, { timers })();
    const state = new ReplicatedState(machine, new ClusterTime(0), EMPTY_CONFIGURATION, undefined);
    const apply = (data) => {
      const place = { index: state.index + 1, term: 1, kind: 'command', configuration: null };
      return state.apply({ ...place, data, checksum: crc32c(data) }, 0).value;
    };
    const deposit = (time, input) =>
      apply(encodeEnvelope(COMMAND, time, 0, 0, 0, encodeRequest('deposit', input)));

    deposit(10, 1);
    expect(decodeAnswer(deposit(20, '\ud800')).details).toMatch(/need feature level 3/);
    apply(encodeRaise(HIGHEST_LEVEL, 30));
    deposit(40, 1);
    expect(times).toEqual([0, 40]);
  });
});

describe('an entry that was valid when it was proposed', () => {
  test.each([
    ['lacks the command', wallet()],
    ['has a narrower schema', wallet({ withdraw: { ...withdraw, input: amount.max(9) } })],
  ])('stops a member whose code %s, until it has the right code', (_, older) => {
    const code = { all: wallet({ withdraw }) };
    const { cluster, call, query, restart, deaths } = clusterOf(code);
    expect(call('withdraw', 30)).toBe(-30);

    code[2] = older;
    restart(2);
    expect(deaths()).toEqual([null, 'ENTRY_UNREADABLE', null]);
    expect(cluster.member(2).death.message).toMatch(/^entry \d+ holds the command withdraw,/);
    code[2] = code.all;
    restart(2);
    expect(query('total', 2)).toBe(-30);
  });

  test('is applied if only the version of Node differs, and its schema left the input as it was', () => {
    const strict = wallet({ withdraw: { ...withdraw, input: amount.max(9) } })().definedMachine;
    const command = encodeRequest('withdraw', 30);
    const apply = (validation) => strict.apply(command, { index: 1, time: 0 }, validation);
    expect(decodeAnswer(apply('1@4'))).toBe(-30);
    const here = wallet({ withdraw })().definedMachine.validate(command, () => null);
    for (const other of [true, '2@4', here]) expect(() => apply(other)).toThrow(/rejects it/);

    const doubled = wallet({ withdraw: { ...withdraw, input: amount.transform((n) => 2 * n) } });
    expect(doubled().definedMachine.validate(command, () => null)).toBe(true);
  });
});

test('a member of an earlier version stops at an input of which its schema would drop a key', () => {
  const pay = (item) => ({ pay: { input: z.array(z.object({ amount, ...item })), run: () => 0 } });
  const code = { all: wallet(pay({ fee: amount.optional() }), { version: 2 }), 3: wallet(pay({})) };
  const { cluster, call, deaths } = clusterOf(code);
  call('pay', [{ amount: 1 }], 1);
  cluster.settle();
  expect(deaths()).toEqual([null, null, null]);
  cluster.ask(1, {
    type: 'Command',
    sessionId: 0,
    command: encodeRequest('pay', [{ amount: 1, fee: 2 }]),
  });
  cluster.run(1000);
  expect(cluster.member(3).death.message).toContain('its schema drops input.0.fee');
});

test('a rejected command stays rejected under code that would accept it', () => {
  const code = { all: wallet({ withdraw: { ...withdraw, input: amount.max(9) } }) };
  const { call, query, restart, deaths } = clusterOf(code);
  expect([call('withdraw', 30).code, call('close').code]).toEqual([
    'INVALID_INPUT',
    'UNKNOWN_OPERATION',
  ]);

  code.all = wallet({ withdraw, close: (state) => (state.total = 99) });
  restart(1, 2, 3);
  expect([query('total'), deaths()]).toEqual([0, [null, null, null]]);
});

test('each command of a batch has its own validation', () => {
  const { cluster } = clusterOf({ all: wallet() });
  const commands = [1, 'x', 2].map((n) => encodeRequest('deposit', n));
  const batch = { type: 'Batch', sessionId: 0, sequence: 0, firstIncomplete: 0, commands };
  const answers = cluster.call(cluster.follower(), batch).value.map(decodeAnswer);
  expect(answers).toMatchObject([1, { code: 'INVALID_INPUT' }, 3]);
});

test('a command that a voter lacks is rejected until that voter is upgraded, also while it is down', () => {
  const code = { all: wallet({ withdraw }), 3: wallet() };
  const { cluster, call, restart, deaths } = clusterOf(code);
  const lacks = { code: 'UNKNOWN_OPERATION', details: expect.stringContaining('on n3 lacks it') };
  expect(call('withdraw', 1, 1)).toMatchObject(lacks);
  cluster.crash(3);
  cluster.run(1000);
  expect(call('withdraw', 1, 2)).toMatchObject(lacks);

  code[3] = code.all;
  restart(3);
  expect([call('withdraw', 1, 1), deaths()]).toEqual([-1, [null, null, null]]);
});

describe('a replay', () => {
  const setting = (total) => (state) => {
    state.total = total;
  };
  const close = (run) => ({ all: wallet({ close: run }) });

  test.each([
    ['another result', () => reject('HAS_HOLDS'), /^entry \d+ has another result/],
    ['the same result and another state', setting(2), /^entry \d+ leads to another state/],
  ])('with %s stops the member', (_, corrected, message) => {
    const code = close(setting(1));
    const { cluster, call, restart, deaths } = clusterOf(code, { members: 1 });
    call('close');
    cluster.run(1500);
    restart(1);
    expect(deaths()).toEqual([null]);

    Object.assign(code, close(corrected));
    restart(1);
    expect(cluster.member(1).death).toMatchObject({
      code: 'REPLAY_DIFFERS',
      message: expect.stringMatching(message),
    });
  });

  test('of a class stops at another result', () => {
    const counter = (step) => () => ({
      n: 0,
      apply() {
        this.n += step;
        return this.n;
      },
    });
    const code = { all: counter(1) };
    const { send, restart, deaths } = clusterOf(code, { members: 1 });
    send('add');
    code.all = counter(2);
    restart(1);
    expect(deaths()).toEqual(['REPLAY_DIFFERS']);
  });

  test('ignores the record of an entry that another has replaced', () => {
    const { call, query, records, restart, deaths } = clusterOf({ all: wallet() }, { members: 1 });
    call('deposit', 1);
    const last = records[1].findLast(({ kind }) => kind === 'result');
    records[1] = [{ ...last, subject: last.subject + 1, hash: last.hash + 1 }];
    restart(1);
    expect(deaths()).toEqual([null]);
    expect(query('total')).toBe(1);
    expect(records[1].at(-1)).toEqual(last);
  });

  test('may order the keys of a result in another way', () => {
    const code = close(() => ({ a: 1, b: 2 }));
    const { call, restart, deaths } = clusterOf(code, { members: 1 });
    call('close');
    Object.assign(
      code,
      close(() => ({ b: 2, a: 1 })),
    );
    restart(1);
    expect(deaths()).toEqual([null]);
  });

  test('is not needed after a requested snapshot, which leaves no entries for others either', () => {
    const code = close((s) => (s.total = 1));
    const snapshot = { everyEntries: 1e6, everyBytes: 1e9, keep: 1000 };
    const { cluster, call, query, restart } = clusterOf(code, { members: 1, snapshot });
    call('close');
    const { index } = cluster.call(1, { type: 'Snapshot' });
    Object.assign(
      code,
      close((s) => (s.total = 2)),
    );
    restart(1);
    expect([query('total'), cluster.replica(1).raft.log.firstIndex]).toEqual([1, index + 1]);
  });
});

describe('the comparison of states', () => {
  const differences = (cluster, id) => cluster.replica(id).differences;

  test.each(['leader', 'follower'])(
    'stops a %s that a majority contradicts, and names it',
    (role) => {
      const { cluster, machines, call, deaths } = clusterOf({ all: wallet() });
      const id = cluster[role]();
      call('deposit', 1);
      cluster.run(1500);
      expect(cluster.replica(id).comparedIndex).toBe(cluster.replica(id).appliedIndex);

      machines[id].state.total += 1;
      call('deposit', 1);
      cluster.run(1500);
      expect(deaths()).toEqual([1, 2, 3].map((one) => (one === id ? 'STATE_DIVERGED' : null)));
      expect(differences(cluster, cluster.leader())).toMatchObject([{ id, isOutvoted: true }]);
    },
  );

  test('reports a difference without a majority, also in an idle cluster, until it ends', () => {
    const { cluster, machines, deaths } = clusterOf({ all: wallet() }, { members: 2 });
    cluster.run(2000);
    machines[2].state.total = 1;
    cluster.run(11_000);
    expect([deaths(), differences(cluster, 1)]).toMatchObject([
      [null, null],
      [{ id: 2, isOutvoted: false }],
    ]);
    machines[2].state.total = 0;
    cluster.run(11_000);
    expect(differences(cluster, 1)).toEqual([]);
  });

  test('finds a key of the store that differs, on a member that always lags', () => {
    const { cluster, machines, send, deaths } = clusterOf({ all: () => new KvMachine() });
    const id = cluster.follower();
    machines[id].apply(['put', 'a', 'stray', 1], { index: 1, time: 0 });
    // It learns of each commit two seconds late.
    const commits = [];
    cluster.watch((message) => {
      if (message.type !== 'AppendEntries' || message.to !== id) return;
      commits.push([cluster.now, message.leaderCommit]);
      message.leaderCommit = commits.findLast(([at]) => at < cluster.now - 2000)?.[1] ?? 0;
    });
    for (let n = 0; n < 60; n += 1) {
      send(['put', 'a', 'key', n]);
      cluster.run(100);
    }
    expect(deaths()[id - 1]).toBe('STATE_DIVERGED');
  });

  test('passes a rolling upgrade whose migrate orders the entries in another way', () => {
    const add = { input: z.string(), run: (s, name) => s.names.add(name).size };
    const v1 = defineMachine({ state: () => ({ names: new Set() }), commands: { add } });
    const v2 = defineMachine({
      version: 2,
      state: () => ({ names: new Set(), isNew: true }),
      migrate: ({ names }) => ({ isNew: true, names: new Set([...names].reverse()) }),
      commands: { add },
    });
    const code = { all: v1 };
    const { cluster, call, restart, deaths } = clusterOf(code);
    for (const id of [1, 2, 3]) {
      for (const name of 'ab') call('add', name + id);
      cluster.settle();
      cluster.call(id, { type: 'Snapshot' });
      code[id] = v2;
      restart(id);
      cluster.run(12_000);
    }
    const replicas = [1, 2, 3].map((id) => cluster.replica(id));
    expect(deaths()).toEqual([null, null, null]);
    expect(new Set(replicas.map((one) => one.digest().lo)).size).toBe(3);
    for (const one of replicas)
      expect([one.differences, one.comparedIndex]).toEqual([[], one.appliedIndex]);
  });

  test('stops a class only if the majority has its text, and leaves out another digestVersion', () => {
    class Sum {
      lo = 0;
      digest() {
        return { hi: 0, lo: this.lo };
      }
    }
    class Changed extends Sum {}
    const outcome = (odd) => {
      const { cluster, deaths } = clusterOf({
        all: () => new Sum(),
        3: () => Object.assign(odd(), { lo: 1 }),
      });
      cluster.run(2000);
      return [deaths()[2], differences(cluster, 1).map(({ isOutvoted }) => isOutvoted)];
    };
    expect(outcome(() => new Sum())).toEqual(['STATE_DIVERGED', [true]]);
    expect(outcome(() => new Changed())).toEqual([null, [false]]);
    expect(outcome(() => Object.assign(new Sum(), { digestVersion: 2 }))).toEqual([null, []]);
  });
});

test('all members skip an entry that throws, and its repetition, and never meet it again', () => {
  const poison = (state) => {
    state.total = -1;
    throw new Error('poison');
  };
  const snapshot = { everyEntries: 1e6, everyBytes: 1e9, keep: 1000 };
  const { cluster, settings, call, send, query, restart, deaths } = clusterOf(
    { all: wallet({ poison }) },
    { snapshot },
  );
  call('deposit', 5);
  const session = { sessionId: cluster.openSession(), sequence: 1, firstIncomplete: 1 };
  const leader = cluster.replica(cluster.leader());
  cluster.ask(leader.id, { type: 'Command', ...session, command: ['poison'] });
  cluster.run(2000);
  expect(deaths().filter((code) => code === 'MachineError').length).toBeGreaterThan(1);

  settings.skipEntries = [leader.running.entry];
  restart(1, 2, 3);
  expect(send(['poison'], cluster.leader(), session)).toMatchObject({ code: 'SESSION_EXPIRED' });
  settings.skipEntries = [];
  restart(1, 2, 3);
  expect([1, 2, 3].map((id) => query('total', id))).toEqual([5, 5, 5]);
  expect(cluster.replica(1).raft.log.firstIndex).toBeGreaterThan(leader.appliedIndex + 1);
});

test('a result that cannot be sent fails only its answer', () => {
  const odd = (state) => {
    state.total += 1;
    return { at: new URL('a:') };
  };
  const { send, call, query, deaths } = clusterOf({
    all: wallet({ odd, no: () => reject('\ud800', odd) }),
  });
  expect(() => resultOf('odd', send(['odd']).value)).toThrow(
    expect.objectContaining({
      code: 'RESULT_UNSENDABLE',
      outcome: 'applied',
      message: expect.stringContaining('result.at'),
    }),
  );
  expect(call('no')).toMatchObject({
    code: '\ufffd',
    details: expect.stringContaining('function'),
  });
  expect([query('total'), deaths()]).toEqual([1, [null, null, null]]);
});

test.each(['leader', 'follower'])(
  'a query on an idle %s sees a current time, and only one that reads it writes an entry',
  (role) => {
    const { cluster, query } = clusterOf({ all: wallet() });
    const id = cluster[role]();
    const lastIndex = () => cluster.replica(id).raft.log.lastIndex;
    const before = query('now', id);
    cluster.run(8000);
    const index = lastIndex();
    expect([query('total', id), query('now', id, 'stale'), lastIndex()]).toEqual([
      0,
      before,
      index,
    ]);
    expect(query('now', id) - before).toBeGreaterThanOrEqual(8000);
    query('now', id);
    expect(lastIndex()).toBe(index + 1);
  },
);

test('few commands are under way while little of the heap is left, and all are answered in order', () => {
  const { cluster } = clusterOf({ all: wallet() }, { maxHeapBytes: 7 * 2 ** 20 });
  const { id, raft } = cluster.replica(cluster.leader());
  const before = raft.log.lastIndex;
  const command = {
    type: 'Command',
    sessionId: 0,
    sequence: 0,
    firstIncomplete: 0,
    command: encodeRequest('deposit', 1),
  };
  const asked = cluster.askAll(id, new Array(20).fill(command));
  expect(raft.log.lastIndex - before).toBe(3);
  cluster.run(500);
  expect(asked.map((one) => decodeAnswer(cluster.replies.get(one).value))).toEqual(
    asked.map((_, n) => n + 1),
  );
});

test('half a surrogate pair in the result of a class stops nobody, and its command runs once', () => {
  const cutter = () => ({
    runs: [],
    apply(text) {
      this.runs.push(text);
      return text.slice(0, 1);
    },
  });
  const { cluster, machines, send, deaths } = clusterOf({ all: cutter });
  const session = { sessionId: cluster.openSession(), sequence: 1, firstIncomplete: 1 };
  const types = [1, 2].map(() => send('😀', cluster.leader(), session).type);
  cluster.settle();
  expect([types, machines[1].runs, deaths()]).toEqual([
    ['Ok', 'Unknown'],
    ['😀'],
    [null, null, null],
  ]);
});

test('a follower that may not forward answers a query at the time of its last entry', () => {
  const { cluster, query } = clusterOf({ all: wallet() }, { raft: { forwardProposals: false } });
  cluster.run(8000);
  expect(query('now', cluster.follower())).toBeLessThan(1000);
});
