/**
 * Proves how `seedraft status` combines the members' answers. For a silent member it shows only
 * what the others know. The advice below the table says what is wrong, whether the cluster still
 * works, and what helps.
 */
import type { Member } from 'seedraft/core';
import type { MemberStatus } from 'seedraft/wire';
import { expect, test } from 'vitest';
import { statusText } from '../../packages/seedraft/src/cli/commands/debug-node.ts';
import { advice } from '../../packages/server/src/status/advice.ts';
import { type Answer, ask } from '../../packages/server/src/status/ask.ts';
import { combineAnswers } from '../../packages/server/src/status/cluster-view.ts';
import { isWell } from '../../packages/server/src/status/health.ts';
import { levelLine, title } from '../../packages/server/src/status/summary.ts';
import { reportRows } from '../../packages/server/src/tables-view.ts';

function member(id: number, more: Partial<Member> = {}): Member {
  return {
    id,
    incarnation: 'a'.repeat(32),
    name: `n${id}`,
    peerAddress: `h:${id}`,
    clientAddress: `h:1${id}`,
    role: 'voter',
    priority: 0,
    ...more,
  };
}

function status(id: number, members: readonly Member[], more: Partial<MemberStatus> = {}) {
  const highestId = Math.max(...members.map((one) => one.id));
  const configuration = { members, outgoing: null, autoLeave: false, highestId };
  const raft = {
    role: 'follower',
    term: 3,
    leader: 1,
    commitIndex: 9,
    lastIndex: 9,
    firstIndex: 1,
  };
  const plain = { clusterId: 'c', id, name: `n${id}`, damaged: null, founding: null };
  const calm = { level: 5, highestLevel: 5, heldBack: null, paused: [], problems: [] };
  return {
    ...plain,
    ...calm,
    ...raft,
    appliedIndex: 9,
    configuration,
    ...more,
  } as unknown as MemberStatus;
}

const refused = (address: string): Answer => {
  const why = `CONNECTION_LOST: ${address} could not be asked (connect ECONNREFUSED ${address}).`;
  return { address, status: null, code: 'CONNECTION_LOST', systemCode: 'ECONNREFUSED', why };
};
const answers = (it: MemberStatus): Answer => ({ address: `h:1${it.id}`, status: it });
const nobody = () => null;

const three = [member(1), member(2), member(3)];

test('a dead member keeps its name and vote, even without a leader, and the advice says how to restart it', () => {
  const leads = status(1, three, { role: 'leader' });
  const one = combineAnswers([answers(leads), answers(status(2, three)), refused('h:13')]);
  expect(one.rows[2]).toMatchObject({
    id: 3,
    member: { name: 'n3', role: 'voter' },
    status: null,
  });
  expect(one).toMatchObject({ voters: 3, answering: 2, hasMajority: true, spare: 0 });
  expect(advice(one, (address) => `start ${address}`)).toEqual([
    expect.stringMatching(/^n3 does not answer: nothing listens at h:13\..* start it again/),
    '  start h:13',
    '2 of 3 voters answer, a majority: reads and writes continue, and they stop if one more voter fails.',
  ]);
  const two = combineAnswers([answers(status(2, three)), refused('h:11'), refused('h:13')]);
  expect(two.rows.map(({ id }) => id)).toEqual([1, 2, 3]);
  expect(two).toMatchObject({ leader: null, hasMajority: false, spare: -1 });
  expect(advice(two, nobody).at(-1)).toMatch(/^1 of 3 voters answers, no majority: .* 1 more is/);
});

test('a new leader is predicted only while no member reports why there is none', () => {
  const promise = /a leader will be elected within seconds/;
  const all = three.map(({ id }) => answers(status(id, three)));
  expect(advice(combineAnswers(all), nobody).join()).toMatch(promise);
  expect(advice(combineAnswers([...all.slice(1), refused('h:11')]), nobody).join()).toMatch(
    promise,
  );
  const sentence = 'no leader is known, though a majority of the voters is connected';
  const problems = [{ code: 'NO_LEADER', subject: '', sentence, since: 0 }];
  const stuck = answers(status(1, three, { problems }));
  const output = advice(combineAnswers([stuck, ...all.slice(1)]), nobody);
  expect(output).toEqual([`n1 reports: ${sentence}`]);
  const unwilling = [{ code: 'PEER_REFUSED', subject: '2', sentence: 'its certificate', since: 0 }];
  const apart = answers(status(1, three, { problems: unwilling }));
  expect(advice(combineAnswers([apart, ...all.slice(1)]), nobody).join()).not.toMatch(promise);
});

