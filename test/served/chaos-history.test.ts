/** Proves: chaos places repeated and unanswered commands by the log, and blames only if sure. */
import { counter } from 'seedraft/check';
import { crc32c } from 'seedraft/codec';
import { expect, test } from 'vitest';
import { COMMAND, encodeEnvelope } from '../../packages/replica/src/contract/envelope.ts';
import { drawSchedule } from '../../packages/seedraft/src/chaos/classes.ts';
import { CommittedLog, identify } from '../../packages/seedraft/src/chaos/committed-log.ts';
import { checkMachineHistory } from '../../packages/seedraft/src/chaos/machine-history.ts';

/** An addition of 1 that is in the log at `logged`, and a read between its entries. */
function verdictOn({ logged, answeredAt, read }) {
  const log = new CommittedLog();
  for (const index of logged) {
    const data = encodeEnvelope(COMMAND, 0, 7, 1, 1, ['add', 1]);
    log.add({ index, term: 1, kind: 'command', data, checksum: crc32c(data), configuration: null });
  }
  const events = [
    { process: 0, type: 'invoke', f: 'add', value: 1 },
    { process: 1, type: 'invoke', f: 'read', value: null },
    { process: 1, type: 'ok', f: 'read', value: read },
    { process: 0, type: answeredAt === undefined ? 'info' : 'ok', f: 'add', value: null },
  ];
  const requests = new Map([
    [0, { command: identify(['add', 1]), index: answeredAt }],
    [1, { command: null, index: 1 }],
  ]);
  return checkMachineHistory(events, { system: { model: counter() }, requests, log }).verdict;
}

test.each([
  ['ok', { logged: [1, 2], answeredAt: 2, read: 1 }],
  ['illegal', { logged: [1, 2], answeredAt: 2, read: 0 }],
  ['ok', { logged: [1], read: 1 }],
  ['unknown', { logged: [1], read: 5 }],
  ['unknown', { logged: [2], answeredAt: 2, read: 1 }],
  ['unknown', { logged: [], answeredAt: 2, read: 1 }],
])('%s: %j', (verdict, run) => {
  expect(verdictOn(run)).toBe(verdict);
});

test('--faults none has no faults, however long the run', () => {
  expect(drawSchedule('1', [], 60e6, 2e6)).toEqual([]);
});
