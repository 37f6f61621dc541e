/**
 * Proves each rule of `logRules` on the shortest sequence of member descriptions that breaks it,
 * that correct protocols' oddities pass, and that a step costs the same at any length of the log.
 */
import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { LOG_RULES, logRules, logRulesHint, logsAgree } from '../../../sim/src/index.ts';
import { pings, play } from './play.ts';

const NAMES = ['n1', 'n2', 'n3'];

/** `1a 2b` is a log with the value a in term 1, and b in term 2. `1+n1,n2` changes the voters, and `-` is no entry. */
const logOf = (text) =>
  text.split(' ').flatMap((word) => {
    if (word === '' || word === '-') return word === '' ? [] : [undefined];
    const [term, value] = [Number(word[0]), word.slice(1)];
    return value[0] === '+' ? { term, voters: value.slice(1).split(',') } : { term, value };
  });

/**
 * Each step is `[member, changes]`. A step may also give `send`, `disk`, which otherwise has all of
 * the member's memory, `crash`, `lost` for a fault of its disk, or `recovers`.
 */
function findings(steps, { options = { also: 'raft' }, common = {}, start = {} } = {}) {
  const watcher = logRules((state) => state, options).watch();
  const memory = new Map(NAMES.map((name) => [name, { term: 0, log: '', commit: 0 }]));
  const members = NAMES.map((name) => ({ name, role: null, records: new Map() }));
  const read = ({ log, ...rest }) => ({ ...rest, log: logOf(log) });
  for (const [name, changes] of [...NAMES.map((one) => [one, start]), ...steps]) {
    const { send = [], disk, crash, lost, recovers, ...fields } = changes;
    const view = members.find((one) => one.name === name);
    const own = Object.assign(memory.get(name), fields);
    const { term, log, snapshot = null } = own;
    view.records.set('all', read({ term, log, snapshot, ...disk }));
    if (lost) view.hasLostRecords = () => true;
    const description = {
      leads: false,
      snapshot: null,
      durable: (records) => records.get('all'),
      entryTerm: (entry) => entry.term,
      entryVoters: (entry) => entry.voters,
      messageTerm: (message) => message.term,
      isVote: ({ type }) => type === 'Vote',
      ...common,
      ...read(own),
    };
    const given = Object.entries(description).filter(([, value]) => value !== undefined);
    view.state = recovers ? null : Object.fromEntries(given);
    const step = {
      type: 'step',
      member: name,
      input: { type: send.length > 0 ? 'Tick' : 'Persisted' },
      effects: { send },
    };
    watcher.check({ members }, crash ? { type: 'crash', member: name } : step);
  }
  watcher.finish();
  return [...new Set(watcher.found.map(({ rule, message }) => `${rule}: ${message}`))];
}

const vote = (to, term) => ({ term, send: [{ to, message: { type: 'Vote', term } }] });
const elect = (leader, voter, term) => [
  [leader, { term, leads: false }],
  [voter, { ...vote(leader, term), leads: false }],
  [leader, { leads: true }],
];
/** n1 leads in term 1, and has committed its entry with n2. */
const COMMITTED = [
  ...elect('n1', 'n2', 1),
  ['n1', { log: '1a' }],
  ['n2', { log: '1a' }],
  ['n1', { commit: 1 }],
];
const TAIL = Array(30).fill('1z').join(' ');
const WITH_VOTERS = { common: { voters: NAMES } };
const IN_MEMORY = { common: { durable: undefined, quorum: 'majority' } };

/** n1 has raised its commit index, and its own write is not durable yet. */
const PENDING = [
  ...COMMITTED.slice(0, 3),
  ['n2', { log: '1a' }],
  ['n1', { log: '1a', commit: 1, disk: { log: '' } }],
];

