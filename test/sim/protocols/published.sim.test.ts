/**
 * Proves that ordinary simulated runs (`search: time`) pass correct versions of published
 * protocols, and find the classic bugs that are planted in them.
 */
import { describe, expect, test } from 'vitest';
import { play, SWARM, seeds } from './play.ts';
import { PUBLISHED } from './published.ts';

/** Each search begins at a seed that finds the mistake. If seeds draw other plans, it goes on. */
describe.each(PUBLISHED)('%s', (_, create, mistakes) => {
  test('passes', () => {
    for (const seed of seeds(10)) expect(play(create(), SWARM, seed).verdict).toBe('pass');
  });

  test.each(Object.entries(mistakes))('fails: %s', (mistake, first) => {
    const seed = seeds(5_000)
      .map((one) => first + one - 1)
      .find((one) => play(create(mistake), SWARM, one).rule !== null);
    expect(seed).toBeDefined();
    if (seed !== first) console.info(`"${mistake}" is found sooner from seed ${seed}`);
    expect(play(create(mistake), SWARM, seed).rule).not.toBe('S22');
    expect(play(create(), SWARM, seed).verdict).toBe('pass');
  });
});
