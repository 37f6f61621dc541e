/**
 * Runs the swarm on each mistake of the Multi-Paxos example until it fails, and shrinks that run.
 */
import { parseArgs } from 'node:util';
import { type ProtocolConfig, shrinkRun } from 'seedraft';
import { defineScenario, run, scenarioToPlan, subjectOf } from '../../sim/src/index.ts';
import { PAXOS_MISTAKES, paxosWith } from './paxos-mistakes.ts';

const { values: flags } = parseArgs({
  options: {
    only: { type: 'string', default: '' },
    seconds: { type: 'string', default: '30' },
    from: { type: 'string', default: '1' },
  },
});
const SWARM = defineScenario({ name: 'swarm', swarm: 'all' });

function stopwatch(): () => number {
  const start = process.cpuUsage();
  return () => Object.values(process.cpuUsage(start)).reduce((sum, one) => sum + one) / 1e6;
}

/** Like `fuzz --shrink`, this shrinks the shortest failure, though only of the first few. */
const FAILURES = 4;

function hunt({ protocol: own }: ProtocolConfig): string {
  const seconds = stopwatch();
  const failures = [];
  for (
    let seed = Number(flags.from);
    seconds() < Number(flags.seconds) && failures.length < FAILURES;
    seed += 1
  ) {
    const plan = scenarioToPlan(SWARM, `${seed}`, subjectOf(own));
    const result = run(plan, { own });
    if (result.rule !== null)
      failures.push({ plan, result, text: `seed ${seed} after ${seconds().toFixed(1)} s` });
  }
  if (failures.length === 0) {
    process.exitCode = 1;
    return 'NOT FOUND';
  }

  const found = failures.map(({ text }) => text).join(', ');
  const { plan, result } = failures.sort(
    (one, other) => one.result.events - other.result.events,
  )[0]!;
  const shrinking = stopwatch();
  const budget = { runs: 15_000, stop: () => shrinking() > 45 };
  const shrunk = shrinkRun(plan, result, { own, origin: plan, budget, onProgress: () => {} })!;
  const { schedule = [] } = shrunk.plan;
  const size = `${schedule.length} steps and ${shrunk.result.events} events of ${result.events}`;
  return [found, `${result.rule}: ${size}, after ${shrinking().toFixed(1)} s`, ...schedule].join(
    '\n    ',
  );
}

console.log('Times are CPU seconds of one process.');
for (const mistake of Object.keys(PAXOS_MISTAKES).filter((name) =>
  new RegExp(flags.only).test(name),
)) {
  console.log(`${mistake}: ${hunt((await paxosWith(mistake)) as ProtocolConfig)}`);
}
