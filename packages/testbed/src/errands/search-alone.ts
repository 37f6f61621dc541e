/**
 * Tests the config's state machine without a cluster (campaign/solo.ts). Skips a state machine that
 * keeps its state in tables.
 */
import type { UserSystem } from '../../../../sim/src/index.ts';
import type { CampaignOptions, CampaignResult } from '../campaign/campaign.ts';
import { searchWithoutCluster } from '../campaign/solo.ts';
import type { UnitResult } from '../campaign/unit.ts';
import { planOptions, systemOf } from '../config/define.ts';
import { runBundle } from '../config/load.ts';

export interface Searched {
  /** The campaign's result if the search found a failure, or else null. */
  readonly ended: Omit<CampaignResult, 'tally'> | null;
  /** The runs that stopped at a finding which the config lists as `known`. */
  readonly known: readonly UnitResult[];
}

export async function searchAlone(
  options: Pick<CampaignOptions, 'scenarios' | 'root' | 'seeds' | 'config'>,
): Promise<Searched> {
  const known: UnitResult[] = [];
  const config = options.config && (await runBundle(options.config));
  // Skip a state machine with tables: the campaign tests it without a cluster as part of each seed.
  if (!config || !('machine' in config) || planOptions(config).hasTables)
    return { ended: null, known };

  // Load a separate copy of the config. A saved run can be replayed only if no earlier run had
  // changed the config's module-level variables.
  const load = async () => systemOf(await runBundle(options.config!, 'solo')) as UserSystem;
  const onKnown = (result: UnitResult): void => void known.push(result);
  const ended = await searchWithoutCluster({ ...options, known: config.known, onKnown }, load);
  return { ended, known };
}
