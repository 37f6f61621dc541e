/**
 * Proves that a plan gives the same run when repeated, after other runs, and with any recording.
 * For two nondeterministic machines, the report names the first event that differs, or after which
 * members diverge.
 */

import { describe, expect, it } from 'vitest';
import { KvMachine } from '../../packages/kv/src/index.ts';
import { firstDivergence, type Plan, type RunOptions, run, runTwice } from '../../sim/src/index.ts';
import { Run } from '../../sim/src/run/run.ts';
import { plainPlan, plannedFault } from './plans.ts';

const plans: Plan[] = [
  plainPlan('calm', { duration: 3_000_000 }),
  plainPlan('rough', {
    voters: 5,
    bytes: true,
    duration: 4_000_000,
    network: {
      drop: 50_000,
      duplicate: 100_000,
      reorder: 200_000,
      reorderWindow: 20_000,
      corrupt: 5_000,
    },
    faults: [
      plannedFault(1, 1_000_000, 'crash', { target: 'leader', disk: 'torn', restart: '300ms' }),
      plannedFault(2, 2_000_000, 'wipe', { target: 'follower', rejoin: '300ms' }),
    ],
  }),
];

describe('a plan determines its run', () => {
  it('hash, counts and checkpoints are the same on a second run, also after other seeds', () => {
    const first = plans.map((plan) => run(plan));
    run(plainPlan('another', { duration: 1_000_000 }));
    plans.toReversed().forEach((plan, n) => {
      expect(run(plan)).toEqual(first[plans.length - 1 - n]);
    });
    expect(first.map(({ verdict }) => verdict)).toEqual(['pass', 'pass']);
  });

  it('runTwice reports no difference', () => {
    const { result, divergence } = runTwice(plans[0]!, () => run(plans[1]!));
    expect(result.verdict).toBe('pass');
    expect(divergence).toBeNull();
  });

  it('a driver that lets the event loop turn after each step gets the same run', async () => {
    const steps = new Run(plans[1]!, {});
    let result = steps.next();
    let turns = 0;
    while (result === null) {
      await new Promise((resolve) => setImmediate(resolve));
      turns += 1;
      result = steps.next();
    }
    expect(turns).toBeGreaterThan(3);
    expect(result).toEqual(run(plans[1]!));
  });

  it('another seed gives another run', () => {
    const hashes = ['a', 'b', 'c'].map((seed) => run(plainPlan(seed, { duration: 500_000 })).hash);
    expect(new Set(hashes).size).toBe(3);
  });
});

describe('a run that is not deterministic', () => {
  /** The plan, on a machine that in one of the runs answers its n-th command differently. */
  const cheating = (plan: Plan, at: number, cheat: (machine: KvMachine) => void) => {
    return (options: RunOptions) => {
      const machine = () => {
        const kv = new KvMachine();
        const apply = kv.apply.bind(kv);
        let applied = 0;
        kv.apply = (command, context) => {
          applied += 1;
          if (applied === at) cheat(kv);
          return apply(command, context);
        };
        return kv;
      };
      return run(plan, { ...options, machine, rules: [] });
    };
  };
  const honest = (plan: Plan) => cheating(plan, 0, () => {});

  it('is detected inside a member, at the event that caused it', () => {
    const plan = plainPlan('cheat', { duration: 2_000_000 });
    const extra = (machine: KvMachine) =>
      void machine.apply(['put', 'smuggled', 'key', 1], { index: 1, time: 0, sessionId: 0 });
    const divergence = firstDivergence(honest(plan), cheating(plan, 40, extra));
    expect(divergence).not.toBeNull();
    expect(divergence?.sentence).toMatch(/is the same in both runs .* states differ after it/);
    // It names an event in which a member applied something.
    const [ours, theirs] = divergence!.traces;
    const event = `#${divergence!.event} `;
    expect(ours.some((line) => line.startsWith(event))).toBe(true);
    expect(theirs.some((line) => line.startsWith(event) && line.includes('Applied'))).toBe(true);
  });

  it('is found in the events when nothing else differs', () => {
    const plan = plainPlan('drift', { duration: 2_000_000 });
    const faults = [plannedFault(7, 900_000, 'crash', { target: 'n2' })];
    const other: Plan = { ...plan, faults };
    const divergence = firstDivergence(
      (options) => run(plan, options),
      (options) => run(other, options),
    );
    expect(divergence?.time).toBe(900_000);
    expect(divergence?.sentence).toContain('Inject');
  });

  it('is not reported when the runs are identical', () => {
    const plan = plainPlan('same', { duration: 300_000 });
    const runner = (options: RunOptions) => run(plan, options);
    expect(firstDivergence(runner, runner)).toBeNull();
  });
});
