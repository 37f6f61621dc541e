/**
 * Proves that a leader runs each command once, on the state that its entry will meet, and that
 * proposals wait or are refused while it cannot evaluate them.
 */
import { defineMachine, table } from 'seedraft';
import { describe, expect, test, vi } from 'vitest';
import { decodeEnvelope } from '../../packages/replica/src/contract/envelope.ts';
import { handlers, resultOf } from '../machine/tables/alone.ts';
import { CONFIG } from './cluster.ts';
import { command, NO_SESSION, TableCluster } from './table-cluster.ts';

/** `runs` gets the date of each run of a handler. */
function start(options) {
  const runs = [];
  const counted =
    (run) =>
    (state, input, { time }) => {
      runs.push(time);
      run(state, input);
      return ++state.count;
    };
  const definition = defineMachine({
    state: () => ({ rows: table(), count: 0 }),
    commands: handlers({
      add: counted(() => {}),
      store: counted(({ rows, count }, bytes) => rows.set(count, new Uint8Array(bytes))),
      read: counted(({ rows }, count) => Array.from({ length: count }, (_, key) => rows.get(key))),
    }),
  });
  return { cluster: new TableCluster(definition, options), runs };
}

const ADD = command('add');
const batch = (session) => ({
  type: 'Batch',
  ...NO_SESSION,
  ...session,
  commands: [ADD.command, ADD.command],
});

test('commands see the entries before them, which leave the overlay once they are applied', () => {
  const { cluster } = start();
  const spies = ['settle', 'discard', 'resign'].map((name) =>
    vi.spyOn(cluster.evaluation(1), name),
  );
  const open = { type: 'OpenSession', timeout: 1e6 };
  const [, first, , both] = cluster.askAll(1, [open, ADD, open, batch()]);
  const later = [cluster.ask(1, ADD), cluster.ask(2, ADD)];
  cluster.run(50);

  expect(cluster.answers([first, ...later])).toEqual([1, 4, 5]);
  expect(cluster.replies.get(both).value.map(resultOf)).toEqual([2, 3]);
  expect(spies.map(({ mock }) => mock.calls.length)).toEqual([4, 0, 0]);
});

describe('a request in a session', () => {
  test.each([
    ['command', (session) => command('add', 0, session), 1],
    ['batch', batch, 2],
  ])('runs once if its %s comes again in one turn, in flight, or later', (_, request, size) => {
    const { cluster, runs } = start();
    const repeated = request({ sessionId: cluster.openSession(), sequence: 1 });
    const ids = [...cluster.askAll(1, [repeated, repeated]), cluster.ask(1, repeated)];
    cluster.run(10);
    const { value, index } = cluster.call(1, repeated);

    expect(ids.map((id) => cluster.replies.get(id).value)).toEqual([value, value, value]);
    expect(runs).toHaveLength(size);
    expect(decodeEnvelope(cluster.history.get(index)).evaluated).toBeNull();
    expect(cluster.command('add')).toBe(size + 1);
  });

  test('is told apart by its session and its sequence', () => {
    const { cluster } = start();
    const requests = [cluster.openSession(), cluster.openSession()].flatMap((sessionId) =>
      [1, 2].map((sequence) => command('add', 0, { sessionId, sequence })),
    );
    const ids = cluster.askAll(1, requests);
    cluster.run(10);
    expect(cluster.answers(ids)).toEqual([1, 2, 3, 4]);
  });

  test('does not run if the session is unknown, unless its opening may be in flight', () => {
    const { cluster, runs } = start();
    const unknown = { sessionId: cluster.replica(1).appliedIndex, sequence: 1 };
    expect([cluster.command('add', 0, unknown), runs]).toEqual(['SESSION_EXPIRED', []]);

    cluster.ask(1, { type: 'OpenSession', timeout: 1e6 });
    const sessionId = cluster.replica(1).raft.log.lastIndex;
    expect(cluster.command('add', 0, { sessionId, sequence: 1 })).toBe(1);
  });
});

describe('an evaluation is forgotten', () => {
  test('if its entry has no effect, and so are those that built on it', () => {
    const { cluster } = start();
    const sessionId = cluster.openSession();
    const late = command('add', 0, { sessionId, sequence: 1 });
    const [, ...ids] = cluster.askAll(1, [{ type: 'CloseSession', sessionId }, late, ADD]);
    cluster.run(10);
    expect(cluster.answers(ids)).toEqual(['SESSION_EXPIRED', 'NOT_READY']);
    expect(cluster.command('add')).toBe(1);
  });

  test('if the core refuses its entry, while earlier ones are kept', () => {
    const { cluster } = start({ raft: { maxUncommittedBytes: 1 << 16 } });
    const session = { sessionId: cluster.openSession(), sequence: 1 };
    const requests = [
      ...Array(3).fill(command('store', 20_000)),
      command('store', 20_000, session),
      ADD,
    ];
    const ids = requests.map((request) => cluster.ask(1, request));
    cluster.run(10);
    expect(cluster.answers(ids)).toEqual([1, 2, 3, 'UNCOMMITTED_LIMIT', 4]);
    expect(cluster.command('store', 20_000, session)).toBe(5);
  });

  test('if its leader loses the majority', () => {
    const { cluster } = start();
    const session = { sessionId: cluster.openSession(), sequence: 1 };
    const resign = vi.spyOn(cluster.evaluation(1), 'resign');
    cluster.passes = ({ from, to }) => from !== 1 && to !== 1;
    const lost = cluster.askAll(1, [ADD, command('add', 0, session)]);
    cluster.run(600);
    expect(cluster.answers(lost)).toEqual(['Unknown', 'Unknown']);
    expect(resign).toHaveBeenCalledOnce();

    cluster.heal();
    cluster.settle();
    cluster.lead(1);
    expect([cluster.leader(), cluster.command('add', 0, session)]).toEqual([1, 1]);
  });
});

