/** The record that describes a campaign: its code, its scenarios, and what it is held to. */
import { hash } from 'node:crypto';
import { buildIdentity } from '../../../support/src/index.ts';
import type { Survey } from '../errands/survey.ts';
import type { CampaignLine } from './line.ts';

export const CORPUS_FORMAT = 3;
/** It has only the lines `campaign` and `seeds`. */
export const FORMAT_WITHOUT_SHARDS = 2;

export const digest = (data: string | Uint8Array): string => hash('sha256', data).slice(0, 16);

/** Hashing the build takes time, and only records in a file can meet those of another one. */
const THIS_BUILD = { version: '', commit: '', build: '' };

/** `learned` has the seeds of `--steer`, by scenario. */
export function campaignLine(
  survey: Survey & { readonly root: string },
  isStored: boolean,
  learned: readonly (readonly string[])[] = [],
): CampaignLine {
  const { bundle, root, expected, known, waive, judged, warnings, calmTails } = survey;
  const identity = {
    ...(isStored ? buildIdentity() : THIS_BUILD),
    root,
    config: bundle?.hash ?? null,
    scenarios: survey.scenarios.map(({ file, text }, index) => ({
      file,
      hash: digest([text, ...(learned[index] ?? [])].join('\n')),
      leavesAllToTheSeed: survey.areRandom[index]!,
    })),
    expected,
  };
  return {
    corpus: CORPUS_FORMAT,
    type: 'campaign',
    id: identityHash(identity),
    ...identity,
    configFile: bundle?.file ?? null,
    known,
    waive,
    judged,
    warnings,
    calmTails,
  };
}

/**
 * Hashes what determines the result of a seed, apart from the files that programs read. The commit
 * is left out, since two checkouts with the same code give the same results.
 */
export function identityHash({
  version,
  build,
  root,
  config,
  scenarios,
  expected,
}: Pick<CampaignLine, 'version' | 'build' | 'root' | 'config' | 'scenarios' | 'expected'>): string {
  return digest(JSON.stringify([version, build, root, config, scenarios, expected]));
}
