/**
 * A worker thread that hunts one bug with all scenarios of `seedraft fuzz members`, also the rare
 * ones. It posts the first rule that broke, or null if none did.
 */
import { parentPort, workerData } from 'node:worker_threads';
import { LONG_SCENARIOS, SHORT_SCENARIOS } from '../../packages/chaos/src/members/scenarios.ts';
import { membersWith } from './members.ts';
import type { Planted } from './mutant.ts';

export interface MembersHunt {
  readonly bug: Planted;
  readonly seeds: number;
}

export interface MembersFinding {
  readonly rule: string;
  readonly where: string;
}

async function hunt({ bug, seeds }: MembersHunt): Promise<MembersFinding | null> {
  const play = await membersWith(bug);
  for (let seed = 1; seed <= seeds; seed += 1) {
    for (const scenario of [...LONG_SCENARIOS, ...SHORT_SCENARIOS]) {
      const { result } = await play(scenario, seed);
      if (result.verdict === 'pass') continue;
      return { rule: result.rule ?? result.verdict, where: `${scenario.name}, seed ${seed}` };
    }
  }
  return null;
}

parentPort!.postMessage(await hunt(workerData as MembersHunt));
