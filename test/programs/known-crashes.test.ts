/** Proves which known crashes end their run. */

import { expect, test } from 'vitest';
import { KnownCrashes } from '../../packages/programs/src/run/known-crashes.ts';
import { RunFindings } from '../../sim/src/engine/findings.ts';
import { Violation } from '../../sim/src/index.ts';

const CRASH = Object.assign(new Violation('ALIVE', 'ended'), { cause: new RangeError('again') });
const SERVICE = { name: 'a-1', options: { startup() {} } };

function crashesAfter(strikes) {
  const crashes = new KnownCrashes({ now: 0 }, { successes: 0, healed: null }, { strikes });
  crashes.findings = new RunFindings({ known: [{ error: 'RangeError', reason: 'r' }] });
  return crashes;
}

test('a client is not restarted', () => {
  expect(crashesAfter({}).admit({ name: 'client-1', options: {} }, CRASH)).toBe(false);
});

test.each([
  [{}, false],
  [{ partition: 1 }, true],
])('after the faults %j, whether a third crash in a row is survived: %s', (strikes, survives) => {
  const crashes = crashesAfter(strikes);
  expect([1, 2, 3].map(() => crashes.admit(SERVICE, CRASH))).toEqual([true, true, survives]);
});

test('a run that its crashes have left undecided counts as cut short', () => {
  const crashes = crashesAfter({});
  crashes.admit(SERVICE, CRASH);
  expect(crashes.conclude({ verdict: 'inconclusive', rule: null, reason: 'none' }).rule).toBe(
    'ALIVE',
  );
  expect(crashes.counts()).toMatchObject([{ restarts: 1, isCutShort: true }]);
});
