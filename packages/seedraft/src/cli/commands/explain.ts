/** `seedraft explain`: explains how a run broke its rule, as text or as a log for other tools. */

import { printHistory } from 'seedraft/check';
import { type RunResult, record } from 'seedraft/sim';
import { harmless, harmlessBlock } from '../../support/escape.ts';
import { UsageError } from '../../support/exit-codes.ts';
import { ownOf } from '../../testbed/config/define.ts';
import { historyEvents } from '../../testbed/history-file.ts';
import {
  type Explanation,
  explain,
  explanationJson,
  explanationNdjson,
  explanationText,
  wholeRun,
} from '../../testbed/reporters/explanation.ts';
import { shivizLog } from '../../testbed/reporters/shiviz.ts';
import type { CliCommand } from '../command.ts';
import { note, out, outObject } from '../output.ts';
import { addScenarioFlags } from '../shared/scenario-flags.ts';
import {
  addOneRun,
  compareWithRecorded,
  exitWithout,
  type OneRun,
  type OneRunFlags,
  oneRun,
} from '../shared/select-run.ts';
import { verdictExit } from './run.ts';

interface ExplainFlags extends OneRunFlags {
  readonly format: string;
  readonly all?: boolean;
}

const FORMATS = ['text', 'ndjson', 'shiviz', 'edn'] as const;
type Format = (typeof FORMATS)[number];

export function addExplain(program: CliCommand): void {
  program
    .command('explain')
    .description(
      'Repeats the run and follows the violation back through messages, writes and elections. ' +
        'Prints what happened, the rule, and the events that mattered, each with its reason. ' +
        'Exits with the code of the run.',
    )
    .use(addOneRun)
    .option(
      '--format <format>',
      'text; ndjson: one event a line, with the events it follows from; shiviz: a log for ShiViz; edn: what clients saw, as Jepsen writes it',
      'text',
    )
    .option('--all', 'every event that the violation follows from, not only those that mattered')
    .use(addScenarioFlags)
    .examples(
      ['explain runs/swarm-seed-17/shrunk', 'why the smallest run fails'],
      ['explain swarm --seed 17', 'runs it first, without a run folder'],
      ['explain runs/swarm-seed-17 --format shiviz > 17.log', 'to open in ShiViz'],
      ['explain runs/swarm-seed-17 --all --format ndjson', 'for tools: every event that led to it'],
    )
    .runs((name: string, flags: ExplainFlags) => explainRun(name, flags));
}

async function explainRun(name: string, flags: ExplainFlags): Promise<number> {
  const format = formatOf(flags);
  const one = await oneRun(name, flags, 'explain');
  const { plan, inForce } = one;
  // A scenario that documents a known-bad configuration is explained like any other failure.
  const { result, recording } = record(
    { ...plan, expect: 'pass' },
    { record: { history: true }, ...ownOf(inForce.config) },
  );
  compareWithRecorded(one, result);
  const isBroken = recording.header.violation !== null;
  if (!isBroken && format === 'text') return nothingToExplain(name, one, result);
  const explanation = isBroken ? explain(recording, flags.all === true) : wholeRun(recording);
  if (flags.json) outObject(explanationJson(explanation));
  else out(printed(format, explanation, result));
  return verdictExit(result);
}

function formatOf({ format, json }: ExplainFlags): Format {
  const known = FORMATS.find((one) => one === format);
  if (known === undefined) {
    throw new UsageError(`--format ${format}: take one of ${FORMATS.join(', ')}.`);
  }
  if (json && known !== 'text') {
    throw new UsageError(`--json is the text as one object; leave it out with --format ${known}.`);
  }
  return known;
}

function printed(format: Format, explanation: Explanation, result: RunResult): string {
  switch (format) {
    case 'text':
      return explanationText(explanation);
    case 'ndjson':
      return explanationNdjson(explanation);
    case 'shiviz':
      return shivizLog(explanation.events, ({ number, what }) => {
        const why = explanation.whys.get(number);
        return harmless(`#${number} ${what}${why === undefined ? '' : ` | ${why}`}`);
      });
    case 'edn':
      return printHistory(historyEvents(result.history ?? []), 'edn').trimEnd();
  }
}

function nothingToExplain(name: string, one: OneRun, result: RunResult): number {
  const { verdict, reason } = result;
  const why = reason === null ? '' : ` (${reason})`;
  note(`${name}: ${verdict}${harmlessBlock(why)}. Only a broken rule can be explained.`);
  return exitWithout(one, result);
}
