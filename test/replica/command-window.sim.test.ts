/**
 * Proves: the commands under way stay within the state's limit plus the spare bytes, whichever
 * members have taken them, and a command that only has to wait does not fail.
 */
import { expect, test, vi } from 'vitest';
import { SPARE_BYTES } from '../../packages/replica/src/index.ts';
import { TestCluster } from './cluster.ts';

const MIB = 2 ** 20;
const LIMIT = 40 * MIB;

/** A command `{ grow, answer }` adds `grow` MiB to the state, and returns `answer` bytes. */
class Growing {
  #bytes = 0;
  apply({ grow = 0, answer = 0 }) {
    this.#bytes = Math.max(0, this.#bytes + grow * MIB);
    return new Uint8Array(answer);
  }
  query = () => this.#bytes;
  snapshot = () => [this.#bytes].values();
  restore(chunks) {
    [this.#bytes] = chunks;
  }
  size = () => this.#bytes;
  neverGrows = ({ grow = 0 }) => grow <= 0;
  mostBytesOf = (commands) => commands.reduce((sum, { grow = 0 }) => sum + Math.abs(grow) * MIB, 0);
  neededBytesOf = (commands) => this.mostBytesOf(commands);
}

function start(maxStateBytes = LIMIT, raft = {}, members = 3) {
  const cluster = new TestCluster({
    members,
    raft: { forwardProposals: true, ...raft },
    machine: () => new Growing(),
    maxStateBytes,
  });
  cluster.introduce();
  cluster.replica(1).campaign(cluster.clockOf(cluster.member(1)));
  expect(cluster.leader()).toBe(1);
  cluster.settle();
  return cluster;
}

const request = (command, sessionId = 0, sequence = 0, firstIncomplete = 0) => ({
  type: 'Command',
  sessionId,
  sequence,
  firstIncomplete,
  command,
});
const endsOf = (cluster, ids) =>
  ids.map((id) => cluster.replies.get(id)).map((reply) => reply.code ?? reply.type);
const sizeOf = (cluster) => cluster.member(cluster.leader()).machine.size();

test('large writes through all members stay within the limit and the spare bytes', () => {
  const cluster = start();
  const ids = [1, 2, 3, 2, 3].map((id) => cluster.ask(id, request({ grow: 37 })));
  cluster.run(200);
  expect(endsOf(cluster, ids).filter((end) => end === 'Ok')).toHaveLength(2);
  expect(sizeOf(cluster)).toBe(74 * MIB);
});

test('a forwarded write is refused if the state has grown since its follower took it', () => {
  const cluster = start();
  const ids = [cluster.ask(1, request({ grow: 39 })), cluster.ask(2, request({ grow: 80 }))];
  cluster.run(200);
  expect(endsOf(cluster, ids)).toEqual(['Ok', 'LOG_LIMIT']);
  expect(cluster.call(2, request({ grow: 80 })).code).toBe('STATE_LIMIT');
});

test('writes that only have to wait for each other all succeed', () => {
  const cluster = start();
  const ids = [1, 2, 3, 1, 2, 3].map((id) => cluster.ask(id, request({ grow: -80 })));
  cluster.run(200);
  expect(new Set(endsOf(cluster, ids))).toEqual(new Set(['Ok']));
});

test('a new leader counts the entries that it has inherited', () => {
  const cluster = start();
  // Only member 2 gets the entries, and the leader never learns that.
  cluster.passes = ({ from, to }) => to !== 1 && (from !== 1 || to === 2);
  for (const _ of [1, 2]) cluster.ask(1, request({ grow: 37 }));
  cluster.run(10);
  cluster.crash(1);
  const { raft } = cluster.replica(2);
  while (raft.role !== 'leader') cluster.run(1);
  expect(cluster.member(2).machine.size()).toBe(0);
  expect(cluster.call(2, request({ grow: 37 })).code).toBe('STATE_LIMIT');
  expect(sizeOf(cluster)).toBe(74 * MIB);
});

test('a write that waits is refused once the disk is full', () => {
  const cluster = start(LIMIT, {}, 1);
  cluster.member(1).disk.full = true;
  const ids = [80, 80].map((grow) => cluster.ask(1, request({ grow: -grow })));
  cluster.run(1500);
  expect(endsOf(cluster, ids)).toEqual(['Unknown', 'NO_SPACE']);
});

test('a member that leads before it has loaded its snapshot looks only at its log', () => {
  const cluster = start(LIMIT, {}, 1);
  for (let left = 50; left > 0; left -= 1) cluster.call(1, request({}));
  expect(cluster.call(1, { type: 'Snapshot' }).type).toBe('Ok');
  cluster.crash(1);
  cluster.member(1).disk.readSnapshot = () => {};
  cluster.start(1);
  const replica = cluster.replica(1);
  const looked = vi.spyOn(replica.raft.log, 'entryAt');
  expect([cluster.leader(), replica.appliedIndex]).toEqual([1, 0]);
  // After a restore, that many indexes would take years.
  expect(looked.mock.calls.filter(([index]) => index < 50)).toEqual([]);
});

test('a leader that cannot commit holds only a bounded amount of forwarded writes', () => {
  const cluster = start(LIMIT, { maxUncommittedBytes: 150 });
  cluster.passes = ({ type }) => type !== 'AppendEntriesReply';
  cluster.ask(1, request({ grow: 88 }));
  const ids = Array.from({ length: 4 }, () =>
    cluster.ask(2, request({ grow: 1, pad: 'x'.repeat(40) })),
  );
  cluster.run(10);
  expect(ids.map((id) => cluster.replies.get(id)?.code)).toEqual([
    'UNCOMMITTED_LIMIT',
    'UNCOMMITTED_LIMIT',
    undefined,
    undefined,
  ]);
});

test("the results that sessions keep count towards the state's limit", () => {
  const cluster = start(MIB, {}, 1);
  const { value: session } = cluster.call(1, { type: 'OpenSession', timeout: 60_000 });
  let sequence = 0;
  const send = (command, firstIncomplete = 1) =>
    cluster.call(1, request(command, session, ++sequence, firstIncomplete));
  expect(send({ answer: 2 * MIB }).type).toBe('Ok');
  expect(send({ grow: 1 }).code).toBe('STATE_LIMIT');

  expect(send({ answer: SPARE_BYTES }).type).toBe('Ok');
  expect(send({ answer: 1 }).code).toBe('STATE_LIMIT');
  const confirmation = {
    ...request(null, session, ++sequence, sequence),
    type: 'Batch',
    commands: [],
  };
  expect(cluster.call(1, confirmation).type).toBe('Ok');
  expect(send({ grow: 1 }, sequence).type).toBe('Ok');
});
