/** Gives a finding of a search for races a short run of its own, in a run folder. */
import { type Plan, type RaceFinding, run } from 'seedraft/sim';
import { UsageError } from '#support/exit-codes';
import { commandLine, shownPath } from '#support/shell';
import { systemOf } from '../config/define.ts';
import type { ActiveConfig } from '../config/load.ts';
import { drawFailure } from '../report/write.ts';
import { writeRunFolder } from '../run-folder/write.ts';

export interface SavedRace {
  /** As its run folder shows it, if it has one. */
  readonly finding: RaceFinding;
  readonly folder: string | null;
  readonly hash: string | null;
  /** The command that shows it again. */
  readonly replay: string;
  /** The report page, or the command that creates it. */
  readonly picture: string | null;
  /** Why there is no run folder. */
  readonly note: string | null;
}

export function saveRace(
  search: Plan,
  found: RaceFinding,
  out: string,
  { config, bundle, words }: ActiveConfig,
): SavedRace {
  const own = systemOf(config);
  const again = commandLine('races', '--seed', search.seed, ...words);
  const unsaved = { finding: found, folder: null, hash: null, replay: again, picture: null };
  const { kind, step } = found.race;
  const scenario = `races ${found.name}${kind === 'twice' || kind === 'pair' ? '' : ` ${kind}`}`;

  // Caches and pools are in another state without the races before it, which shifts statements.
  for (const races of [found.race, { kind, step }, { kind, step, afterOthers: true }]) {
    const plan = { ...search, scenario, races };
    const result = run(plan, { own, record: { choices: true, history: true } });
    const [finding] = result.races?.findings ?? [];
    if (finding === undefined || result.rule === null) continue;
    try {
      const folder = shownPath(writeRunFolder(out, { source: 'races', plan, result, bundle }));
      const replay = commandLine('replay', folder, ...words);
      const picture = drawFailure(
        folder,
        [{ name: 'raw', plan, replay }],
        result.events,
        own,
        words,
      );
      const note = result.unrepeatable ?? null;
      return {
        finding: { ...finding, alsoIn: found.alsoIn },
        folder,
        hash: result.hash,
        replay,
        picture,
        note,
      };
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      return { ...unsaved, note: error.message };
    }
  }
  return {
    ...unsaved,
    note: 'the same search did not find it a second time, so something in the programs is not deterministic',
  };
}
