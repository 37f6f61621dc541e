/**
 * `npm run bench -- protocols` measures how soon each bug that is planted in a protocol is found,
 * with `search: steps` and with ordinary runs in simulated time.
 */
import { defineScenario, type Protocol, planOptionsOf, run, scenarioToPlan } from 'seedraft/sim';
import { loadProtocols } from '../soak/protocol-catalog.ts';
import { median } from './rounds.ts';

const MODES = ['steps', 'time'] as const;
type Mode = (typeof MODES)[number];

/** A mistake that is not found in so many CPU seconds counts as missed. */
const LIMIT = 10;

interface Hunt {
  /** CPU seconds until the first finding, or Infinity. */
  readonly found: number;
  readonly spent: number;
  readonly events: number;
}

function hunt(own: Protocol, search: Mode, limit: number): Hunt {
  const scenario = defineScenario({ name: 'swarm', swarm: 'all', search });
  const start = process.cpuUsage();
  let events = 0;
  for (let seed = 1; ; seed += 1) {
    const result = run(scenarioToPlan(scenario, `${seed}`, planOptionsOf(own)), { own });
    const { user, system } = process.cpuUsage(start);
    const spent = (user + system) / 1e6;
    events += (result.searched ?? result).events;
    if (result.rule !== null) return { found: spent, spent, events };
    if (spent >= limit) return { found: Infinity, spent, events };
  }
}

const timeText = (seconds: number): string =>
  seconds === Infinity ? 'missed' : seconds.toFixed(2);

export async function benchProtocols(
  { only = '', scale = '1' }: { only?: string | undefined; scale?: string | undefined },
  say: (line: string) => void,
): Promise<Record<string, Record<Mode, Hunt>>> {
  const inBoth = (own: Protocol, limit: number): Record<Mode, Hunt> => ({
    steps: hunt(own, 'steps', limit * Number(scale)),
    time: hunt(own, 'time', limit * Number(scale)),
  });
  const report: Record<string, Record<Mode, Hunt>> = {};
  const speeds: Record<Mode, Hunt>[] = [];
  say('\nCPU seconds to the first finding, by steps and in time');
  for (const { name, mistakes, create } of await loadProtocols()) {
    if (!new RegExp(only).test(name)) continue;
    const correct = await create();
    // The first round warms the compiler up.
    inBoth(correct, 0.5);
    speeds.push(inBoth(correct, 1));
    for (const mistake of mistakes) {
      const both = inBoth(await create(mistake), LIMIT);
      report[`${name}: ${mistake}`] = both;
      say(`  ${name}: ${mistake}: ${timeText(both.steps.found)}, ${timeText(both.time.found)}`);
    }
  }

  for (const mode of MODES) {
    const times = Object.values(report).map((both) => both[mode].found);
    const speed = median(speeds.map((both) => both[mode].events / both[mode].spent));
    const found = `${times.filter(Number.isFinite).length} of ${times.length} found`;
    say(`${mode}: ${found}, median ${timeText(median(times))} s; ${Math.round(speed)} events/s`);
  }
  return report;
}
