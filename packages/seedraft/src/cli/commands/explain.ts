/** `seedraft explain`: explains how a run broke its rule, as text or as a log for other tools. */

import { type RunResult, record } from '../../../../../sim/src/index.ts';
import { printHistory } from '../../../../check/src/index.ts';
import { sanitize, UsageError } from '../../../../support/src/index.ts';
import {
  type Explanation,
  explain,
  explanationJson,
  explanationNdjson,
  explanationText,
  historyEvents,
  inOwnTask,
  shivizLog,
  systemOf,
  verdictExit,
} from '../../../../testbed/src/index.ts';
import type { CliCommand } from '../command.ts';
import { out, outObject } from '../output.ts';
import { addScenarioFlags, addVerboseFlag } from '../shared/scenario-flags.ts';
import {
  addRunArgument,
  compareWithRecorded,
  refuseUnbroken,
  type SelectRunFlags,
  selectRun,
} from '../shared/select-run.ts';
import { assertNoMistake } from './run.ts';

interface ExplainFlags extends SelectRunFlags {
  readonly format: string;
  readonly all?: boolean;
}

const FORMATS = ['text', 'ndjson', 'shiviz', 'edn'] as const;
type Format = (typeof FORMATS)[number];

export function addExplain(program: CliCommand): void {
  program
    .command('explain')
    .description(
      'Reruns a failure and traces the violation back through messages, writes and elections. ' +
        'Prints its cause, the relevant events and the broken rule. Exits with the code of the run.',
    )
    .use(addRunArgument)
    .option(
      '--format <format>',
      'text; ndjson (events with their causes); shiviz (a ShiViz log); edn (a Jepsen history)',
      'text',
    )
    .option('--all', 'show every causal predecessor of the violation, not only the relevant ones')
    .use(addVerboseFlag)
    .use(addScenarioFlags)
    .examples(
      ['explain runs/swarm-seed-17/shrunk', 'why the smallest run fails'],
      ['explain swarm --seed 17', 'without a run folder'],
      ['explain runs/swarm-seed-17 --format shiviz > 17.log', 'to open in ShiViz'],
      ['explain runs/swarm-seed-17 --all --format ndjson', 'for tools: every event that led to it'],
    )
    .runs((name: string, flags: ExplainFlags) => explainRun(name, flags));
}

async function explainRun(name: string, flags: ExplainFlags): Promise<number> {
  const format = parseFormat(flags);
  const one = await selectRun(name, flags, 'explain');
  const { plan, activeConfig } = one;

  // A scenario that documents a known-bad configuration is explained like any other failure.
  const { result, recording } = await inOwnTask(() =>
    record(
      { ...plan, expect: 'pass' },
      {
        record: { history: true },
        own: systemOf(activeConfig.config, one.finding),
        events: one.events,
      },
    ),
  );
  compareWithRecorded(one, result);

  const isBroken = recording.header.violation !== null;
  if (!isBroken && format === 'text') return refuseUnbroken(name, one, result, 'explained');
  const explanation = explain(recording, flags.all === true);
  if (flags.json) outObject(explanationJson(explanation));
  else out(formatExplanation(format, explanation, result, flags.verbose === true));
  assertNoMistake(result);
  return verdictExit(result);
}

function parseFormat({ format, json }: ExplainFlags): Format {
  const known = FORMATS.find((one) => one === format);
  if (known === undefined) {
    throw new UsageError(`--format ${format}: give one of ${FORMATS.join(', ')}.`);
  }
  if (json && known !== 'text') {
    throw new UsageError(`--json cannot be combined with --format ${known}.`);
  }
  return known;
}

function formatExplanation(
  format: Format,
  explanation: Explanation,
  result: RunResult,
  isVerbose: boolean,
): string {
  switch (format) {
    case 'text':
      return explanationText(explanation, isVerbose);
    case 'ndjson':
      return explanationNdjson(explanation);
    case 'shiviz':
      return shivizLog(explanation.events, ({ number, what }) => {
        const why = explanation.whys.get(number);
        return sanitize(`#${number} ${what}${why === undefined ? '' : ` | ${why}`}`);
      });
    case 'edn':
      return printHistory(historyEvents(result.history ?? []), 'edn').trimEnd();
  }
}