const BROKEN = [
  [
    'durability: n1 commits entry 1 of term 1, but it is on the disk of n2, which is no quorum of {n1, n2, n3}',
    [...PENDING, ['n1', { disk: { log: '' }, send: [{ to: 'n2', message: { type: 'Commit' } }] }]],
  ],
  [
    'snapshots: n3 has a snapshot up to index 2, which no member has committed',
    [...COMMITTED, ['n3', { commit: 2, snapshot: { index: 2 } }]],
  ],
  [
    'durability: n2 loses the committed entry 1 of term 1 in its recovery, so it is in the log of n1, which is no quorum of {n1, n2, n3}',
    [...COMMITTED, ['n2', { crash: true }], ['n2', { log: '' }]],
    IN_MEMORY,
  ],
  [
    'votes: n1 votes for n3 in term 1, in which it has voted for itself',
    [...COMMITTED, ['n1', { crash: true }], ['n1', { ...vote('n3', 1), leads: false }]],
  ],
  [
    'agreement: n3 has committed {"term":1,"value":"x"} at index 2, but n2 had committed {"term":1,"value":"b"} there',
    [
      ...COMMITTED,
      ...['n2', 'n1'].map((name) => [name, { log: '1a 1b', commit: 2 }]),
      ['n3', { first: 1, log: '- 1x', snapshot: { index: 1 }, commit: 2 }],
    ],
  ],
  [
    'agreement: n3 has committed {"term":1,"value":"b"} at index 1, but n1 had committed {"term":1,"value":"a"} there',
    [...COMMITTED, ['n3', { log: '1b', commit: 1 }]],
  ],
  [
    'agreement: n1 commits up to index 2, but has no entry 2',
    [...COMMITTED, ['n1', { commit: 2 }]],
  ],
  [
    'durability: n1 commits entry 1 of term 1, but it is on the disk of n1, which is no quorum of {n1, n2, n3}',
    [...COMMITTED.slice(0, 4), ['n2', { log: '1a', disk: { log: '' } }], ['n1', { commit: 1 }]],
  ],
  [
    'durability: n1 commits entry 1 of term 1, but it is on the disk of n1, n2, which is no quorum of {n1, n2} and {n1, n3}',
    COMMITTED,
    { common: { voters: [['n1', 'n2'], new Set(['n1', 'n3'])] } },
  ],
  [
    'durability: n1 commits entry 1 of term 1, but it is on the disk of n1, n2, which is no quorum of {n1, n2, n3}',
    COMMITTED,
    { common: { quorum: 3 } },
  ],
  [
    'durability: n1 commits entry 1 of term 1, but it is on the disk of n1, which is no quorum of {n1, n2, n3}',
    [...COMMITTED.slice(0, 4), ['n1', { commit: 1, log: '', snapshot: { index: 1 } }]],
  ],
  [
    'durability: n2 loses the committed entry 1 of term 1 after a write, so it is on the disk of n1, which is no quorum of {n1, n2, n3}',
    [...COMMITTED, ['n2', { disk: { log: '' } }]],
  ],
  [
    'durability: n2 loses the committed entry 1 of term 1 at a crash, so it is on the disk of n1, which is no quorum of {n1, n2, n3}',
    [...COMMITTED, ['n2', { crash: true, disk: { log: '' } }]],
  ],
  [
    'durability: n2 loses the committed entry 1 of term 1 in its recovery, so it is in the log of n1, which is no quorum of {n1, n2, n3}',
    [...COMMITTED, ['n2', { crash: true }], ['n2', { recovers: true }], ['n2', { log: '' }]],
    IN_MEMORY,
  ],
  [
    'committed-stays: n3 drops entry 1 of term 1, which n1 has committed',
    [...COMMITTED, ['n3', { term: 2, log: '1a' }], ['n3', { log: '' }]],
  ],
  [
    'own-term-stays: n2 drops entry 2 of term 1, although it is still in that term',
    [...COMMITTED, ['n2', { log: '1a 1b' }], ['n2', { log: '1a' }]],
  ],
  [
    'one-entry: n3 has {"term":1,"value":"b"} as entry 1 of term 1, but n1 had {"term":1,"value":"a"} as that entry',
    [...COMMITTED, ['n1', { crash: true }], ['n3', { log: '1b' }]],
  ],
  [
    'snapshots: n2 has a snapshot up to index 2, which no member has committed',
    [...COMMITTED, ['n2', { log: '', snapshot: { index: 2 } }]],
  ],
  [
    'snapshots: n3 has a snapshot up to index 1 of term 2, but entry 1 of term 1 was committed',
    [...COMMITTED, ['n3', { snapshot: { index: 1, term: 2 } }]],
  ],
  [
    'snapshots: n3 has a snapshot up to index 1 with "b", but n2 had "a" there',
    [
      ...COMMITTED,
      ['n2', { log: '', snapshot: { index: 1, value: 'a' } }],
      ['n3', { snapshot: { index: 1, value: 'b' } }],
    ],
  ],
  [
    'snapshots: the log of n3 begins at index 3, but its snapshot ends at 1',
    [...COMMITTED, ['n3', { first: 3, snapshot: { index: 1 } }]],
  ],
  [
    'snapshots: n3 goes back from a snapshot up to index 1 to one up to 0',
    [...COMMITTED, ['n3', { snapshot: { index: 1 } }], ['n3', { snapshot: null }]],
  ],
  ['terms-rise: n2 goes back from term 1 to term 0', [...COMMITTED, ['n2', { term: 0 }]]],
  [
    'terms-rise: n2 is in term 0, although it has sent Vote of term 1 to n1',
    [...COMMITTED, ['n2', { crash: true }], ['n2', { term: 0 }]],
  ],
  [
    'terms-rise: n2 sends Vote of term 1 to n1, but its disk has term 0',
    [['n2', { ...vote('n1', 1), disk: { term: 0 } }]],
  ],
  [
    'one-leader: n3 leads in term 1, in which n1 has led before',
    [...COMMITTED, ['n1', { crash: true }], ['n3', { term: 1, leads: true }]],
  ],
  [
    'votes: n2 votes for n3 in term 1, in which it has voted for n1',
    [
      ['n2', vote('n1', 1)],
      ['n2', { crash: true }],
      ['n2', vote('n3', 1)],
    ],
  ],
  [
    'votes: n1 leads in term 2 with the votes of n1, which is no quorum of {n1, n2, n3}',
    [
      ['n2', vote('n1', 1)],
      ['n1', { term: 2, leads: true }],
    ],
  ],
  [
    'voters-in-use: n3 uses the voters {n1, n2, n3}, but its entry 1 of term 1 has {n1, n3}',
    [['n3', { log: '1+n3,n1' }]],
    WITH_VOTERS,
  ],
  [
    'voters-in-use: n3 uses the voters {n1, n3}, but its log has no entry that names them',
    [
      ['n3', { log: '1+n3,n1', voters: ['n1', 'n3'] }],
      ['n3', { log: '2a' }],
    ],
    WITH_VOTERS,
  ],
  [
    'one-change: n1 changes the voters in entry 3 of term 1, but the change in entry 2 of term 1 is not committed',
    [...COMMITTED, ['n1', { log: '1a 1+n1,n2' }], ['n1', { log: '1a 1+n1,n2 1+n1' }]],
  ],
  [
    'leader-completeness: n3 leads in term 2 without entry 1 of term 1, which n1 has committed in term 1',
    [...COMMITTED, ...elect('n3', 'n2', 2)],
  ],
  [
    'leader-completeness: n3 leads in term 2 without entry 1 of term 1, which n1 has committed in term 1',
    [...COMMITTED.slice(0, -1), ...elect('n3', 'n2', 2), ['n1', { commit: 1 }]],
  ],
  [
    'leader-append-only: n1 replaces entry 1 of term 1 while it leads in term 2',
    [['n1', { log: '1a' }], ...elect('n1', 'n2', 2), ['n1', { log: '2b' }]],
  ],
  [
    'log-matching: n3 has entry 2 of term 3 after one of term 2, but n2 had it after one of term 1',
    [
      ['n2', { log: '1a 3c' }],
      ['n3', { log: '2b 3c' }],
    ],
  ],
  [
    'log-matching: n3 has entry 2 of term 3 after one of term 1, but n3 had it after one of term 2',
    [
      ...COMMITTED,
      ['n3', { log: '2b 3c' }],
      ['n3', { log: '3c', snapshot: { index: 1, term: 1 } }],
    ],
  ],
  [
    'commit-own-term: n1 leads in term 2, and commits entry 1 of term 1 without one of its own term',
    [...COMMITTED.slice(0, -1), ...elect('n1', 'n2', 2), ['n1', { commit: 1 }]],
  ],
  [
    'up-to-date-votes: n2 votes for n3 in term 2, although its own log ends with entry 1 of term 1, and that of n3 is empty',
    [...COMMITTED, ...elect('n3', 'n2', 2)],
  ],
];

