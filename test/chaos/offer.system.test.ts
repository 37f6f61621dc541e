/** Real processes suffer each fault that they offer. */
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { CHAOS_CLASSES, drawSchedule } from '../../packages/chaos/src/classes.ts';
import { ChaosCluster } from '../../packages/chaos/src/cluster.ts';
import { Nemesis } from '../../packages/chaos/src/nemesis.ts';
import { PROCESSES } from '../../packages/chaos/src/offer.ts';
import { Operator } from '../../packages/chaos/src/operator.ts';
import { chaosPlan, flagScenario } from '../../packages/chaos/src/scenario.ts';
import { Workload } from '../../packages/chaos/src/workload.ts';
import { ChaosWorld } from '../../packages/chaos/src/world.ts';
import { FAULTS, unmet } from '../../sim/src/index.ts';
import { temporaryFolder } from '../tools/members.ts';

/** Each of these needs what the one before it has left: a fourth voter, or a learner. */
const IN_ORDER = {
  add: { role: 'voter' },
  demote: { target: 'follower' },
  promote: {},
  remove: { target: 'follower' },
};
const WITHIN = { timeout: 120_000 };

test('--faults draws every fault that real processes offer, and it strikes', async () => {
  const offered = FAULTS.filter((fault) => !unmet(PROCESSES, fault)).map(({ name }) => name);
  expect(Object.keys(CHAOS_CLASSES)).toEqual(expect.arrayContaining(offered));

  const flags = { members: 3, clients: 1, rate: 1, milliseconds: 1000, state: 'memory' };
  const plan = chaosPlan(flagScenario(flags), 'offer');
  const [folder, stop, log] = [temporaryFolder(), new AbortController(), () => {}];
  const [data, logs] = [path.join(folder, 'data'), path.join(folder, 'logs')];
  const cluster = await ChaosCluster.plan({ plan, apis: [], data, logs, log });
  onTestFinished(() => {
    stop.abort();
    return cluster.stop();
  });
  await cluster.start();
  const operator = new Operator(cluster, stop.signal, log);
  const workload = new Workload({ plan, apis: ['native'], signal: stop.signal });

  let attempts = 0;
  async function strikes(name) {
    await cluster.refresh();
    if (operator.isBusy || cluster.leader === null) return false;
    // A drawn target may be absent.
    attempts += 1;
    const [drawn] = drawSchedule(`${attempts}`, [name], 2_000_000, 100_000);
    const parameters = { ...drawn.parameters, ...IN_ORDER[name] };
    const one = { ...plan, faults: [{ ...drawn, at: 0, parameters }], duration: 0 };
    const nemesis = new Nemesis(
      new ChaosWorld({ plan: one, cluster, operator, workload, log }),
      log,
    );
    await nemesis.run(stop.signal);
    nemesis.heal();
    return nemesis.counts.get(name) === 1;
  }

  for (const name of new Set([...Object.keys(IN_ORDER), ...offered]))
    await expect.poll(() => strikes(name), { ...WITHIN, message: name }).toBe(true);
  expect(cluster.findings).toEqual([]);
}, 600_000);
