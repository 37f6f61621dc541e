/** Progress of long commands on stderr. */
import { afterEach, expect, test, vi } from 'vitest';
import { campaignProgress } from '../../packages/testbed/src/reporters/campaign-progress.ts';
import { statusLine } from '../../packages/testbed/src/reporters/status-line.ts';

afterEach(() => {
  vi.restoreAllMocks();
  vi.useRealTimers();
});

/** What is written by updates at these times, a line that stays, and the end. */
function shown(isTTY: boolean, isQuiet: boolean): string {
  vi.useFakeTimers({ toFake: ['performance'] });
  let text = '';
  vi.spyOn(process.stderr, 'write').mockImplementation((chunk) => {
    text += String(chunk);
    return true;
  });
  const before = process.stderr.isTTY;
  process.stderr.isTTY = isTTY;
  try {
    const status = statusLine(isQuiet);
    for (const seconds of [1, 2, 12]) {
      vi.advanceTimersByTime(1000 * seconds);
      status.update(() => `update ${seconds}`);
    }
    status.print('found');
    status.stop();
  } finally {
    process.stderr.isTTY = before;
  }
  return text;
}

test('a log gets a line every ten seconds', () => {
  expect(shown(false, false)).toBe('update 12\nfound\n');
});

test('a terminal has one line, which is replaced, removed at the end, and stays below others', () => {
  const clear = '\r\u001B[K';
  expect(shown(true, false)).toBe(
    `${clear}update 1${clear}update 2${clear}update 12${clear}found\nupdate 12${clear}`,
  );
});

test('quiet mode still prints essential messages', () => {
  expect(shown(false, true)).toBe('found\n');
});

test('when the time is over before the first seed, the runs that are left count', () => {
  const late = { units: 25, failed: 0, events: 1000, simulatedMicros: 5e6, wallSeconds: 60 };
  expect(campaignProgress(late, Infinity, 100)).toMatch(/^60 s: 25 of at least 100 runs, /);
  expect(campaignProgress(late, 50, 10)).toMatch(/^60 s: 25 of 50 runs, /);
});
