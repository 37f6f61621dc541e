/**
 * `seedraft fuzz`: runs scenarios on worker threads until the seeds or the time run out. This file
 * declares the flags, and `../fuzz/fuzz.ts` does the work.
 */
import { FULL_SEEDS, FULL_SEEDS_WITH_SEARCH, Threads } from '../../../../testbed/src/index.ts';
import type { CliCommand } from '../command.ts';
import { MAX_FAILURES } from '../fuzz/campaign.ts';
import { fuzz } from '../fuzz/fuzz.ts';
import type { FuzzFlags } from '../fuzz/request.ts';
import { remark } from '../output.ts';
import { addScenarioFlags, addUntestedFlag, addVerboseFlag } from '../shared/scenario-flags.ts';
import { addSteeringFlags } from '../shared/steering-flags.ts';
import { CAMPAIGN_SECONDS } from '../shared/time.ts';

/** The largest run takes a few seconds, or up to two minutes on a very slow machine. */
const DEFAULT_UNIT_TIMEOUT = '5m';

const COLD_REPEAT =
  'note: the failure is repeated in a fresh thread, which takes longer. A worker cannot do that if the config changes a global or the environment, or loads a module at run time';

export function addFuzz(program: CliCommand): void {
  program
    .command('fuzz')
    .description(
      'Runs scenarios under many seeds and checks every rule after every event. Prints the ' +
        'cause of each finding, with the command that replays it. The same seeds give the same campaign hash on ' +
        'every run, with any number of workers.',
    )
    .argument(
      '[scenario...]',
      "files, folders or names of shipped scenarios (default: those of your config, else all shipped ones); a name that is given n times runs with n times as many seeds; `members` tests seedraft's own server in the simulator",
    )
    .option(
      '--seeds <N|A..B>',
      `seed numbers: 1..N, or A..B (default: as many as fit into the time; with a config, unless --for is under ${CAMPAIGN_SECONDS}s, at least ${FULL_SEEDS} seeds, or ${FULL_SEEDS_WITH_SEARCH} if they search a machine with tables)`,
    )
    .option(
      '--for <time>',
      `time limit; the first seed always completes (default without --seeds: one second for each scenario but at least ${CAMPAIGN_SECONDS}s, with an early stop after ${MAX_FAILURES} failed runs)`,
    )
    .option('--workers <N>', 'worker threads (default: one per CPU, or fewer in a short campaign)')
    .option(
      '--unit-timeout <time>',
      'real-time limit for a single run; a run that exceeds it stops the campaign; 0 disables the limit',
      DEFAULT_UNIT_TIMEOUT,
    )
    .option(
      '--shard <i/n>',
      'run the i-th of n parts of --seeds, or without it, seeds that no other shard runs',
    )
    .option(
      '--root <text>',
      'prefix for the seeds; a new prefix gives new runs; "random" picks one and prints it',
      '',
    )
    .use(addSteeringFlags)
    .option('--out <dir>', 'directory for the run folders of failures', 'runs')
    .option('--shrink', 'shrink the shortest failure, as `shrink` does')
    .option('--results <file>', 'append the results as NDJSON, for `corpus merge`')
    .option('--junit <file>', 'also write JUnit XML')
    .use(addUntestedFlag)
    .use(addVerboseFlag)
    .use(addScenarioFlags)
    .examples(
      ['fuzz', 'every shipped scenario, for about three minutes'],
      ['fuzz swarm --seeds 10000', '10,000 clusters with random faults'],
      ['fuzz paper my/scenario.yaml --seeds 500', "the Raft paper's scenarios and one of yours"],
      ['fuzz swarm --seeds 3000 --shard 2/3 --results 2.ndjson', 'on one of three hosts'],
      ['fuzz members --seeds 20', 'the real server code on simulated sockets and disks'],
      ['fuzz --root random --for 8h', 'fresh seeds, all night'],
      ['fuzz --root n417 --for 8h --shard 2/3 --results 2.ndjson', 'the same on three hosts'],
      ['fuzz swarm --learn seeds.json --root random --for 1h', 'collect high-coverage seeds'],
      ['fuzz swarm --steer seeds.json', 'run those seeds first'],
    )
    .runs((names: string[], flags: FuzzFlags) => {
      const threads = new Threads(flags.learn !== undefined);
      threads.onColdRepeat = () => remark(COLD_REPEAT);
      return fuzz(names, flags, threads).finally(() => threads.close());
    });
}
