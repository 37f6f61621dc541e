/** Proves `logRules` on whole protocols: it breaks at each published bug, and passes without. */
import { describe, expect, test } from 'vitest';
import { record } from '../../../sim/src/index.ts';
import { DESCRIBED } from './described.ts';
import { planOf, play, SEARCH, SWARM } from './play.ts';

/** The rule that breaks first. Without `logRules`, each schedule runs on until logs differ. */
const FIRST_BROKEN = {
  'commits an entry of an earlier term': 'commit-own-term',
  'truncates at every append': 'committed-stays',
  'counts an answer of an earlier term': 'durability',
  'changes members too early': 'leader-completeness',
  'stores the epoch before the history': 'leader-completeness',
  'acknowledges a leader before the history is stored': 'durability',
  'truncates to the high watermark': 'committed-stays',
  'ignores which epoch the leader found': 'durability',
  'is in sync at the high watermark': 'leader-completeness',
};

describe.each(DESCRIBED)('$name', ({ create, mistakes }) => {
  const scheduled = Object.entries(mistakes).filter(([, { schedule }]) => schedule);
  for (const [mistake, { voters, schedule }] of scheduled)
    test(mistake, () => {
      const scenario = { cluster: { voters }, workload: { kind: 'protocol' }, schedule };
      expect(play(create(mistake), scenario).rule).toBe(FIRST_BROKEN[mistake]);
      expect(play(create(), scenario).verdict).toBe('pass');
    });

  test('passes a timed run and a search', () => {
    for (const scenario of [SWARM, SEARCH]) {
      const { verdict, sentence, rules } = play(create(), scenario);
      expect(verdict, sentence).toBe('pass');
      expect(rules.durability).toBeGreaterThan(0);
    }
  });
});

test("the cause of a failure is its entry's history", () => {
  const { create, mistakes } = DESCRIBED.find(({ name }) => name === 'Kafka');
  const mistake = 'is in sync at the high watermark';
  const [own, { voters, schedule }] = [create(mistake), mistakes[mistake]];
  const plan = planOf(own, { cluster: { voters }, workload: { kind: 'protocol' }, schedule });
  const { subject, steps } = record(plan, { own }).recording.header.diagnosis;
  expect([subject, ...steps.map(({ why }) => why)]).toEqual([
    'entry 1',
    'broker-1 is asked `append(1)`: broker-1 has entry 1 of term 2: {"epoch":2,"value":1}',
    'broker-2 receives Records from broker-1: broker-2 has entry 1 of term 2: {"epoch":2,"value":1}',
    'broker-1 receives Fetch from broker-2: broker-1 is the first to commit entry 1 of term 2',
  ]);
});
