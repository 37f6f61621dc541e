/**
 * Proves that the simulator gives directories to a class that owns one and removes them, interrupts
 * streamed restores, ends abandoned snapshots, and tells when no snapshot had a second chunk.
 */
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { oneChunkLines } from '../../packages/testbed/src/reporters/outcomes.ts';
import { defineScenario, record, run, scenarioToPlan } from '../../sim/src/index.ts';
import { ROOT } from '../mutants/root.ts';
import { temporaryFolder } from '../tools/members.ts';
import { withSomeSeed } from '../tools/seeds.ts';
import { plainPlan, plannedFault } from './plans.ts';
import { Counters, counters } from './user-machines.ts';

const plan = (seed) =>
  plainPlan(seed, {
    workload: { kind: 'own' },
    raft: { snapshotChunkBytes: 32 },
    snapshot: { everyEntries: 20, everyBytes: 1e9, keep: 0 },
    faults: [
      plannedFault(1, 800_000, 'crash', { target: 'n2', restart: '900ms' }),
      plannedFault(2, 2_500_000, 'crash', { target: 'n3', restart: '900ms' }),
    ],
  });

class Streaming extends Counters {
  open = 0;
  *snapshot() {
    this.open += 1;
    try {
      yield* [...this.counts];
    } finally {
      this.open -= 1;
    }
  }
  *restore(chunks) {
    this.counts = new Map();
    for (const [name, count] of chunks) yield this.counts.set(name, count);
  }
}

function withDirectories(Base) {
  const seen = [];
  class InDirectory extends Base {
    ownDirectory = {
      open: (directory) => {
        seen.push({ machine: this, directory, files: fs.readdirSync(directory), closed: 0 });
        fs.writeFileSync(path.join(directory, 'file'), '');
      },
      close: () => {
        seen.find(({ machine }) => machine === this).closed += 1;
      },
    };
  }
  const expectCleanedUp = () => {
    expect(seen.length).toBeGreaterThan(4);
    for (const { machine, directory, files, closed } of seen)
      expect([files, closed, machine.open, fs.existsSync(directory)]).toEqual([[], 1, 0, false]);
  };
  return { own: counters({ machine: () => new InDirectory() }), expectCleanedUp };
}

test('a correct class passes, with every check and with sampled ones', () => {
  const scenario = defineScenario({ name: 'machine', swarm: 'machine', workload: { kind: 'own' } });
  for (const one of [plan('1'), scenarioToPlan(scenario, '5')]) {
    const { own, expectCleanedUp } = withDirectories(Streaming);
    const result = run(one, { own });
    expect(result.verdict, result.sentence ?? result.reason).toBe('pass');
    expect(result.sometimes['an interrupted restore of the class']).toBeGreaterThan(0);
    expect(oneChunkLines(result.sometimes)).toEqual([]);
    expectCleanedUp();
  }
});

test('a restore that does not clean up after an interruption is found, and explained', () => {
  class Careless extends Streaming {
    *restore(chunks) {
      if (this.isInTransaction) throw new Error('a transaction is open');
      this.isInTransaction = true;
      yield* super.restore(chunks);
      this.isInTransaction = false;
    }
  }
  const { own, expectCleanedUp } = withDirectories(Careless);
  const { sentence } = withSomeSeed('S22', '1', (seed) => {
    const { result } = record(plan(seed), { own });
    return result.rule === 'S22' && result;
  });
  expect(sentence).toMatch(/a transaction is open.*interrupted the previous restore/);
  expectCleanedUp();
});

test('snapshots of one chunk get a note', () => {
  const { sometimes } = run(plan('1'), { own: counters() });
  expect(oneChunkLines(sometimes).join()).toContain('no snapshot had a second chunk');
});

test('a run fails for a restore that only a large state shows to be wrong', () => {
  class LastChunk extends Counters {
    *snapshot() {
      const rows = [...this.counts];
      do yield rows.splice(0, 100);
      while (rows.length > 0);
    }
  }
  const { rule, sentence } = run(plan('1'), { own: counters({ machine: () => new LastChunk() }) });
  expect([rule, sentence]).toEqual(['S22', expect.stringContaining('a large state')]);
});

test('a second chunk that only new rows have made does not silence that note', () => {
  class Live extends Counters {
    applied = 0;
    apply(...given) {
      this.applied += 1;
      return super.apply(...given);
    }
    *snapshot() {
      const { applied } = this;
      yield [...this.counts];
      if (this.applied > applied) yield [];
    }
    restore(chunks) {
      this.counts = new Map([...chunks].flat());
    }
  }
  const note = withSomeSeed('a late chunk', '1', (seed) => {
    const { sometimes } = run(plan(seed), { own: counters({ machine: () => new Live() }) });
    return oneChunkLines(sometimes).find((line) => line.includes('except after a command'));
  });
  expect(note).toContain('no snapshot had a second chunk');
});

test('the directories of a killed process are removed by the next one, and no others', () => {
  const env = { ...process.env, TMPDIR: temporaryFolder() };
  const create = (then, first = '') => {
    const script = `${first}; import('#store').then((store) => { console.log(store.createTemporaryDirectory()); ${then} })`;
    return spawnSync(process.execPath, ['-e', script], {
      cwd: ROOT,
      env,
      encoding: 'utf8',
    }).stdout.trim();
  };
  const orphan = create('process.kill(process.pid, 9)');
  const living = orphan.replace(/-\d+(-\w+)$/, `-${process.pid}$1`);
  fs.mkdirSync(living);
  expect(fs.existsSync(orphan)).toBe(true);
  create('', "os.hostname = () => 'a host that shares the folder'");
  expect(fs.existsSync(orphan)).toBe(true);
  create('');
  expect(fs.readdirSync(env.TMPDIR)).toEqual([path.basename(living)]);
});
