/** Proves: a rule exemption for a disk or clock fault lasts exactly as long as its cause. */

import { describe, expect, test } from 'vitest';
import { defineScenario, scenarioToPlan } from '../../sim/src/index.ts';
import { leasesHold } from '../../sim/src/plan/drift.ts';
import { DiskFaults } from '../../sim/src/raft/disk-faults.ts';

describe('a disk', () => {
  test('that is full excuses no stop, and refusals only until each refused write has succeeded', () => {
    const disk = new DiskFaults();
    disk.failed('NO_SPACE', 'log');
    disk.failed('NO_SPACE', 'rows');
    disk.written('log');
    expect([disk.current, disk.allowsStop]).toEqual(['hindered', false]);
    disk.written('rows');
    expect(disk.current).toBe('none');
  });

  test.each([
    ['hindered', (disk) => disk.failed('EIO', 'log')],
    ['damaged', (disk) => disk.damaged()],
  ])('that is %s excuses a stop until the next start', (state, strike) => {
    const disk = new DiskFaults();
    strike(disk);
    disk.written('log');
    expect([disk.current, disk.allowsStop]).toEqual([state, true]);
    disk.recovered();
    expect([disk.current, disk.allowsStop]).toEqual(['none', false]);
  });
});

describe('lease reads are checked', () => {
  /**
   * Returns the times, in ms, at which they are checked. The longest election timeout is 300 ms.
   */
  const judgedAt = (scenario) => {
    const plan = scenarioToPlan(defineScenario({ name: 'clocks', ...scenario }), '1');
    return [900, 1100, 1400, 2200, 2400].filter((at) => leasesHold(plan, at * 1000, at * 1000));
  };
  const drift = { 'clock-drift': 'n1', drift: '50%' };

  test.each([
    ['around a step', [{ at: '1s', 'clock-step': 'n1', by: '1s' }], [900, 1400, 2200, 2400]],
    ['around a freeze', [{ at: '1s', 'clock-freeze': 'n1', for: '1s' }], [900, 2400]],
    ['around a drift', [{ at: '1s', ...drift, for: '1s' }], [900, 2400]],
    ['only before a drift without an end', [{ at: '1s', ...drift }], [900]],
    [
      'only before a drift that a later one brings back',
      [
        { at: '1s', ...drift, for: '50ms' },
        { at: '1020ms', ...drift, for: '50ms' },
      ],
      [900],
    ],
  ])('%s', (_, faults, times) => {
    expect(judgedAt({ faults })).toEqual(times);
  });

  test('never, if a clock always exceeds the drift bound', () => {
    expect(judgedAt({ clocks: { n1: { drift: '50%' } } })).toEqual([]);
  });
});