test.each(BROKEN)('%s', (finding, steps, setting) => {
  expect(findings(steps, setting)).toContain(finding);
});

test('each rule has such a case, and its row in the manual', () => {
  const proven = new Set(BROKEN.map(([finding]) => finding.split(':')[0]));
  expect([...proven].sort()).toEqual(Object.keys(LOG_RULES).sort());
  const page = readFileSync(new URL('../../../docs/fuzzing/logs.md', import.meta.url), 'utf8');
  for (const [name, { definition, needs }] of Object.entries(LOG_RULES)) {
    const fields = needs.map((need) =>
      [need]
        .flat()
        .map((key) => `\`${key}\``)
        .join(' or '),
    );
    expect(page).toContain(`| \`${name}\` | ${definition} | ${fields.join(', ')} |`);
  }
});

test.each([
  ['a commit', COMMITTED],
  [
    'voters that change while the write of a commit is pending',
    [...PENDING, ...Array(2).fill(['n1', { voters: ['n1', 'n3'], disk: { log: '' } }]), ['n1', {}]],
    { options: { without: ['voters-in-use'] } },
  ],
  [
    'a commit that counts a pending write of its own, while nothing is sent',
    [...PENDING, ['n1', {}], ['n2', { commit: 1 }]],
  ],
  ['entries with which every member begins', [], { start: { log: '0a', commit: 1 } }],
  [
    'compaction of a log that still names its first index',
    [...COMMITTED, ['n1', { first: 1, log: '-', snapshot: { index: 1 } }]],
  ],
  [
    'a term that falls with a lost disk',
    [
      ['n2', vote('n1', 9)],
      ['n2', { crash: true, lost: true }],
      ['n2', { term: 5 }],
    ],
  ],
  [
    'a deposed leader that installs a snapshot over its own entry',
    [
      ...elect('n3', 'n2', 1),
      ['n3', { log: '1x' }],
      ...elect('n1', 'n2', 2),
      ...['n2', 'n1'].map((name) => [name, { log: '2a', commit: Number(name === 'n1') }]),
      ['n3', { log: '', commit: 1, snapshot: { index: 1 } }],
    ],
  ],
  [
    'an old entry that was replaced before a later term chose it',
    [
      ['n3', { term: 1, log: `1a ${TAIL}` }],
      ['n3', { term: 2, log: `1a ${TAIL.replace(/^((?:1z ){9})1z/, '$12y')}` }],
      ...['n1', 'n2'].map((name) => [name, { term: 3, log: `1a ${TAIL}` }]),
      ['n1', { commit: 20 }],
      ['n3', { term: 3 }],
    ],
    { options: {} },
  ],
  ['a commit that a follower hears of before the entry', [...COMMITTED, ['n3', { commit: 1 }]]],
  [
    'a term that falls at a crash, and was never sent',
    [
      ['n2', { term: 4, disk: { term: 0 } }],
      ['n2', { crash: true }],
      ['n2', { term: 0 }],
    ],
  ],
  [
    'an entry that only its leader had, which uses the same term again after a crash',
    [
      ['n1', { term: 1, log: '1a' }],
      ['n1', { crash: true }],
      ['n1', { log: '1b' }],
    ],
  ],
  [
    'a deposed leader that overwrites what a later one has committed',
    [
      ...['n1', 'n2', 'n3'].map((name) => [name, { term: 1, log: '1a' }]),
      ...elect('n1', 'n2', 3),
      ...['n1', 'n2'].map((name) => [name, { log: '1a 3c' }]),
      ['n1', { commit: 2 }],
      ['n3', { term: 2, log: '2b' }],
    ],
  ],
  [
    'a disk that is lost after its acknowledgement',
    [
      ...COMMITTED.slice(0, -1),
      ['n2', { crash: true, lost: true, disk: { log: '' } }],
      ['n1', { commit: 1 }],
    ],
  ],
  [
    'a memory that is lost after its acknowledgement',
    [
      ...COMMITTED.slice(0, -1),
      ['n2', { crash: true }],
      ['n2', { recovers: true }],
      ['n1', { commit: 1 }],
    ],
    IN_MEMORY,
  ],
  [
    'a snapshot that replaces a conflicting log',
    [
      ...COMMITTED,
      ['n3', { log: '0x 0y' }],
      ['n3', { term: 1, log: '', commit: 1, snapshot: { index: 1, term: 1 } }],
    ],
  ],
  [
    'a leader without the whole log, unless that is asked for',
    [...COMMITTED, ...elect('n3', 'n2', 2)],
    { options: {} },
  ],
  [
    'a broken rule that is left out',
    [...COMMITTED, ['n3', { log: '1b' }]],
    { options: { without: ['one-entry'] } },
  ],
])('passes %s', (_, steps, setting) => {
  expect(findings(steps, setting)).toEqual([]);
});

