/** What a campaign that passed has done, if the time and not the user has chosen its seeds. */
import pc from 'picocolors';
import { KNOB_CLASSES } from 'seedraft/sim';
import { sanitizeLine } from '#support/escape';
import type { CampaignTally } from '../campaign/tally.ts';
import { mostFrequent, plural } from './layout.ts';

export interface Overview {
  /** The command that repeats one of the runs. */
  readonly replay: string;
  /** A message for each fault, rule, message type and rare situation that no seed has reached. */
  readonly gaps: readonly string[];
}

export function overviewLines(
  { faults, simulatedMicros, events, acknowledged }: CampaignTally,
  { replay, gaps }: Overview,
  isVerbose: boolean,
): string[] {
  const seconds = plural(Math.round(simulatedMicros / 1e6), 'second');
  const operations = plural(acknowledged, 'acknowledged operation');
  // Settings and the loss rates of a whole run are counted like faults, but do not strike.
  const injected = Object.entries(faults)
    .filter(([name]) => !(KNOB_CLASSES as readonly string[]).includes(name))
    .map(([name, count]): [string, number] => [name.replace(/:.*/, ''), count]);
  const missed = isVerbose
    ? gaps
    : [`${plural(gaps.length, 'kind')} of faults, messages, rules and situations (--verbose)`];
  return [
    row('Simulated:', `${seconds}, ${plural(events, 'event')}, ${operations}`),
    row('Faults:', mostFrequent(injected) || 'none'),
    ...(gaps.length === 0 ? [] : missed.map((gap) => row('Not reached:', gap))),
    `${label('Replay one:')}${replay}`,
  ];
}

const label = (text: string): string => pc.bold(text.padEnd(13));
const row = (name: string, text: string): string => label(name) + sanitizeLine(text);
