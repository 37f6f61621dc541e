/**
 * Proves that the default campaign passes published protocols, and finds their classic mistakes.
 */
import { describe, expect, test } from 'vitest';
import { play, SWARM, seeds } from './play.ts';
import { chain, gossip, lease, paxos } from './small.ts';
import { viewstamped } from './viewstamped.ts';

describe.each([
  ['gossip, without a disk', gossip, ['stops without news', 'refutes only higher versions']],
  [
    'chain replication, with roles',
    chain,
    ['the tail does not wait for its disk', 'trusts the order of messages'],
  ],
  ['a lease', lease, ['grants right after a restart', 'counts from the grant']],
  ['Paxos', paxos, ['counts old promises']],
  ['Viewstamped Replication', viewstamped, ['skips recovery']],
])('%s', (_, create, mistakes) => {
  test('passes', () => {
    for (const seed of seeds(10)) expect(play(create(), SWARM, seed).verdict).toBe('pass');
  });

  test.each(mistakes)('fails: %s', (mistake) => {
    const seed = seeds(200).find(
      (one) => play(create(mistake), SWARM, one).verdict === 'violation',
    );
    expect(seed).toBeDefined();
    expect(play(create(mistake), SWARM, seed).rule).not.toBe('S22');
    expect(play(create(), SWARM, seed).verdict).toBe('pass');
  });
});
