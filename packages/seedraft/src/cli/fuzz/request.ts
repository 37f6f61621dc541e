/** Turns the arguments of `seedraft fuzz` into a validated request. */
import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import path from 'node:path';
import { shownPath, TOP, UsageError } from '../../../../support/src/index.ts';
import type { PublishFlags } from '../../../../testbed/src/index.ts';
import {
  assertWritable,
  type FuzzRequest,
  fullSeedsOf,
  locateConfig,
  seedsOfShard,
  type Threads,
} from '../../../../testbed/src/index.ts';
import { parseWorkers, shardOf } from '../shared/arguments.ts';
import { prepareJunit } from '../shared/publish.ts';
import type { ScenarioFlags, UntestedFlag } from '../shared/scenario-flags.ts';
import { assertNoConflicts, type SteeringFlags } from '../shared/steering-flags.ts';
import { CAMPAIGN_SECONDS, parseTime } from '../shared/time.ts';

export interface FuzzFlags extends PublishFlags, ScenarioFlags, SteeringFlags, UntestedFlag {
  readonly seeds?: string;
  readonly for?: string;
  readonly workers?: string;
  readonly unitTimeout: string;
  readonly shard?: string;
  readonly out: string;
  readonly root: string;
  readonly shrink?: boolean;
}

/** The parsed arguments, validated before anything runs. */
export interface Request extends FuzzRequest {
  readonly forMilliseconds: number;
  /** For a plain `fuzz` of a user's config: the seeds that run however slow the host is. */
  readonly minSeeds?: number;
  readonly unitMilliseconds: number;
  readonly workers: number;
  readonly startMilliseconds?: number;
  readonly flags: FuzzFlags;
}

/** Given in place of a scenario, this name selects the config that simulates seedraft's server. */
const MEMBERS = 'members';

/** Lets many scenarios, too, reach several seeds. */
const campaignTime = (scenarios: number): string => `${Math.max(CAMPAIGN_SECONDS, scenarios)}s`;

export async function readRequest(
  given: readonly string[],
  flags: FuzzFlags,
  threads: Threads,
): Promise<Request> {
  const began = performance.now();
  assertNoConflicts(flags);
  const shard = shardOf(flags.seeds, flags.shard);
  if (flags.root === 'random' && shard.count > 1 && flags.results !== undefined) {
    throw new UsageError(
      '--root random would give each shard another root, and their results could not be merged. Give all shards one new root, such as the number of the CI run: --root night-417',
    );
  }
  const isMembers = given[0] === MEMBERS && !existsSync(MEMBERS);
  const names = isMembers ? given.slice(1) : given;
  const members = path.join(TOP, 'packages/chaos/dist/members/config.js');
  const isOpenEnded = flags.seeds === undefined;
  const bundled = await locateConfig(isMembers ? shownPath(members) : flags.config);
  // Start a simulator thread early, unless the config seems to import `seedraft/programs`. Such a
  // config simulates whole Node programs, which need a different kind of thread. A wrong guess only
  // costs time.
  if (!bundled.bundle?.text.includes('seedraft/programs')) threads.at(0);
  const survey = await threads.ask('survey', { ...bundled, names });
  if (survey.bundle?.attachments) threads.usePrograms(survey.bundle.attachments);
  const time = flags.for ?? (isOpenEnded ? campaignTime(survey.scenarios.length) : null);
  // A longer --for is judged alike, so that the verdict of a CI job does not depend on its host.
  const isLong =
    flags.for === undefined || parseTime('--for', flags.for) >= CAMPAIGN_SECONDS * 1000;
  const isPlain = isOpenEnded && isLong && survey.bundle !== null && !isMembers;

  const request = {
    ...survey,
    shard,
    seeds: seedsOfShard(shard),
    isOpenEnded,
    forMilliseconds: time === null ? Infinity : parseTime('--for', time),
    ...(isPlain && { minSeeds: fullSeedsOf(survey.judged) }),
    unitMilliseconds:
      flags.unitTimeout === '0' ? Infinity : parseTime('--unit-timeout', flags.unitTimeout),
    workers: parseWorkers(flags.workers),
    ...(flags.workers === undefined && { startMilliseconds: performance.now() - began }),
    root: flags.root === 'random' ? randomBytes(6).toString('hex') : flags.root,
    flags,
  };

  assertWritable(flags.out);
  prepareJunit(flags);
  return request;
}
