/** States that differ without a majority: who stops serving, who never does, and how it ends. */
import { describe, expect, test } from 'vitest';
import { KvMachine } from '../../packages/kv/src/index.ts';
import { ClientWatches } from '../../packages/replica/src/index.ts';
import { decodePeer, encodePeer } from '../../packages/wire/src/peer.ts';
import { incarnationOf, TestCluster } from './cluster.ts';
import { RowsCluster } from './rows-cluster.ts';
import { NO_SESSION } from './table-cluster.ts';

/** The command `draw` adds another number on each member. A timer is always due soon. */
class Sum {
  total = 0;
  timerRuns = 0;
  #dueAt = 0;
  #drawn;
  #notify;

  constructor(drawn) {
    this.#drawn = drawn;
  }
  apply(command, { index }) {
    this.total += command === 'draw' ? this.#drawn : command;
    this.#notify?.(index, this.total);
    return this.total;
  }
  query() {
    return this.total;
  }
  watch(_, notify) {
    this.#notify = notify;
    return () => {};
  }
  nextDeadline() {
    return this.#dueAt;
  }
  onTime(time) {
    this.timerRuns += 1;
    this.#dueAt = time + 500;
  }
  digest() {
    return { hi: 0, lo: this.total };
  }
  snapshot() {
    return [[this.total, this.#dueAt]].values();
  }
  restore(chunks) {
    for (const [total, dueAt] of chunks) [this.total, this.#dueAt] = [total, dueAt];
  }
}

/** Other code, whose digest of the same state is another. */
class Upgraded extends Sum {
  constructor(drawn) {
    super(drawn);
    const digest = this.digest;
    this.digest = Object.assign(() => ({ hi: 1, lo: this.total }), { toString: () => `${digest}` });
  }
}

function clusterOf(drawn, { classes = {}, ...options } = {}) {
  const [machines, verdicts] = [{}, {}];
  const cluster = new TestCluster({
    members: drawn.length,
    raft: { forwardProposals: true },
    ...options,
    own: (id, { transport, verdicts: store }) => {
      machines[id] = new (classes[id] ?? Sum)(drawn[id - 1]);
      const send = (message) =>
        transport.send(
          message.type === 'StateDigest' ? decodePeer(encodePeer(message)).message : message,
        );
      return {
        machine: machines[id],
        transport: { ...transport, send },
        verdicts: {
          ...store,
          kept: verdicts[id] ?? [],
          keep: (now) => Boolean(Object.assign(verdicts, { [id]: now })),
        },
      };
    },
  });
  cluster.introduce();
  cluster.settle();
  const outcome = ({ type, value, code }) => (type === 'Ok' ? value : (code ?? type));
  const read = (id, mode = 'stale') => outcome(cluster.call(id, { type: 'Query', mode, query: 0 }));
  return {
    cluster,
    machines,
    verdicts,
    read,
    reads: (mode) => cluster.members.filter((one) => one.replica).map(({ id }) => read(id, mode)),
    send: (command, id = cluster.leader()) =>
      outcome(cluster.call(id, { type: 'Command', ...NO_SESSION, command })),
    accept: (id) => cluster.accept(id),
    restart(id) {
      cluster.crash(id);
      cluster.member(id).death = null;
      cluster.start(id);
      cluster.introduce();
    },
  };
}

function disputed(drawn, options) {
  const world = clusterOf(drawn, options);
  world.send('draw');
  world.cluster.run(6000);
  expect(world.reads()).toEqual(drawn.map(() => 'NOT_READY'));
  return world;
}

describe('members without a majority', () => {
  test('serve nothing and run no timer, but elect, change members and make backups', () => {
    const { cluster, machines, reads, send } = clusterOf([1, 2, 3]);
    const heard = [];
    const watches = new ClientWatches(
      cluster.replica(2),
      { event: () => null, reply: (_, { code }) => heard.push(code) },
      9,
    );
    watches.begin(1, 0);
    send('draw');
    expect(reads('linearizable')).toEqual([1, 2, 3]);

    cluster.run(6000);
    watches.begin(2, 0);
    expect(heard).toEqual(['WATCH_LOST', 'NOT_READY']);
    const { timerRuns } = machines[1];
    const term = cluster.replica(1).raft.currentTerm;
    cluster.run(5000);
    expect([machines[1].timerRuns, cluster.replica(1).raft.currentTerm]).toEqual([timerRuns, term]);
    const answers = [reads('linearizable'), reads('stale'), [1, 2, 3].map((id) => send(1, id))];
    expect(new Set(answers.flat())).toEqual(new Set(['NOT_READY']));

    const old = cluster.leader();
    cluster.crash(old);
    cluster.run(2000);
    const leader = cluster.leader();
    expect(cluster.call(leader, { type: 'Capture', mode: 'linearizable' }).type).toBe('Ok');
    const changes = [{ type: 'remove', id: old }];
    const removal = cluster.call(leader, { type: 'ChangeMembership', mode: 'single', changes });
    expect([removal.type, reads()]).toEqual(['Ok', ['NOT_READY', 'NOT_READY']]);
  });

  test('do not tell the result of a command that was under way', () => {
    const { cluster } = clusterOf([1, 2]);
    const leader = cluster.leader();
    const ask = (command) => cluster.ask(leader, { type: 'Command', ...NO_SESSION, command });
    const asked = [ask('draw')];
    for (let n = 0; n < 9000 && cluster.replica(leader).dispute === null; n += 1) {
      asked.push(ask(0));
      cluster.run(1);
    }
    cluster.run(100);
    const types = asked.map((id) => cluster.replies.get(id).type);
    expect([types[0], types.at(-1)]).toEqual(['Ok', 'Unknown']);
  });

  test('remember it after a restart', () => {
    const { cluster, read, restart } = disputed([1, 2]);
    cluster.crash(1);
    restart(2);
    cluster.run(2000);
    expect(read(2)).toBe('NOT_READY');
  });

  test('serve again once a returning voter makes a majority, and the other one stops', () => {
    const { cluster, reads, send, restart } = clusterOf([1, 2, 1]);
    cluster.crash(3);
    send('draw');
    cluster.run(6000);
    expect(reads()).toEqual(['NOT_READY', 'NOT_READY']);
    restart(3);
    cluster.run(4000);
    expect([reads('linearizable'), cluster.member(2).death.code]).toEqual([
      [1, 1],
      'STATE_DIVERGED',
    ]);
  });

  test('save their state, and drop the log only once a state is accepted', () => {
    const { cluster, accept } = disputed([1, 2], { snapshot: { everyEntries: 1e9, keep: 0 } });
    const { raft, appliedIndex } = cluster.replica(2);
    expect(cluster.call(2, { type: 'Snapshot' }).type).toBe('Ok');
    expect([raft.snapshot.lastIncludedIndex, raft.log.firstIndex]).toEqual([appliedIndex, 1]);
    accept(2);
    cluster.run(100);
    expect(raft.log.firstIndex).toBe(appliedIndex + 1);
  });

  test('give their state to no member that asks for it', () => {
    const { cluster } = disputed([1, 2]);
    const sent = [];
    const { receive } = cluster.replica(2);
    cluster.replica(2).receive = function (at, incarnation, message) {
      sent.push(message.type);
      receive.call(this, at, incarnation, message);
    };
    const fetch = { type: 'FetchSnapshot', from: 2, to: 1, term: 0, index: 0, snapshot: null };
    const ask = () => {
      cluster.enter(1, (replica, at) =>
        replica.receive(at, incarnationOf(2), { ...fetch, offset: 0 }),
      );
      cluster.run(10);
    };
    ask();
    expect(sent).not.toContain('InstallSnapshot');
    cluster.accept(1);
    ask();
    expect(sent).toContain('InstallSnapshot');
  });

  test('give their state to no member that lags, since that would make a majority', () => {
    const snapshot = { everyEntries: 3, everyBytes: 1e9, keep: 0 };
    const { cluster, reads, send, restart, accept } = clusterOf([1, 2, 3], { snapshot });
    cluster.crash(3);
    send('draw');
    cluster.run(6000);
    restart(3);
    cluster.run(4000);
    expect(reads().slice(0, 2)).toEqual(['NOT_READY', 'NOT_READY']);
    accept(2);
    cluster.run(6000);
    expect(reads('linearizable')).toEqual([2, 2, 2]);
  });
});

describe('an accepted state', () => {
  test.each([
    [2, 'leader'],
    [2, 'follower'],
    [3, 'leader'],
    [3, 'follower'],
    [5, 'follower'],
  ])('replaces the others among %i members, if it is that of a %s', (size, role) => {
    const drawn = [1, 2, 3, 4, 5].slice(0, size);
    const { cluster, verdicts, reads, read, send, accept, restart } = disputed(drawn);
    const chosen = cluster[role]();
    accept(chosen);
    expect(read(chosen)).toBe(chosen);
    cluster.run(5000);
    expect([send(10), reads('linearizable')]).toEqual([chosen + 10, drawn.map(() => chosen + 10)]);
    expect(Object.values(verdicts).flat()).toEqual([]);

    for (const id of drawn) restart(id);
    cluster.run(3000);
    expect(reads('linearizable')).toEqual(drawn.map(() => chosen + 10));
  });

  test('serves alone once the other member is gone for good', () => {
    const { cluster, read, accept, restart } = disputed([1, 2]);
    cluster.crash(1);
    accept(2);
    cluster.run(500);
    restart(2);
    cluster.run(500);
    expect(read(2)).toBe(2);
  });

  test('is the only one that serves while the cause lasts', () => {
    const { cluster, read, send, accept } = disputed([1, 2, 3]);
    accept(2);
    cluster.run(500);
    for (let n = 2; n < 300; n += 1) {
      expect(send('draw')).toBe(2 * n);
      cluster.run(20);
      expect([read(1), read(3)]).toEqual(['NOT_READY', 'NOT_READY']);
    }
  });

  test('is disputed again if another one was accepted too', () => {
    const { cluster, reads } = disputed([1, 2]);
    // Neither hears of the other's choice before it has seen its own order.
    let isOrdered = false;
    cluster.passes = ({ isAccepted }) => isOrdered || !isAccepted;
    cluster.accept(1, 2);
    isOrdered = true;
    expect(reads()).toEqual([1, 2]);
    cluster.run(2500);
    expect(reads()).toEqual(['NOT_READY', 'NOT_READY']);
  });

  test('replaces rows on disk that pass their own check', () => {
    const cluster = new RowsCluster({ members: 2, machine: () => new KvMachine() });
    cluster.write(['put', 'n', 'key', 'agreed']);
    cluster.settle();
    cluster.member(2).machine.apply(['put', 'n', 'key', 'stray'], { index: 1, time: 0 });
    cluster.write(['put', 'n', 'other', 1]);
    cluster.until(() => [1, 2].every((id) => cluster.replica(id).dispute !== null));
    cluster.accept(2);
    cluster.until(() => cluster.replica(1).whyWrong === null);
    expect([1, 2].map((id) => cluster.value(id, 'key'))).toEqual(['stray', 'stray']);
  });
});

describe('a sound member keeps serving', () => {
  const servesFor = ({ cluster }, id, ms) => {
    for (let left = ms; left > 0; left -= 50) {
      cluster.run(50);
      expect(cluster.replica(id).whyWrong).toBeNull();
    }
  };

  test('after an outvoted member has stopped, and the third is down too', () => {
    const world = clusterOf([1, 1, 3]);
    world.send('draw');
    servesFor(world, 1, 3000);
    expect(world.cluster.member(3).death.code).toBe('STATE_DIVERGED');
    world.cluster.crash(2);
    servesFor(world, 1, 6000);
    expect(world.cluster.replica(1).differences).toMatchObject([{ id: 3 }]);
  });

  test('while the digest that makes the majority is two rounds late', () => {
    const world = clusterOf([1, 1, 3]);
    const { cluster } = world;
    world.send('draw');
    const until = cluster.now + 2000;
    cluster.passes = ({ digest, from }) => !digest || from !== 2 || cluster.now > until;
    servesFor(world, 1, 1900);
    expect(cluster.replica(1).differences).toMatchObject([{ id: 3, isOutvoted: false }]);
    servesFor(world, 1, 5000);
  });

  test('beside a member whose class has another version, and another digest', () => {
    const world = clusterOf([1, 1], { classes: { 2: Upgraded } });
    servesFor(world, 1, 6000);
    expect([world.reads(), world.cluster.replica(1).differences]).toMatchObject([
      [0, 0],
      [{ id: 2 }],
    ]);
  });
});

test('an outvoted member serves nothing after a restart', () => {
  const { cluster, read, send, restart } = clusterOf([1, 1, 3]);
  send('draw');
  cluster.run(3000);
  expect(cluster.member(3).death.code).toBe('STATE_DIVERGED');
  cluster.passes = ({ type }) => type !== 'StateDigest';
  restart(3);
  // The second look is after a comparison whose digests were lost.
  for (const ms of [500, 3000]) {
    cluster.run(ms);
    expect([read(1), read(3)]).toEqual([1, 'NOT_READY']);
  }
});