test('advice about silent members and the majority is not repeated for each member', () => {
  const problems = [
    { code: 'PEER_UNREACHABLE', subject: '3', sentence: 'n3 cannot be reached', since: 0 },
    { code: 'PEER_UNREACHABLE', subject: '1', sentence: 'n1 cannot be reached', since: 0 },
    { code: 'NO_LEADER', subject: '', sentence: 'no leader is known', since: 0 },
  ];
  const two = answers(status(2, three, { problems }));
  const alone = advice(combineAnswers([two, refused('h:11'), refused('h:13')]), nobody);
  expect(alone.join()).not.toMatch(/says/);
  // Both answer, and do not reach each other.
  const cut = advice(combineAnswers([answers(status(1, three)), two, refused('h:13')]), nobody);
  expect(cut.filter((line) => line.includes('reports'))).toEqual([
    'n2 reports: n1 cannot be reached',
    'n2 reports: no leader is known',
  ]);
});

test('a member that joined without a name is called by its id', () => {
  const members = [member(5, { name: '' })];
  const seen = combineAnswers([answers(status(5, members, { role: 'leader', name: '' }))]);
  expect(title(seen)).toBe('cluster c: n5 leads in term 3');
});

test('a healthy cluster gets no advice', () => {
  const leads = status(1, three, { role: 'leader' });
  const all = combineAnswers([
    answers(leads),
    answers(status(2, three)),
    answers(status(3, three)),
  ]);
  expect(advice(all, nobody)).toEqual([]);
});

test('the feature level is shown with what keeps it from rising', () => {
  const reported = (facts: Partial<MemberStatus>) =>
    levelLine(combineAnswers([answers(status(1, three, { role: 'leader', ...facts }))]));
  const heldBack = 'n3 still runs 0.9.0';
  expect(reported({ level: 1, highestLevel: 2, heldBack })).toMatch(
    /level 1; 2 is not possible yet: n3 still/,
  );
  expect(reported({ level: 1, highestLevel: 2, heldBack: null })).toMatch(
    /^feature level 1 \(member 1 supports 2\); the level rises after --raise-level-after, or at once with: .* level raise$/,
  );
  expect(reported({ level: 2, highestLevel: 2, heldBack: null })).toBe('feature level 2');
});

test('without a leader, the feature level names the member that reported it', () => {
  const view = combineAnswers([answers(status(2, three, { level: 1, highestLevel: 2 }))]);
  expect(levelLine(view)).toContain('feature level 1 (member 2 supports 2)');
});

test('a member that is too old counts as silent, and the remedy is named', async () => {
  const old = { status: async () => status(1, three, { version: '0.9.0' }) };
  expect(await ask(old, 'h:11', 1000)).toMatchObject({
    status: null,
    why: expect.stringMatching(/runs seedraft 0.9.0.*Run 0.10.0 on every member/),
  });
});

test('a leader of an older term is not shown as leader', () => {
  const old = status(1, three, { role: 'leader', term: 2 });
  const seen = combineAnswers([answers(old), answers(status(2, three, { role: 'leader' }))]);
  expect(seen.leader?.id).toBe(2);
});

test('a member with several addresses is listed once, and is reached at another if its advertised one fails', () => {
  const own = status(1, three, { role: 'leader' });
  const seen = combineAnswers([
    refused('h:11'),
    answers(status(2, three)),
    { address: 'x:1', status: own },
  ]);
  expect(seen.rows.map(({ id, address, status: it }) => [id, address, it !== null])).toEqual([
    [1, 'x:1', true],
    [2, 'h:12', true],
    [3, 'h:13', false],
  ]);
  expect(combineAnswers([answers(own), { address: 'x:1', status: own }]).rows).toHaveLength(3);
});

test('an unclaimed id is shown as not started; a removed member is distinguished from an unknown address', () => {
  const reserved = member(4, { role: 'learner', incarnation: '', clientAddress: '' });
  const leads = status(5, [...three.slice(1), reserved, member(5)], { role: 'leader' });
  const seen = combineAnswers([answers(leads), answers(status(1, three)), refused('x:9')]);
  expect(seen.rows.map(({ id, isStarted }) => [id, isStarted])).toEqual([
    [2, true],
    [3, true],
    [4, false],
    [5, true],
    [1, true],
    [0, true],
  ]);
  const output = advice(seen, nobody).join('\n');
  expect(output).toMatch(/n4 has an id but has never been started: .*member remove 4/);
  expect(output).toMatch(/n1 was removed from the cluster: stop it/);
  expect(output).toMatch(/the member at x:9 does not answer/);
});

test('while voters change, a majority of both halves must answer', () => {
  const members = [member(1), member(2, { role: 'leaving' }), member(3, { role: 'leaving' })];
  const configuration = { members, outgoing: [1, 2, 3], autoLeave: true, highestId: 3 };
  const leads = status(1, members, { role: 'leader', configuration });
  expect(combineAnswers([answers(leads), refused('h:12'), refused('h:13')]).hasMajority).toBe(
    false,
  );
  expect(
    combineAnswers([answers(leads), answers(status(2, members)), refused('h:13')]).hasMajority,
  ).toBe(true);
});