describe('a long log', () => {
  /** One member appends and commits an entry at each step. */
  function growing(length) {
    const [log, reads] = [[], { count: 0 }];
    const entry = (index) => {
      reads.count += 1;
      return log[index - 1];
    };
    const description = { term: 1, leads: true, log: entry, durable: () => ({ log: entry }) };
    const watcher = logRules(() => ({ ...description, commit: log.length }), {
      also: 'raft',
    }).watch();
    const view = { members: [{ name: 'n1', records: new Map() }] };
    const step = () =>
      watcher.check(view, {
        type: 'step',
        member: 'n1',
        input: { type: 'Persisted' },
        effects: {},
      });
    while (log.length < length) {
      log.push({ value: log.length });
      reads.count = 0;
      step();
    }
    return { log, step, watcher, lastReads: reads.count };
  }

  test('costs a step no more than a short one', () => {
    expect(growing(3000).lastReads).toBe(growing(30).lastReads);
  });

  test.each([
    ['in rotation', ({ step }) => Array.from({ length: 150 }, step)],
    ['at the end', ({ watcher }) => watcher.finish()],
  ])('is read again %s', (_, goOn) => {
    const member = growing(300);
    member.log[100].value = 'changed';
    goOn(member);
    expect(member.watcher.found[0].message).toContain('"changed"} at index 101');
  });
});

