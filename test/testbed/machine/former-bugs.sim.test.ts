/**
 * Regression tests for bugs that show only in a machine with tables, which the scenario files in
 * scenarios/regressions cannot define. Each run fails with a patch that undoes its fix, and passes
 * without it.
 */
import { mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, afterEach, beforeAll, expect, test, vi } from 'vitest';
import { badRows, UPGRADE } from '../../machine/table-scenarios.ts';
import { buildWith } from '../../mutants/build.ts';
import { BAD_ROW_BUGS } from '../../mutants/planted/handlers.ts';
import { ROOT } from '../../mutants/root.ts';
import { switchable } from '../../mutants/switchable.ts';
import { withSomeSeed } from '../../tools/seeds.ts';

const LOG = Array(20).fill(1);

const BUGS = [
  ...BAD_ROW_BUGS.map((bug) => ({
    ...bug,
    machine: 'alarms',
    scenario: badRows(bug.id === 'END-FORGOTTEN' ? 'fatal-row' : 'slow-row'),
    seed: 1,
    sentence: /has spent .* on bad rows|ends the process of .* again|a sound row/,
  })),
  {
    id: 'a member that repairs its log and has no snapshot need not take one',
    file: 'sim/src/raft/checkers/member-progress-rules.ts',
    find: '(raft.repairUntil > 0 && raft.configurationIndex === 0)',
    replace: 'false',
    machine: 'boxOffice',
    // n2 is isolated, so it has no snapshot yet when its log is damaged. It then catches up slowly.
    scenario: {
      name: 'repair without a snapshot',
      cluster: {
        voters: 3,
        logs: { n1: LOG, n2: LOG, n3: LOG },
        raft: { preVote: false, maxAppendEntries: 1, maxInflightMessages: 1 },
        snapshot: { everyEntries: 1, keep: 1000 },
      },
      network: { latency: '15ms' },
      workload: { for: '4s', rate: 10 },
      liveness: false,
      faults: [
        { at: '0s', for: '1s', partition: { around: 'n2' } },
        { at: '800ms', 'record-rot': 'n2', restart: '100ms' },
      ],
    },
    seed: 2,
    sentence: /since its last snapshot and takes no new snapshot/,
  },
  {
    id: 'a leader that removes itself does not take the date from the one voter that is left',
    file: 'packages/replica/src/evaluation/announcements.ts',
    find: 'const dates = [own, ',
    replace: 'const dates = [...(this.#voterIds.includes(self) ? [own] : []), ',
    machine: 'shop',
    scenario: {
      name: 'removal',
      cluster: { voters: 2, force: true },
      workload: { rate: 200, for: '2200ms' },
      liveness: false,
      faults: [
        { at: '1ms', campaign: 'n1' },
        { at: '300ms', 'wall-clock-step': { target: 'n2', by: '3600s' } },
        { at: '1800ms', hold: { target: 'n1', direction: 'inbound' }, for: '120ms' },
        { at: '1801ms', remove: 'n1' },
      ],
    },
    seed: 2,
    sentence: /ahead of the clocks of a majority/,
  },
  {
    id: 'a switch that a pause has put off leaves the rows and indexes of the earlier version',
    file: 'packages/testbed/src/machine/tables/judge.ts',
    find: 'if (version.executor.catalogOf(rows).version < version.spec.version) return;',
    replace: '',
    machine: 'shop',
    scenario: {
      ...UPGRADE,
      workload: { ...UPGRADE.workload, for: '3s' },
      liveness: false,
      faults: [{ at: '300ms', 'slow-handlers': 'pause', share: '50%', for: '2700ms' }],
    },
    seed: 2,
    sentence: /the index .* but its function returns/,
  },
];

const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-former-bugs-'));
let lab;
let swarm;

beforeAll(async () => {
  const file = path.join(folder, 'lab.mjs');
  // The bundle needs node_modules, since it loads a parser at run time.
  symlinkSync(path.join(ROOT, 'node_modules'), path.join(folder, 'node_modules'));
  await buildWith([switchable(BUGS)], 'test/testbed/machine/former-bugs.lab.ts', file);
  lab = createRequire(import.meta.url)(file);
  const text = readFileSync(path.join(ROOT, 'scenarios/swarm.yaml'), 'utf8');
  swarm = lab.parseScenario(text).scenario;
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));
afterEach(() => vi.unstubAllGlobals());

test.each(BUGS)('$id', ({ id, machine, scenario, seed: pinned, sentence }) => {
  const planned = scenario === undefined ? swarm : lab.defineScenario(scenario);
  const play = (seed) => lab.play(lab.systemOf(lab[machine]), planned, seed);
  vi.stubGlobal('plantedBug', id);
  const seed = withSomeSeed(
    id,
    pinned,
    (tried) => sentence.test(play(tried).sentence ?? '') && tried,
  );
  vi.unstubAllGlobals();
  expect(play(seed)).toMatchObject({ verdict: 'pass', sentence: null });
});
