/** `seedraft check`: checks a history file of any system against a model. */

import { Option } from 'commander';
import pc from 'picocolors';
import { explain, plain, readEdn, type Verdict } from 'seedraft/check';
import { harmless } from '../../support/escape.ts';
import { EXIT, UsageError } from '../../support/exit-codes.ts';
import { type Assumptions, judge } from '../../testbed/histories/check.ts';
import { findHistory } from '../../testbed/histories/find.ts';
import { chooseModel, KNOWN } from '../../testbed/histories/models.ts';
import { readHistory } from '../../testbed/histories/read.ts';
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
      'Reads the operations that clients of any system recorded, and searches for an order in which a single copy of the data gives the same answers. ' +
        'If there is none, prints the fewest operations that prove it. An undecided history never passes. ' +
        'One event looks like {"process":1,"type":"invoke","f":"write","value":5}; docs/histories.md says more.',
    )
    .argument(
      '<history>',
      "a file (JSON, one JSON object a line, or Jepsen's EDN), a folder such as Jepsen's store, or - for standard input",
    )
    .option('--model <name>', `what the clients used: ${KNOWN}`, 'kv')
    .option('--initial <value>', 'its state before the first operation, if not empty; as JSON')
    .option('--keyed', 'each value is [key value]: judge every key by itself')
    .option('--no-keyed', 'no value is [key value], even if all look like it')
    .addOption(
      new Option(
        '--order <which>',
        'trust the order of the lines or that of the times, where they differ. If hosts have different clocks, neither can be trusted',
      ).choices(['lines', 'time']),
    )
    .option('--steps <N>', 'give up, undecided, after about this many search steps')
    .option('--json', 'print one JSON object on stdout')
    .examples(
      ['check runs/swarm-seed-17/history.ndjson', 'what the clients of a kept run saw'],
      ['check store --model cas-register', 'the newest run of Jepsen'],
      ['check log.ndjson --model register --initial 0', 'a register that began as 0'],
      ['check - --json < history.json', 'from a pipe, for a program'],
    )
    .runs((given: string, flags: CheckFlags) => check(given, flags));
}

function parseSteps(text: string | undefined): { maxSteps?: number } {
  if (text === undefined) return {};
  const maxSteps = Number(text);
  if (Number.isSafeInteger(maxSteps) && maxSteps > 0) return { maxSteps };
  throw new UsageError(`--steps ${text}: give a whole number above 0.`);
}

/** JSON or EDN: `0`, `""`, `{"x":0}`, `{:x 0}`. */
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
    throw new UsageError(`--initial ${flags.initial}: ${flags.model} cannot begin so.`);
  }
  const file = findHistory(given);
  const parsed = readHistory(file);
  const { verdict, model, notes } = judge(parsed, choice, assumed);
  const { leftOut } = parsed;
  if (flags.json) {
    outObject({ file, model: flags.model, ...verdict, leftOut, notes });
  } else {
    const counts = Object.entries(leftOut).map(([what, count]) => `${what} (${count})`);
    const all = counts.length === 0 ? notes : [`Left out: ${counts.join(', ')}.`, ...notes];
    const text = [explain(verdict, model), ...all].join('\n');
    out(`${colour(verdict)}  ${file}\n${harmless(text)}`);
  }
  return verdictExit(verdict);
}

function colour({ verdict }: Verdict): string {
  if (verdict === 'ok') return pc.green('linearizable');
  return verdict === 'illegal' ? pc.red('ILLEGAL') : pc.yellow('UNDECIDED');
}

function verdictExit({ verdict }: Verdict): number {
  if (verdict === 'ok') return EXIT.pass;
  return verdict === 'illegal' ? EXIT.safety : EXIT.inconclusive;
}
