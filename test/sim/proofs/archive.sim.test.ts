/** Proves that the archive holds for every kind of machine, and that each check of S34 can fail. */
import { mkdtempSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { systemOf } from '../../../packages/testbed/src/config/define.ts';
import { CHECKS } from '../../../sim/src/index.ts';
import boxOffice from '../../machine/box-office.ts';
import { buildWith } from '../../mutants/build.ts';
import { ARCHIVE } from '../../mutants/planted/archive.ts';
import { switchable } from '../../mutants/switchable.ts';
import { withSomeSeed } from '../../tools/seeds.ts';
import { play, SYSTEMS } from './kinds.ts';

const SEEDS = [1, 2, 3, 4, 5, 6, 7, 8, 11];
const SCENARIO = {
  cluster: { voters: 3, snapshot: { everyEntries: 20, keep: 0 } },
  archive: {
    interval: '300ms',
    backupEvery: '700ms',
    retention: '1500ms',
    latency: '50ms',
    failures: '10%',
    downtime: '20%',
    pageSize: 2,
    refuses: ['all'],
    expireAfter: '0s',
    clockJump: '1h',
    keep: 1,
  },
  disk: { fsync: '15ms' },
  workload: { clients: 4, rate: 40, for: '4s', duplicates: '30%', sessionTimeout: '300ms' },
  faults: [
    { at: '1500ms', crash: 'leader', for: '500ms' },
    ...['n1', 'n2', 'n3'].map((crash) => ({ at: '2700ms', crash, for: '200ms' })),
  ],
};
const withStore = (archive) => ({ ...SCENARIO, archive: { ...SCENARIO.archive, ...archive } });
const REFUSING = withStore({
  failures: '0%',
  downtime: '50%',
  refuses: ['writes', 'reads', 'deletions'],
});
const EXPIRING = withStore({
  failures: '0%',
  downtime: '0%',
  backupEvery: '60s',
  expireAfter: '300ms',
});
const CALM = withStore({ failures: '0%', downtime: '0%', latency: '5ms', backupEvery: '300ms' });
const QUIET = { faults: [], workload: { clients: 1, rate: 2, for: '4s' } };
const DISPUTED = {
  ...CALM,
  workload: { clients: 1, rate: 5, for: '6s' },
  faults: [{ at: '500ms', 'wrong-state': 'all', kind: 'diverged', for: '5500ms' }],
};
const SEED_OF = { 'HISTORIES-MIXED': 11, 'CLONE-REPLAYED': 5, 'LOST-END-UNNOTICED': 34 };
/** The planted bugs that need a special scenario to be found. All others use SCENARIO. */
const SCENARIO_OF = {
  'DATED-BY-TIMESTAMP': withStore({ retention: '60s' }),
  'FAILED-UPLOAD-COUNTS': withStore({ backupEvery: '60s', downtime: '50%', refuses: ['writes'] }),
  'UPLOADED-IS-UP-TO-DATE': { ...withStore({ latency: '300ms' }), ...QUIET },
  'LOST-END-UNNOTICED': { ...EXPIRING, ...QUIET },
  'DISPUTED-BACKUP': DISPUTED,
  'RETENTION-SHORT': CALM,
  'RETENTION-BY-LEADER': CALM,
  'RETENTION-BY-STORE': CALM,
};
const tables = systemOf({ machine: boxOffice.machine, model: boxOffice.model });

test.each([
  ['keys', undefined, 'memory', SEEDS],
  ['keys', undefined, 'disk', [2]],
  ['a class', SYSTEMS.class, 'memory', [1]],
  ['a replayed definition', SYSTEMS.definition, 'memory', [1]],
  ['tables', tables, 'mixed', [1]],
])('restores hold through faults: %s (%#)', (_kind, own, state, seeds) => {
  const results = seeds.map((seed) =>
    play(own, { ...SCENARIO, cluster: { ...SCENARIO.cluster, state } }, seed),
  );
  for (const result of results) {
    expect(result).toMatchObject({ verdict: 'pass', sentence: null, reason: null });
    expect(result.rules.S34).toBeGreaterThan(20);
  }
  const all = [
    'failure',
    'outage',
    'lost answer',
    'partial listing',
    'expiry',
    'restore by time',
    'mix refused',
  ];
  const seen = results.flatMap(({ notes }) => Object.keys(notes));
  for (const note of seeds === SEEDS ? all : ['failure']) expect(seen).toContain(`archive:${note}`);
});

test('restores hold through faults: a calm store whose clock jumps', () => {
  for (const seed of SEEDS) expect(play(undefined, CALM, seed)).toMatchObject({ verdict: 'pass' });
});

test('a disputed cluster makes no scheduled backup, and goes on afterwards', () => {
  const result = play(undefined, DISPUTED, 1);
  expect(result).toMatchObject({ verdict: 'pass', sentence: null, strikes: { 'wrong-state': 1 } });
});

test.each([
  [
    'refuses only writes, reads or deletions',
    REFUSING,
    ['writes refused', 'reads refused', 'deletions refused', 'backup failed'],
  ],
  ['expires objects', EXPIRING, ['backup lost', 'object lost', 'up to date']],
  ['has a clock that jumps', CALM, ['clock jump', 'expiry']],
])(
  'an archive that is reported as up to date can be restored, with a store that %s',
  (what, scenario, wanted) => {
    const seen = new Set();
    withSomeSeed(what, 1, (seed) => {
      const result = play(undefined, scenario, seed);
      expect(result).toMatchObject({ verdict: 'pass', sentence: null });
      for (const note of Object.keys(result.notes)) seen.add(note);
      return wanted.every((note) => seen.has(`archive:${note}`));
    });
  },
);

const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-archive-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const checkOf = ({ title }) => /S34\.\w+/.exec(title)[0];

test('every check has a planted bug', () => {
  const checks = CHECKS.filter(({ rule }) => rule === 'S34').map(({ id }) => id);
  expect(new Set(ARCHIVE.map(checkOf))).toEqual(new Set(checks));
});

describe('with a planted bug', () => {
  let lab;
  beforeAll(async () => {
    // The further patches only add imports, which need no switch.
    const imports = ARCHIVE.flatMap(({ also = [] }) => also);
    const bugs = switchable(ARCHIVE.map((bug) => ({ ...bug, also: [] })));
    const file = path.join(folder, 'lab.mjs');
    await buildWith(
      [{ ...bugs, also: [...bugs.also, ...imports] }],
      'test/sim/proofs/lab.ts',
      file,
    );
    lab = createRequire(import.meta.url)(file);
  });
  afterAll(() => vi.unstubAllGlobals());

  test.each(ARCHIVE)('a seed catches $id', (bug) => {
    vi.stubGlobal('plantedBug', bug.id);
    const scenario = SCENARIO_OF[bug.id] ?? SCENARIO;
    const catches = (seed) => lab.play(undefined, scenario, seed).check === checkOf(bug);
    withSomeSeed(checkOf(bug), SEED_OF[bug.id] ?? 1, catches);
  });
});
