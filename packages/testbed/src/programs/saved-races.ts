/**
 * Saves a finding of a search for races in a run folder. Its run is the search up to the end of its
 * race, so nothing has to run again.
 */
import type { Plan, RaceFinding, RunResult } from '../../../../sim/src/index.ts';
import { commandLine, shownPath, UsageError } from '../../../support/src/index.ts';
import type { ActiveConfig } from '../config/load.ts';
import { CHOICE_BYTES } from '../run-folder/record.ts';
import { writeRunFolder } from '../run-folder/write.ts';

export interface SavedRace {
  readonly finding: RaceFinding;
  readonly folder: string | null;
  readonly hash: string | null;
  /** This command shows the finding again. */
  readonly replay: string;
  /** Says why there is no run folder. */
  readonly note: string | null;
}

function resultUpTo({ end, headline }: RaceFinding, whole: RunResult): RunResult {
  const { operations, ...position } = end;
  return {
    ...whole,
    ...position,
    verdict: 'violation',
    rule: 'RACE',
    sentence: headline,
    reason: null,
    choices: whole.choices!.slice(0, (end.events * CHOICE_BYTES) / Int32Array.BYTES_PER_ELEMENT),
    history: whole.history!.slice(0, operations),
  };
}

/** `whole` is the result of the search, with its choices and its history. */
export function saveRaces(
  search: Plan,
  whole: RunResult,
  out: string,
  { bundle, words }: ActiveConfig,
): SavedRace[] {
  const findings = whole.races?.findings ?? [];
  if (findings.length === 0) return [];
  // The files and the replies of the whole search include those of each of its beginnings.
  const attached = bundle!.attachments!.of(search);
  const shared = { ...bundle!, attachments: { of: () => attached } };

  return findings.map((finding) => {
    const { kind, step, partner } = finding.race;
    const scenario = `races ${finding.name}${kind === 'twice' || kind === 'pair' ? '' : ` ${kind}`}`;
    const plan = {
      ...search,
      scenario,
      races: { kind, step, ...(partner && { partner }), afterOthers: true },
    };
    const result = resultUpTo(finding, whole);
    try {
      const kept = { source: 'races', plan, result, bundle: shared };
      const folder = shownPath(writeRunFolder(out, kept));
      const replay = commandLine('replay', folder, ...words);
      return { finding, folder, hash: result.hash, replay, note: null };
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      const only = search.raceStep === undefined ? [] : ['--step', search.raceStep];
      const replay = commandLine('races', '--seed', search.seed, ...only, ...words);
      return { finding, folder: null, hash: null, replay, note: error.message };
    }
  });
}
