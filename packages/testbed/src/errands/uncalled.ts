/**
 * Finds untested functions in separate runs, which cannot affect the campaign's hash or exit code.
 */
import { run, scenarioToPlan, withConsole } from '../../../../sim/src/index.ts';
import type { SampledRun } from '../campaign/sample.ts';
import { subjectOfConfig, systemOf } from '../config/define.ts';
import { loadScenario } from '../scenarios.ts';
import type { Survey } from './survey.ts';

const FUNCTIONS_SHOWN = 8;

/** Repeats a few runs of a protocol, and names the functions that none of them has called. */
export async function uncalledNote(
  request: Survey,
  sample: readonly SampledRun[],
  showsAll: boolean,
): Promise<string[]> {
  if (sample.length === 0) return [];
  // A config may refuse to be loaded again, or have syntax that the parser does not know.
  const names = await uncalledIn(request, sample).catch(() => []);
  if (names.length === 0) return [];
  const shown = showsAll ? names : names.slice(0, FUNCTIONS_SHOWN);
  const more =
    names.length > shown.length ? `, and ${names.length - shown.length} more (--verbose)` : '';
  return [
    `functions that were never called in ${sample.length} sampled seeds: ${shown.join(', ')}${more}`,
  ];
}

async function uncalledIn(
  { bundle, scenarios }: Survey,
  sample: readonly SampledRun[],
): Promise<string[]> {
  const { loadMarked } = await import('../config/marked-bundle.ts');
  const { config, uncalled } = await loadMarked(bundle!.module);
  for (const { unit, seed } of sample) {
    const plan = scenarioToPlan(
      loadScenario(scenarios[unit % scenarios.length]!),
      seed,
      subjectOfConfig(config),
    );
    const { verdict } = withConsole(
      () => true,
      () => run(plan, { own: systemOf(config) }),
    );
    // This run passed in the campaign. If it fails now, the instrumented copy behaves differently.
    if (verdict !== 'pass' || uncalled().length === 0) return [];
  }
  return uncalled();
}
