/** Proves that the campaign `month` still reaches compactions, backups and faults, and passes. */
import { expect, test } from 'vitest';
import { smoke } from '../tools/smoke.ts';

test('month', async () => {
  const { keys, tables } = (await smoke('month', '--json')).json();
  for (const run of [keys, tables]) {
    expect(run).toMatchObject({ kills: 2, restarts: 1, absences: 1 });
    expect(
      Math.min(run.deletions, run.compared, run.scans, run.slowBackups, run.transfers),
    ).toBeGreaterThan(0);
    expect(Math.min(run.compactions[0], run.compactions[1])).toBeGreaterThan(0);
  }
});
