/**
 * What ten times the work costs. Runs are measured in this process once it is warm, since start-up
 * and compilation would hide a cost that grows too fast.
 */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import type { ScenarioInput } from 'seedraft/sim';
import { fuzz, inTemporaryFolder } from './command.ts';

export interface Growth {
  readonly what: string;
  /** Of the small case and of the large one. */
  readonly seconds: readonly [number, number];
  readonly events: readonly [number, number];
  readonly megabytes?: readonly [number, number];
  readonly problem: string | null;
}

type Workload = NonNullable<ScenarioInput['workload']>;

const SMALL = { clients: 10, rate: 100, for: '4s' } as const;
const LARGE: Readonly<Record<string, Workload>> = {
  duration: { for: '40s' },
  rate: { rate: 1000 },
  'clients and rate': { clients: 100, rate: 1000 },
};
const SNAPSHOTS = { snapshots: 100, 'no snapshots': 1_000_000 };

/** Enough for the heap to reach its size, and for the compiler to finish. */
const SEEDS = 1000;

export async function* benchGrowth(build: string, scale: number): AsyncGenerator<Growth> {
  const url = pathToFileURL(path.join(build, 'sim/dist/index.js')).href;
  const sim = (await import(url)) as typeof import('../../../sim/src/index.ts');

  /** The mean of `times` runs. */
  const measure = (scenario: ScenarioInput, times: number) => {
    const plan = sim.scenarioToPlan(sim.defineScenario(scenario), '1');
    const before = process.cpuUsage();
    const results = Array.from({ length: times }, () => sim.run(plan));
    const { user, system } = process.cpuUsage(before);
    const { verdict, events, sentence, reason } = results[0]!;
    const problem = verdict === 'pass' ? null : `${verdict}: ${sentence ?? reason}`;
    return { seconds: (user + system) / 1e6 / times, events, problem };
  };

  for (const bytes of [false, true]) {
    for (const [kind, everyEntries] of Object.entries(SNAPSHOTS)) {
      const cluster = { voters: 3, snapshot: { everyEntries } };
      const scenario = { name: 'growth', cluster, bytes, blackBox: false, workload: SMALL };
      measure(scenario, 20);
      for (const [name, more] of Object.entries(LARGE)) {
        const larger = { ...scenario, workload: { ...SMALL, ...more } };
        // At first it takes paths that the small case has not had compiled.
        measure(larger, 3);
        const large = measure(larger, 2);
        const small = measure(scenario, 5);
        yield {
          what: `${name}, ${bytes ? 'bytes' : 'objects'}, ${kind}`,
          seconds: [small.seconds, large.seconds],
          events: [small.events, large.events],
          problem: small.problem ?? large.problem,
        };
      }
    }
  }
  yield await growthOfSeeds(build, Math.ceil(SEEDS * scale));
}

function growthOfSeeds(build: string, seeds: number): Promise<Growth> {
  return inTemporaryFolder(async (project) => {
    const tiny = {
      name: 'tiny',
      cluster: { voters: 3 },
      workload: { for: '500ms' },
      liveness: false,
    };
    writeFileSync(path.join(project, 'tiny.json'), JSON.stringify(tiny));
    const campaign = (count: number) =>
      fuzz({
        build,
        project,
        args: ['tiny.json', '--seeds', String(count), '--results', 'r.ndjson'],
      });

    const [small, large] = [await campaign(seeds), await campaign(10 * seeds)];
    return {
      what: `seeds (${seeds} tiny ones), by the command`,
      seconds: [small.reading.seconds, large.reading.seconds],
      events: [small.events, large.events],
      megabytes: [small.reading.megabytes, large.reading.megabytes],
      problem: small.problem ?? large.problem,
    };
  });
}