describe('a leader that knows too few clocks', () => {
  const withoutClocks = () => start({ passes: ({ type, to }) => type !== 'About' || to !== 1 });

  test('refuses its own and forwarded proposals after an election timeout', () => {
    const { cluster, runs } = withoutClocks();
    const [own, forwarded] = [cluster.ask(1, ADD), cluster.ask(2, ADD)];
    expect(cluster.until(() => cluster.replies.has(own))).toBe(CONFIG.electionTimeoutMin);
    cluster.run(5);
    expect(cluster.replies.get(own)).toEqual({ type: 'Refused', code: 'NOT_READY', leader: 1 });
    expect([cluster.answers([forwarded]), runs]).toEqual([['NOT_READY'], []]);
  });

  test('evaluates the waiting proposals in order as soon as it knows enough', () => {
    const { cluster } = withoutClocks();
    const ids = [2, 3, 1, 2].map((id) => {
      cluster.run(2);
      return cluster.ask(id, ADD);
    });
    cluster.run(2);
    cluster.introduce();
    cluster.run(30);
    expect(cluster.answers(ids)).toEqual([1, 2, 3, 4]);
  });

  test('hands the waiting proposals to the core when it stops leading', () => {
    const { cluster, runs } = withoutClocks();
    const ids = [cluster.ask(1, ADD), cluster.ask(3, ADD)];
    cluster.run(2);
    cluster.takeSteps();
    cluster.lead(2);
    const forwarded = cluster
      .takeSteps('Receive')
      .filter(({ rpc }) => rpc.type === 'ForwardProposal');
    expect(forwarded).toMatchObject([{ member: 1, rpc: { from: 3 } }]);
    expect([cluster.answers(ids)[0], runs]).toEqual(['NO_LEADER', []]);
  });
});

describe('further proposals wait', () => {
  test('for 1 ms after much work', () => {
    const { cluster, runs } = start();
    cluster.diskDelay = 10;
    cluster.delay = () => 10;
    const { date } = cluster;
    const ids = cluster.askAll(1, [ADD, command('read', 5000), ADD, ADD]);
    cluster.run(60);
    expect(cluster.answers(ids)).toEqual([1, 2, 3, 4]);
    expect(runs.map((at) => at - date)).toEqual([0, 0, 1, 1]);
  });

  test('while 16 MiB of entries are not applied', () => {
    const raft = { maxEntryBytes: 1 << 21, maxUncommittedBytes: 1 << 26, maxLogBytes: 1 << 27 };
    const { cluster, runs } = start({ members: 1, raft });
    const ids = Array.from({ length: 18 }, () => cluster.ask(1, command('store', 1e6)));
    expect(runs).toHaveLength(17);
    cluster.run(50);
    expect(cluster.answers(ids)).toEqual(ids.map((_, at) => at + 1));
  });
});

test('a forwarded proposal that was damaged is not run, and gets no new checksum', () => {
  const { cluster, runs } = start();
  cluster.watch((message) => {
    if (message.type === 'ForwardProposal') message.data[message.data.length - 1] ^= 1;
  });
  expect(() => cluster.call(2, ADD)).toThrow('is not what was proposed');
  expect(runs).toEqual([]);
});

test('an entry has the cluster time of its evaluation', () => {
  const { cluster } = start();
  const timeOfEntry = (request) => {
    const { index } = cluster.call(1, request);
    return decodeEnvelope(cluster.history.get(index)).time - cluster.now;
  };
  const offset = timeOfEntry(ADD);
  cluster.run(300);
  expect(timeOfEntry({ type: 'OpenSession', timeout: 1e6 })).toBe(offset);
});

test('a command may neither exceed an entry nor add to a full state', () => {
  const { cluster } = start({ maxStateBytes: 10_000 });
  expect(cluster.command('store', CONFIG.maxEntryBytes).rejected).toBe('LIMIT_EXCEEDED');
  expect(cluster.command('store', 20_000)).toBe(1);
  expect(cluster.command('store', 1000).rejected).toBe('STATE_LIMIT');
});

test.each([1, 2])('while values are refused, a command behind one succeeds at member %i', (id) => {
  const { cluster } = start({ raft: { maxUncommittedBytes: 30_000 } });
  const value = command('store', 20_000);
  const ids = [...cluster.askAll(1, [value, value]), ...cluster.askAll(id, [value, ADD])];
  cluster.run(50);
  expect(cluster.answers(ids)).toEqual([1, 'UNCOMMITTED_LIMIT', 'UNCOMMITTED_LIMIT', 2]);
});
