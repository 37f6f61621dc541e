/** Formats the summary of what a passing campaign has tested. */
import { bold, sanitizeLine } from '../../../support/src/index.ts';
import type { CampaignTally } from '../campaign/tally.ts';
import { mostFrequent, plural } from './layout.ts';

/** The summary of a campaign that ran until its time limit, without `--seeds`. */
export interface Overview {
  /** The command that repeats one of the runs. */
  readonly replay: string;
  /** A message for each fault, rule, message type and rare situation that no seed has reached. */
  readonly gaps: readonly string[];
  /** The time ran out before the seeds of a full campaign. */
  readonly isShort: boolean;
}

export function overviewLines(
  { exercised, simulatedMicros, acknowledged }: CampaignTally,
  { replay, gaps }: Overview,
  isVerbose: boolean,
): string[] {
  const seconds = plural(Math.round(simulatedMicros / 1e6), 'second');
  const operations = plural(acknowledged, 'acknowledged operation');
  const injected = Object.entries(exercised.tried?.faults ?? {});
  const missed = isVerbose
    ? gaps
    : [`${plural(gaps.length, 'kind')} of faults, messages, rules and situations (--verbose)`];
  return [
    row('Simulated:', `${seconds}, ${operations}`),
    row('Faults:', mostFrequent(injected) || 'none'),
    ...(gaps.length === 0 ? [] : missed.map((gap) => row('Not reached:', gap))),
    `${label('Replay one:')}${replay}`,
  ];
}

export function triedLines({ exercised: { tried }, units }: CampaignTally): string[] {
  if (tried === undefined) return [];
  const { clusters, steps, faults, leaderChanges } = tried;
  const struck = Object.values(faults).reduce((sum, count) => sum + count, 0);
  // Services need not form a cluster.
  const noun = leaderChanges === undefined && clusters === units ? 'run' : 'cluster';
  const parts = [plural(clusters, noun), plural(steps, 'step'), plural(struck, 'fault')];
  if (leaderChanges !== undefined) parts.push(`${plural(leaderChanges, 'change')} of leader`);
  return [row('Tried:', parts.join(', '))];
}

const label = (text: string): string => bold(text.padEnd(13));
const row = (name: string, text: string): string => label(name) + sanitizeLine(text);
