/**
 * Proves that tables are saved less often than other states, and that this does not delay the retry
 * after a full disk.
 */
import { defineMachine, table } from 'seedraft';
import { expect, test } from 'vitest';
import { StateOnDisk } from '../../../packages/replica/src/rows/state-on-disk.ts';

const tables = defineMachine({ state: () => ({ rows: table() }), commands: { noop() {} } });
const plain = { open() {}, save() {} };

function changedAtZero(machine, policy = {}) {
  const state = new StateOnDisk({ get() {}, write() {} }, machine, null, policy);
  state.changed(0);
  return state;
}

test('a change of tables waits longer for its batch, unless the policy names a time', () => {
  expect(changedAtZero(tables().disk).dueAt).toBeGreaterThan(changedAtZero(plain).dueAt);
  expect(changedAtZero(tables().disk, { batchAfter: 7 }).dueAt).toBe(7);
});

test('a batch of tables that a full disk has refused is retried as soon as any other', () => {
  const [ofTables, ofPlain] = [tables().disk, plain].map((machine) => {
    const state = changedAtZero(machine);
    state.hurry();
    state.write(
      0,
      { takeChanged: () => [] },
      () => ({}),
      () => 0,
    );
    state.failed(1, 1, 'NO_SPACE', 0);
    expect(state.isRefused).toBe(true);
    return state.dueAt;
  });
  expect(ofTables).toBe(ofPlain);
});
