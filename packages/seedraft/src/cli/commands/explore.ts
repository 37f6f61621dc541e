/**
 * `seedraft explore`: tries every interleaving of a small cluster, breadth first, and shows the
 * shortest counterexample.
 */

import {
  type Bounds,
  DEFAULT_BOUNDS,
  EXPLORED_RULES,
  Exploration,
  validateBounds,
} from '../../../../../sim/src/index.ts';
import { EXIT, UsageError, wholeNumber } from '../../../../support/src/index.ts';
import {
  type Explored,
  exploreJson,
  exploreProgress,
  exploreText,
  statusLine,
} from '../../../../testbed/src/index.ts';
import type { CliCommand } from '../command.ts';
import { interruptible } from '../interrupt.ts';
import { out, outObject } from '../output.ts';
import { parseTime } from '../shared/time.ts';

type NumericBound = Exclude<keyof Bounds, 'preVote'>;

type ExploreFlags = { readonly [name in NumericBound]: string } & {
  readonly preVote?: boolean;
  readonly drops?: boolean;
  readonly rules?: string;
  readonly for?: string;
  readonly memory: string;
  readonly json?: boolean;
};

/** Number of states between two checks of the time limit. */
const SLICE = 5000;
const DEFAULT_MEMORY = 4096;

const BOUND_HELP: { readonly [name in NumericBound]: string } = {
  voters: 'number of voters',
  terms: 'highest term in which an election may start',
  entries: 'number of commands proposed',
  crashes: 'number of crashes; each keeps none, some or all of the pending writes',
  duplicates: 'number of duplicated messages',
  heartbeats: 'number of ticks on which a leader or pre-candidate resends',
  changes: 'number of single-server membership changes',
};

export function addExplore(program: CliCommand): void {
  const command = program
    .command('explore')
    .description(
      'Model-checks the Raft core: tries every order of deliveries, losses, timeouts, writes and ' +
        'crashes within the bounds below, breadth first. Checks the rules among S1 to S15 that ' +
        'apply to the core at every step.',
    );
  for (const name of Object.keys(BOUND_HELP) as NumericBound[]) {
    command.option(`--${name} <N>`, BOUND_HELP[name], String(DEFAULT_BOUNDS[name]));
  }
  command
    .option('--drops', 'no effect: message loss is always explored')
    .option('--pre-vote', 'enable PreVote')
    .option('--rules <ids>', 'check only these rules, such as S1,S3,S4,S5')
    .option('--for <time>', 'stop after this much real time')
    .option(
      '--memory <MB>',
      'stop when the process uses more memory than this',
      String(DEFAULT_MEMORY),
    )
    .option('--json', 'print one JSON object on stdout')
    .examples(
      ['explore --voters 3 --terms 1', 'every first election'],
      ['explore --voters 2 --terms 3 --entries 2 --crashes 1', 'two members, three terms'],
      [
        'explore --rules S1,S3,S4,S5 --for 10m',
        'only the rules of the Raft paper, for ten minutes',
      ],
    )
    .runs((flags: ExploreFlags) => explore(flags));
}

function readBounds(flags: ExploreFlags): Bounds {
  const numbers = (Object.keys(BOUND_HELP) as NumericBound[]).map((name) => [
    name,
    wholeNumber(`--${name}`, flags[name]),
  ]);
  const bounds: Bounds = { ...Object.fromEntries(numbers), preVote: flags.preVote === true };
  const wrong = validateBounds(bounds);
  if (wrong.length > 0) throw new UsageError(`--${wrong.join(' --')}`);
  return bounds;
}

function readRules(text: string | undefined): readonly string[] | undefined {
  if (text === undefined) return undefined;
  const known = [...EXPLORED_RULES, 'S22'];
  const rules = text.split(',').map((rule) => rule.trim().toUpperCase());
  const unknown = rules.filter((rule) => !known.includes(rule));
  if (unknown.length === 0) return rules;
  throw new UsageError(`--rules ${unknown.join(',')}: exploration knows ${known.join(', ')}.`);
}

async function explore(flags: ExploreFlags): Promise<number> {
  const bounds = readBounds(flags);
  const rules = readRules(flags.rules);
  const milliseconds = flags.for === undefined ? Infinity : parseTime('--for', flags.for);
  const megabytes = wholeNumber('--memory', flags.memory);

  const exploration = new Exploration({ bounds, ...(rules && { rules }) });
  const quiet = flags.json === true && !process.stderr.isTTY;
  const limits = { milliseconds, bytes: megabytes * 1e6 };
  const explored = await runExploration(exploration, limits, quiet);

  if (flags.json) outObject(exploreJson(explored));
  else out(exploreText(explored));
  if (explored.status.found !== null) return EXIT.safety;
  if (explored.ended === 'interrupted') return EXIT.interrupted;
  return explored.ended === 'complete' ? EXIT.pass : EXIT.inconclusive;
}

interface Limits {
  readonly milliseconds: number;
  readonly bytes: number;
}

/** Runs the exploration in slices, so that Ctrl-C and timers are handled in between. */
function runExploration(
  exploration: Exploration,
  limits: Limits,
  quiet: boolean,
): Promise<Explored> {
  const progress = statusLine(quiet);
  const began = performance.now();
  return interruptible(async (signal) => {
    for (;;) {
      const more = exploration.advance(SLICE);
      const { status } = exploration;
      const seconds = (performance.now() - began) / 1000;
      const { rss } = process.memoryUsage();

      let ended: Explored['ended'] | null = rss > limits.bytes ? 'memory' : null;
      if (seconds * 1000 >= limits.milliseconds) ended = 'time';
      if (signal.aborted) ended = 'interrupted';
      if (!more) ended = 'complete';
      if (ended !== null) {
        progress.stop();
        return { exploration, status, seconds, rss, ended };
      }

      progress.update(() => exploreProgress(status, seconds, rss));
      await new Promise((resolve) => setImmediate(resolve));
    }
  });
}
