/** `seedraft check`: checks a history file of any system against a model. */

import { Option } from 'commander';
import { explain, plain, readEdn, type Verdict } from '../../../../check/src/index.ts';
import { EXIT, green, red, sanitize, UsageError, yellow } from '../../../../support/src/index.ts';
import {
  type Assumptions,
  checkHistory,
  chooseModel,
  findHistory,
  MODEL_CHOICES,
  readHistory,
} from '../../../../testbed/src/index.ts';
import type { CliCommand } from '../command.ts';
import { out, outObject } from '../output.ts';

interface CheckFlags {
  readonly model: string;
  readonly initial?: string;
  readonly keyed?: boolean;
  readonly order?: 'lines' | 'time';
  readonly steps?: string;
  readonly json?: boolean;
}

export function addCheck(program: CliCommand): void {
  program
    .command('check')
    .description(
      'Checks a client history from any system for linearizability. If it is not linearizable, ' +
        'prints a minimal set of operations that proves it. An undecided history never passes. ' +
        'An event looks like {"process":1,"type":"invoke","f":"write","value":5}; ' +
        'docs/fuzzing/histories.md in the package has the format.',
    )
    .argument(
      '<history>',
      "a file (JSON, NDJSON or Jepsen's EDN), a folder such as Jepsen's store, or - for stdin",
    )
    .option('--model <name>', `the model to check against: ${MODEL_CHOICES}`, 'kv')
    .option('--initial <value>', 'the initial state as JSON (default: empty)')
    .option('--keyed', 'treat each value as [key value], and check each key separately')
    .option('--no-keyed', 'never treat values as [key value]')
    .addOption(
      new Option(
        '--order <which>',
        'order events by line or by timestamp, if the two disagree; neither is reliable if the hosts have different clocks',
      ).choices(['lines', 'time']),
    )
    .option('--steps <N>', 'give up as undecided after about this many search steps')
    .option('--json', 'print one JSON object on stdout')
    .examples(
      ['check runs/swarm-seed-17/history.ndjson', 'the history of a saved run'],
      ['check store --model cas-register', 'the latest Jepsen run'],
      ['check log.ndjson --model register --initial 0', 'a register that starts at 0'],
      ['check - --json < history.json', 'from stdin, as JSON'],
    )
    .runs((given: string, flags: CheckFlags) => check(given, flags));
}

function parseSteps(text: string | undefined): { maxSteps?: number } {
  if (text === undefined) return {};
  const maxSteps = Number(text);
  if (Number.isSafeInteger(maxSteps) && maxSteps > 0) return { maxSteps };
  throw new UsageError(`--steps ${text}: give a whole number above 0.`);
}

/** Parses --initial as JSON or EDN: `0`, `""`, `{"x":0}`, `{:x 0}`. */
function parseInitial(text: string | undefined): { initial?: unknown } {
  if (text === undefined) return {};
  try {
    return { initial: JSON.parse(text) };
  } catch {
    const read = readEdn(text);
    if (read.ok && read.nodes.length === 1) return { initial: plain(read.nodes[0]!) };
    throw new UsageError(
      `--initial ${text}: give one value as JSON, such as 0, '"a"' or '{"x":0}'.`,
    );
  }
}

async function check(given: string, flags: CheckFlags): Promise<number> {
  const choice = await chooseModel(flags.model);
  const { order, keyed } = flags;
  const assumed: Assumptions = {
    ...parseSteps(flags.steps),
    ...parseInitial(flags.initial),
    ...(order !== undefined && { order }),
    ...(keyed !== undefined && { keyed }),
  };
  if (assumed.initial !== undefined && choice.takes?.(assumed.initial) !== true) {
    throw new UsageError(`--initial ${flags.initial}: not a valid state of ${flags.model}.`);
  }

  const file = findHistory(given);
  const parsed = readHistory(file);
  const { verdict, model, notes, findHints = () => [] } = checkHistory(parsed, choice, assumed);
  const { leftOut } = parsed;

  if (flags.json) {
    outObject({ file, model: flags.model, ...verdict, leftOut, notes: [...notes, ...findHints()] });
  } else {
    const counts = Object.entries(leftOut).map(([what, count]) => `${what} (${count})`);
    const all = counts.length === 0 ? notes : [`Left out: ${counts.join(', ')}.`, ...notes];
    const text = [explain(verdict, model), ...all].join('\n');
    out(`${verdictLabel(verdict)}  ${file}\n${sanitize(text)}`);
    for (const hint of findHints()) out(sanitize(hint));
  }
  return verdictExit(verdict);
}

function verdictLabel({ verdict }: Verdict): string {
  if (verdict === 'ok') return green('linearizable');
  return verdict === 'illegal' ? red('ILLEGAL') : yellow('UNDECIDED');
}

function verdictExit({ verdict }: Verdict): number {
  if (verdict === 'ok') return EXIT.pass;
  return verdict === 'illegal' ? EXIT.safety : EXIT.inconclusive;
}
