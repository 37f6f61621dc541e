/** Events and acknowledged operations per CPU second of whole campaigns, in two builds. */
import { existsSync } from 'node:fs';
import path from 'node:path';
import { ROOT } from '../../mutants/root.ts';
import { type Fuzzed, fuzz } from './command.ts';

/** Both builds test the examples of the baseline, so that the code under test is the same. */
const EXAMPLES = {
  definition: 'rate-limiter',
  machine: 'counter',
  protocol: 'two-phase-commit',
  service: 'seats',
} as const;
export const SUBJECTS = ['swarm', 'definition', 'machine', 'protocol', 'service'] as const;
export type Subject = (typeof SUBJECTS)[number];

/** The whole swarm breaks the example in both builds, and a campaign that fails has no ratio. */
const SERVICE_SCENARIO = path.join(ROOT, 'test/bench/campaigns/service.yaml');

/** With a limit in time, a busy host would measure little but the start. */
const SEEDS = { swarm: 200, definition: 100, machine: 100, protocol: 100, service: 20 };

export interface Builds {
  readonly baseline: string;
  readonly measured: string;
}

export interface Speed extends Fuzzed {
  readonly args: readonly string[];
  readonly eventsPerSecond: number;
  readonly opsPerSecond: number;
}

export interface Throughput {
  readonly baseline: Speed;
  readonly measured: Speed;
  /** Null unless both campaigns passed. */
  readonly ratios: { readonly events: number; readonly ops: number } | null;
}

export async function benchThroughput(
  builds: Builds,
  subject: Subject,
  scale: number,
): Promise<Throughput> {
  const speedOf = async (build: string): Promise<Speed> => {
    const hasMachine = existsSync(path.join(build, 'scenarios/machine.yaml'));
    const usual = subject === 'service' ? SERVICE_SCENARIO : 'swarm';
    const scenario = ['definition', 'machine'].includes(subject) && hasMachine ? 'machine' : usual;
    const args = [scenario, '--seeds', String(Math.ceil(SEEDS[subject] * scale))];
    const project = subject !== 'swarm' && {
      project: path.join(builds.baseline, 'examples', EXAMPLES[subject]),
    };

    const done = await fuzz({ build, args, ...project });
    const { seconds } = done.reading;
    return {
      ...done,
      args: args.map((arg) => path.basename(arg)),
      eventsPerSecond: done.events / seconds,
      opsPerSecond: done.ops / seconds,
    };
  };

  // At the same time, since the speed of a shared host changes by more than two builds differ.
  const [baseline, measured] = await Promise.all([
    speedOf(builds.baseline),
    speedOf(builds.measured),
  ]);
  const ratios = {
    events: measured.eventsPerSecond / baseline.eventsPerSecond,
    ops: measured.opsPerSecond / baseline.opsPerSecond,
  };
  return { baseline, measured, ratios: (baseline.problem ?? measured.problem) ? null : ratios };
}