test('problems that a member reports with its disk or with bootstrap are shown', () => {
  const ill = status(1, three, {
    damaged: 'entries 3 to 5 are missing.',
    founding: 'waits for n2',
  });
  expect(advice(combineAnswers([answers(ill)]), nobody).join('\n')).toMatch(
    /n1 is damaged: entries 3 to 5 are missing\.\nn1 waits for the initial members: waits for n2/,
  );
});

test('a lone member reports what prevents it from voting, and stops reporting it afterwards', () => {
  const founding = 'waits for n3 at h:3';
  expect(statusText(status(1, three, { founding }))).toMatch(/^founding +waits for n3 at h:3$/m);
  expect(statusText(status(1, three))).not.toMatch(/founding/);
  expect(statusText(status(1, three))).toMatch(/^disk +sound$/m);
  const full = [{ code: 'DISK_FULL', subject: '', since: 0, sentence: 'no room' }];
  expect(statusText(status(1, three, { problems: full }))).toMatch(/^disk +full$/m);
});

test('with tables, calls are summed over the members, which may differ in version but not in name', () => {
  const viewOf = (names: readonly string[]) =>
    combineAnswers(
      names.map((name, at) => {
        const handler = {
          kind: 'query',
          name: 'size',
          ok: 1,
          rejected: at,
          failed: 0,
          milliseconds: 2,
        };
        const rows = {
          version: 1,
          dryRun: null,
          tables: [],
          differences: { lackedIndexes: [], editedIndexes: [], lackedTables: [], lackedFields: [] },
          handlers: [handler],
          builtIn: { keys: 1200, keyBytes: 300_000 },
        };
        const machine = { name, version: 1 + at };
        return answers(status(1 + at, three, { machine, rows } as unknown as MemberStatus));
      }),
    );
  const alike = viewOf(['shop', 'shop', 'shop']);
  expect(reportRows(alike)!.handlers.rows).toEqual([['size', 'query', '6', '3', '0', '1.00 ms']]);
  expect(reportRows(alike)!.lines).toContain('idempotency keys: 1,200 kept, 300,000 bytes');
  expect(advice(alike, nobody).join()).not.toContain('different machines');
  expect(advice(viewOf(['shop', 'bank', 'shop']), nobody).join()).toContain('different machines');
});

test('with tables, it names the members whose indexes differ from the rows of their version', () => {
  const differences = {
    lackedIndexes: ['users.email'],
    editedIndexes: ['users.age'],
    lackedTables: [],
  };
  const rows = { version: 1, dryRun: null, tables: [], handlers: [], differences };
  const all = [1, 2].map((id) => answers(status(id, three, { machine: { version: id }, rows })));
  expect(reportRows(combineAnswers(all)).lines.slice(1)).toEqual([
    'n1 does not declare the unique index users.email. As the leader it removes the index, unless a voter that declares the index takes over',
    'n1 has another function for the index users.age, and rebuilds the index when it leads',
  ]);
});

const having = (code) => ({ problems: [{ code, subject: '', since: 0, sentence: code }] });
const UNFIT = { rows: { whyNoQueries: 'another version' } };

test.each([
  ['one full disk', [{}, having('DISK_FULL'), {}], true],
  ['a full and a stuck disk', [{}, having('DISK_FULL'), having('DISK_SLOW')], false],
  ['a full disk and a silent member', [{}, having('DISK_FULL')], false],
  ['a leader that commits nothing', [having('COMMITS_STALLED'), {}, {}], false],
  ['one machine that fits', [{}, UNFIT, UNFIT], true],
  ['a full disk under the one machine that fits', [UNFIT, having('DISK_FULL'), UNFIT], false],
])('whether three members are well with %s', (_, all, expected) => {
  const view = combineAnswers(
    all.map((more, at) =>
      answers(status(at + 1, three, { ...more, role: at ? 'follower' : 'leader' })),
    ),
  );
  const isExplained = /^(Nothing can be written|No command can run)/.test(
    advice(view, nobody).at(-1),
  );
  expect([isWell(view), isExplained]).toEqual([expected, !expected]);
});

test.each(['COMMANDS_PAUSED', 'TIMERS_PAUSED', 'EFFECTS_PAUSED'])('%s is listed once', (code) => {
  const problems = [{ code, subject: '', sentence: 'paused', since: 0 }];
  const view = combineAnswers(three.map(({ id }) => answers(status(id, three, { problems }))));
  expect(
    advice(view, nobody)
      .join()
      .match(/paused/g),
  ).toHaveLength(1);
});

test('in a tie, the cluster whose configuration lists more of the addresses is described', () => {
  const incarnation = 'b'.repeat(32);
  const stranger = answers(status(1, [member(1, { incarnation })], { incarnation }));
  const own = answers(status(2, three));
  expect(combineAnswers([stranger, own]).strangers).toEqual(['h:11']);
  expect(combineAnswers([own, stranger]).strangers).toEqual(['h:11']);
});
