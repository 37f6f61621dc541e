/**
 * Proves that the core refuses an input or a stored state of the wrong shape, and stays unchanged.
 */
import { runInNewContext } from 'node:vm';
import { firstConfiguration, newMember, Raft } from 'seedraft/core';
import { expect, test } from 'vitest';

const create = (stored) => Raft.create({ id: 1, voters: [1, 2, 3], seed: 1, stored });
const configuration = firstConfiguration([1, 2, 3].map((id) => newMember(id, 'voter')));
const data = Uint8Array.of(1);
const entry = (index, term = 1) => ({ index, term, kind: 'command', data, configuration: null });
const snapshot = {
  id: 's',
  lastIncludedIndex: 4,
  lastIncludedTerm: 1,
  configuration,
  configurationIndex: 0,
  size: 1,
};
const hardState = { term: 1, votedFor: 2 };
const zeros = (names) => Object.fromEntries(names.split(' ').map((name) => [name, 0]));

const RPCS = {
  RequestVote: { ...zeros('lastLogIndex lastLogTerm'), transfer: false },
  RequestVoteReply: { voteGranted: false },
  PreVote: zeros('lastLogIndex lastLogTerm'),
  PreVoteReply: { voteGranted: false },
  AppendEntries: {
    ...zeros('prevLogIndex prevLogTerm leaderCommit round repairUntil'),
    entries: [entry(1), { ...entry(2), kind: 'configuration', configuration }],
  },
  AppendEntriesReply: {
    ...zeros('matchIndex rejectedIndex conflictIndex conflictTerm round lastIndex promise'),
    success: false,
  },
  InstallSnapshot: { ...zeros('offset round repairUntil'), length: 1, snapshot, data },
  InstallSnapshotReply: { ...zeros('offset matchIndex round'), snapshotId: 's', installed: false },
  TimeoutNow: {},
  Receipt: { rate: 20 },
  TimeoutNowReply: { reason: 'NOT_LEADER' },
  ReadIndex: { id: 1 },
  ReadIndexReply: { id: 1, index: 0, refusal: null },
  ForwardProposal: { id: 1, hops: 0, data },
  ForwardProposalReply: { id: 1, outcome: { outcome: 'unknown' } },
};
const INPUTS = [
  ...Object.entries(RPCS).map(([type, fields]) => [
    type,
    { type: 'Receive', rpc: { type, from: 2, to: 1, term: 1, ...fields } },
  ]),
  ...Object.entries({
    Propose: { proposals: [{ data }] },
    Persisted: { seq: 0 },
    Applied: { index: 0 },
    PeerDown: { id: 2 },
    Fitness: { isFit: false },
    Arriving: { from: 2, rate: 20 },
    TransferLeadership: { target: 0 },
    ChangeMembership: {
      changes: [
        { type: 'add', member: newMember(4, 'learner') },
        { type: 'remove', id: 3 },
      ],
      mode: 'joint',
    },
    SnapshotStored: { snapshotId: 's', offset: 0, complete: false, stored: snapshot },
    SnapshotUnavailable: { snapshotId: 's' },
    Compact: { snapshot: { ...snapshot, lastIncludedIndex: 0 }, keep: 0 },
    Resize: { limits: {} },
  }).map(([type, fields]) => [type, { type, ...fields }]),
];
/** The core only passes these on, or compares them as they are. */
const OPAQUE = ['incarnation', 'name', 'peerAddress', 'clientAddress', 'priority'];

/** Yields each copy in which one value has another type, as an encoding might leave it. */
function* distortions(value, path = '') {
  if (value instanceof Uint8Array)
    yield* [
      [path, { ...value }],
      [path, [...value]],
      [path, value.buffer],
    ];
  else if (value === null) yield [path, undefined];
  else yield [path, typeof value === 'string' ? 5 : JSON.stringify(value)];
  if (typeof value === 'number')
    yield* [
      [path, BigInt(value)],
      [path, NaN],
    ];
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return;
  for (const key of Object.keys(value).filter((one) => !OPAQUE.includes(one)))
    for (const [below, changed] of distortions(value[key], `${path}.${key}`))
      yield [below, Object.assign(structuredClone(value), { [key]: changed })];
}

const EXPLAINED = expect.objectContaining({
  name: 'TypeError',
  message: expect.stringMatching(/must be|not an input|decoded message/),
});

test.each(INPUTS)('%s with any value of another type changes nothing', (_, input) => {
  const raft = create({});
  const before = structuredClone(raft.state());
  for (const [path, message] of distortions({ ...input, at: 5 })) {
    expect(() => raft.step(message), path).toThrow(EXPLAINED);
    expect(raft.state(), path).toEqual(before);
  }
  raft.step({ ...input, at: 5.5, further: 'key' });
});

test('a stored state with any value of another type is refused', () => {
  const stored = { hardState, snapshot, entries: [entry(5)], repairUntil: 0 };
  for (const [path, wrong] of distortions(stored))
    expect(() => create(wrong), path).toThrow(EXPLAINED);
  expect(create(stored).log.lastIndex).toBe(5);
});

test('a storage with a snapshot that is still arriving is valid', () => {
  expect(create({ hardState, entries: [], incoming: { snapshot } }).currentTerm).toBe(1);
  expect(create({ hardState, entries: [entry(1)], incoming: snapshot }).log.lastIndex).toBe(1);
});

test.each([
  [{ hard_state: hardState }, 'has hard_state but no hardState'],
  [{ meta: hardState }, 'has meta but no hardState'],
  [{ stored: { hardState }, length: 9 }, 'has stored but no hardState'],
  [hardState, 'has term but no hardState'],
  [{ hardState, log: [entry(1)] }, 'has log but no entries'],
  [{ hardState, metadata: snapshot }, 'has metadata but no snapshot'],
  [{ hardState, repair_until: 3 }, 'but no repairUntil'],
  [Promise.resolve({ hardState }), 'of type Promise'],
  [new Map([['hardState', hardState]]), 'of type Map'],
  [Buffer.from('{}'), 'of type Uint8Array'],
  [{ hardState: { term: 1, vote: 2 } }, 'hardState.votedFor'],
  [{ entries: [entry(1)] }, 'hardState.term is 0'],
  [{ snapshot }, 'hardState.term is 0'],
  [{ hardState, entries: [entry(2)] }, 'holds index 1'],
  [{ hardState, entries: [entry(1), entry(1)] }, 'truncateFrom'],
  [{ hardState, entries: [entry(1, 2), entry(2, 1)] }, 'truncateFrom'],
])('a stored state that would lose something is refused: %#', (stored, cause) => {
  expect(() => create(stored)).toThrow(cause);
});

test('nothing, further keys and bytes of another realm are valid', () => {
  expect(create({ files: new Map(), term: 0, log: [] }).currentTerm).toBe(0);
  const entries = [{ ...entry(1), data: runInNewContext('new Uint8Array(3)') }];
  expect(create({ hardState, entries, previous: hardState }).log.lastIndex).toBe(1);
});