describe('in a run', () => {
  const ticks = (describe, options, more) =>
    play(
      pings({ rules: [logRules(describe, options)] }),
      { workload: { kind: 'protocol' }, schedule: ['tick n1', 'tick n1'] },
      1,
      more,
    );

  test('only the rules whose fields are given are on, and those that are asked for', () => {
    const { rules } = ticks((term) => ({ term }), { also: ['log-matching'] });
    expect(rules).toEqual({
      logRules: rules['terms-rise'],
      'terms-rise': expect.any(Number),
      'log-matching': 0,
    });
  });

  test('a rule whose cases never occur is not tested, and nor is a description for no rule', () => {
    const { rules } = ticks(() => ({ log: [{}], commit: 0, entryTerm: ({ trem }) => trem }));
    expect(rules).toMatchObject({ agreement: 0, 'committed-stays': 0, 'one-entry': 0 });
    expect(ticks(() => ({ log: [] })).rules).toEqual({ logRules: 0 });
  });

  test('a violation has the name and definition of its rule, by which it can be left out', () => {
    const falling = (count) => ({ term: -count });
    const { definition } = LOG_RULES['terms-rise'];
    expect(ticks(falling)).toMatchObject({ rule: 'terms-rise', definition });
    expect(ticks(falling, {}, { rules: ['agreement'] }).verdict).toBe('pass');
  });

  test.each([
    [() => ({ comit: 1 }), 'unknown field comit; did you mean commit?'],
    [() => ({ commit: undefined }), 'commit: undefined, which must be an integer'],
    [() => undefined, 'Return an object'],
    [() => ({ log: {} }), 'must be a list, a Map by index, or a function'],
    [() => ({ log: () => null }), 'has no end'],
    [() => ({ voters: [1, 2] }), 'must be names of members'],
    [() => ({ log: [1], entryTerm: () => [1, 2] }), 'must be a number'],
    [
      (commit) => ({ log: [1, 2], commit, durable: () => ({ entries: [] }) }),
      'durable of logRules returned the unknown field entries',
    ],
    [{ term: 1 }, 'needs a function'],
  ])('a wrong description is refused: %#', (describe, reason) => {
    expect(ticks(describe)).toMatchObject({
      verdict: 'mistake',
      reason: expect.stringContaining(reason),
    });
  });

  test.each([
    [['log-matching'], 'takes the options also and without'],
    [{ also: ['matching'] }, 'a list of leader-completeness'],
  ])('the options %j are refused', (options, reason) => {
    expect(ticks(() => ({}), options).reason).toContain(reason);
  });
});

test('only a protocol that has nothing but a model or logsAgree is told of logRules', () => {
  const [agree, own] = [logsAgree(() => []), { name: 'own' }];
  const protocols = [
    { model: {} },
    { rules: [agree] },
    { rules: [agree, own] },
    { model: {}, rules: [logRules(() => null)] },
    {},
  ];
  expect(protocols.map((one) => logRulesHint(one).length)).toEqual([1, 1, 0, 0, 0]);
});
