/**
 * Proves that heartbeats alone repair a log, since an idle cluster sends nothing else. Liveness
 * mode cannot show this, because it writes.
 */
import { readFileSync } from 'node:fs';
import { parseScenario } from 'seedraft';
import { expect, it } from 'vitest';
import { type MemberView, type Observer, run, scenarioToPlan } from '../../sim/src/index.ts';

const FILE = new URL('../../scenarios/disks/repair-in-silence.yaml', import.meta.url);
/**
 * In about one seed of four the flipped bit costs entries and leaves the hard state proven; so many
 * seeds are tried for three of them.
 */
const SEEDS = 40;
const REPAIRS = 3;

it('a repair ends without any new command', () => {
  const loaded = parseScenario(readFileSync(FILE, 'utf8'));
  if (!loaded.ok) throw new Error(loaded.problems[0]?.message);
  const took: number[] = [];
  for (let seed = 1; seed <= SEEDS && took.length < REPAIRS; seed += 1) {
    let since = 0;
    const plan = { ...scenarioToPlan(loaded.scenario, `${seed}`), liveness: false };
    const result = run(plan, {
      observers: (world): Observer[] => [
        {
          onBoot(_member, { core }) {
            if (core.repairUntil > 0) since = world.now;
          },
          onStep(member: MemberView, message) {
            if (message.type === 'Propose') expect(since, 'a command during the repair').toBe(0);
            if (since === 0 || member.raft?.repairUntil !== 0 || !member.metDamage) return;
            took.push(world.now - since);
            since = 0;
          },
        },
      ],
    });
    expect(result).toMatchObject({ verdict: 'pass', sentence: null });
    expect(since, `seed ${seed}: its log was never repaired`).toBe(0);
  }
  expect(took.length).toBe(REPAIRS);
  // Its successor was elected meanwhile.
  for (const micros of took) expect(micros).toBeLessThan(1_000_000);
});
