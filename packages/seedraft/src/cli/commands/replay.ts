/**
 * `seedraft replay`: repeats a recorded run, and compares its events and its hash with the
 * recording.
 */

import pc from 'picocolors';
import type { RunResult } from 'seedraft/sim';
import { EXIT } from '#support/exit-codes';
import { commandLine, shownPath } from '#support/shell';
import { systemOf } from '#testbed/config/define';
import { findConfig, subjectOf } from '#testbed/config/load';
import { recordFailure } from '#testbed/report/record-run';
import { wrap } from '#testbed/reporters/layout';
import { runWithStory } from '#testbed/reporters/recent-events';
import { runJson, runText } from '#testbed/reporters/run';
import { type RunFolder, readRunFolder } from '#testbed/run-folder/read';
import { CHOICE_BYTES, choiceBytes } from '#testbed/run-folder/record';
import type { CliCommand } from '../command.ts';
import { out, outObject } from '../output.ts';
import { addScenarioFlags, addVerboseFlag, type ScenarioFlags } from '../shared/scenario-flags.ts';
import { verdictExit } from './run.ts';

interface ReplayFlags extends ScenarioFlags {
  readonly trace?: boolean;
}

export function addReplay(program: CliCommand): void {
  program
    .command('replay')
    .description(
      'Reruns a recorded run and compares every event with the recording. Writes nothing. Refuses ' +
        'a folder that is incomplete or comes from another version, build or config.',
    )
    .argument('<folder>', 'a run folder')
    .option('--trace', 'print every event')
    .use(addVerboseFlag)
    .use(addScenarioFlags)
    .examples(
      ['replay runs/swarm-seed-17', 'the same failure again, event for event'],
      ['replay runs/swarm-seed-17 --trace > trace.txt', 'all that happened before it'],
    )
    .runs((folder: string, flags: ReplayFlags) => replay(folder, flags));
}

interface Agreement {
  readonly agrees: boolean;
  readonly message: string;
}

function agreementOf({ choices, record }: RunFolder, result: RunResult): Agreement {
  const now = choiceBytes(result.choices);
  const shorter = Math.min(choices.length, now.length);
  let same = 0;
  while (same < shorter && choices[same] === now[same]) same += 1;
  if (same < Math.max(choices.length, now.length)) {
    // Events are numbered from 0, as in a trace.
    const event = Math.floor(same / CHOICE_BYTES);
    const message = `event #${event} differs from the recorded one (recorded ${record.events} events, now ${result.events})`;
    return { agrees: false, message };
  }

  if (result.hash !== record.hash) {
    const message = `all ${result.events} events are the same, but the hash is ${result.hash}, recorded ${record.hash}`;
    return { agrees: false, message };
  }
  if (result.verdict !== record.verdict || result.rule !== record.rule) {
    const message = `all ${result.events} events are the same, but the verdict is ${result.rule ?? result.verdict}, recorded ${record.rule ?? record.verdict}`;
    return { agrees: false, message };
  }
  return { agrees: true, message: `hash ${result.hash} agrees over all ${result.events} events` };
}

async function replay(path: string, flags: ReplayFlags): Promise<number> {
  const activeConfig = await findConfig(flags.config);
  const { config, bundle, words } = activeConfig;
  const kept = readRunFolder(path, bundle);

  const own = systemOf(config);
  const { result, story } = runWithStory(kept.plan, own, { trace: flags.trace === true });
  const { agrees, message } = agreementOf(kept, result);

  const folder = shownPath(path);
  const again = commandLine('replay', folder, ...words);
  const subject = subjectOf(activeConfig);
  const report = { plan: kept.plan, subject, result, story, folder, replay: again };
  if (flags.json) outObject({ ...runJson(report), agrees, agreement: message });
  else {
    const isVerbose = flags.verbose === true;
    const diagnosis = recordFailure(kept.plan, result, own)?.header.diagnosis;
    // The user has just named the folder.
    const shown =
      result.verdict === 'pass' ? { ...report, folder: null } : { ...report, diagnosis };
    out(runText(shown, isVerbose));
    if (!agrees) out(wrap(pc.red(`NOT the recorded run: ${message}`)));
    else if (isVerbose || result.verdict !== 'pass') out(wrap(pc.green(`replayed: ${message}`)));
  }
  return agrees ? verdictExit(result) : EXIT.nondeterminism;
}
