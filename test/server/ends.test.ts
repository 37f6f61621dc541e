/** Proves which work a member blames for the end of its last process. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { Ends, runningText, writeRunning } from '../../packages/server/src/serve/user-code/ends.ts';

const [STOPPED, RUNNING] = ['1', '2'].map((item) => ({ kind: 'timer', name: 'remind', item }));

test.for([
  ['nothing else happens', () => {}, [STOPPED]],
  ['other work runs', (_, folder) => writeRunning(folder, runningText('it', RUNNING)), [RUNNING]],
  ['20 s pass', () => vi.advanceTimersByTime(20_000), []],
  ['the member stops', (ends) => ends.stop(), []],
])('after a hard stop, %s, and the process ends', ([, meanwhile, blamed]) => {
  const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-ends-'));
  vi.useFakeTimers();
  onTestFinished(() => {
    vi.useRealTimers();
    rmSync(folder, { recursive: true });
  });
  const [before, after] = [new Ends(folder), new Ends(folder)];
  before.suspect(STOPPED);
  meanwhile(before, folder);
  after.load();
  expect([before.list, after.list]).toEqual([[], blamed]);
});
