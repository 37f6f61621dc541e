/** Proves that each published bug breaks a rule, in a schedule that the correct protocol passes. */
import { describe, expect, test } from 'vitest';
import { FAMOUS } from './famous/index.ts';
import { play, SWARM } from './play.ts';

describe.each(FAMOUS)('$name', ({ create, mistakes }) => {
  for (const [mistake, { voters, schedule }] of Object.entries(mistakes))
    test(`a fixed list of steps breaks a rule only with the planted bug: ${mistake}`, () => {
      const scenario = { cluster: { voters }, workload: { kind: 'protocol' }, schedule };
      expect(['agreement', 'LIN']).toContain(play(create(mistake), scenario).rule);
      expect(play(create(), scenario).verdict).toBe('pass');
    });

  if (Object.keys(mistakes).length > 0) return;
  test('without a planted bug, passes a run with random faults', () => {
    expect(play(create(), SWARM).verdict).toBe('pass');
  });
});
