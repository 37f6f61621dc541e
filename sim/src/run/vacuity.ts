/**
 * The vacuity guard. A campaign has not tested a fault class, a rule, a message type or a
 * `sometimes` point that never occurred. Over enough seeds, each such gap fails the campaign.
 */

import { FAULT_CLASSES } from '../faults/index.ts';
import { LINEARIZABILITY } from '../properties/history.ts';
import { RULES } from '../properties/index.ts';
import { MESSAGE_TYPES } from '../properties/rulebook.ts';
import { SOMETIMES } from '../properties/sometimes.ts';
import { classesFor } from '../protocol/fault-classes.ts';
import { type Protocol, RECOVERS, WRITES } from '../protocol/protocol.ts';
import { LIVENESS_RULES } from '../raft/liveness.ts';

/** The number of runs from which gaps count. */
export const VACUITY_RUNS = 64;

type Counts = Readonly<Record<string, number>>;

/** The number of occurrences in all runs of a campaign. */
export interface CampaignCounts {
  readonly faults: Counts;
  readonly rules: Counts;
  readonly messages: Counts;
  readonly sometimes: Counts;
}

/** Names that must occur. */
export interface Expected {
  readonly faults: readonly string[];
  readonly rules: readonly string[];
  readonly messages: readonly string[];
  readonly sometimes: readonly string[];
  /** For a protocol: the faults that it excludes. */
  readonly without?: readonly string[];
}

/** Only situations draw these faults, and only for the built-in store. */
const OF_SITUATIONS = ['reboots', 'interrupt'];

/** All names, for campaigns with all shipped scenarios. */
export const EVERYTHING: Expected = {
  faults: [...FAULT_CLASSES, ...OF_SITUATIONS],
  rules: [...RULES.map(({ definition }) => definition.id), LINEARIZABILITY.id].concat(
    // Only scenarios with `steady` check L10.
    LIVENESS_RULES.map(({ id }) => id).filter((id) => id !== 'L10'),
  ),
  // A campaign need not have sent a `Receipt` message, since only the few seeds with slow links do.
  messages: MESSAGE_TYPES.filter((type) => type !== 'Receipt'),
  sometimes: SOMETIMES,
};

/**
 * Only the built-in store has a reference model (S28), and only its state can be put on disk by a
 * seed. By default, no other machine gets `reboots` or `interrupt`. Only with tables does it get a
 * drill, which checks L8 and L9.
 */
export const EXPECTED_OF_MACHINE: Expected = {
  ...EVERYTHING,
  faults: EVERYTHING.faults.filter(
    (name) => !['state-on-disk', 'state-rot', ...OF_SITUATIONS].includes(name),
  ),
  rules: EVERYTHING.rules.filter((id) => !['S28', 'L8', 'L9'].includes(id)),
  sometimes: EVERYTHING.sometimes.filter((point) => !point.endsWith('with the default settings')),
};

/** Faults that need a write to act on. */
const OF_WRITES = /^(crash:|disk-|fsync-|bit-rot)/;

/** The classes of faults that could have occurred, and never did. */
export function missingFaults(counts: CampaignCounts, { faults, without }: Expected): string[] {
  const isDiskless = without !== undefined && !counts.sometimes[WRITES];
  return faults.filter((name) => !counts.faults[name] && !(isDiskless && OF_WRITES.test(name)));
}

/** Something that should have occurred in a campaign, and never did. */
export interface Gap {
  readonly kind: 'fault' | 'rule' | 'message' | 'moment';
  readonly name: string;
  readonly sentence: string;
}

/** Returns the gaps in the order of `expected`. */
export function namedGaps(counts: CampaignCounts, expected: Expected): Gap[] {
  const missing = (names: readonly string[], of: Counts): string[] =>
    names.filter((name) => (of[name] ?? 0) === 0);
  const gaps = (kind: Gap['kind'], names: string[], textOf: (name: string) => string): Gap[] =>
    names.map((name) => ({ kind, name, sentence: textOf(name) }));
  return [
    ...gaps('fault', missingFaults(counts, expected), (name) => `the fault ${name} never occurred`),
    ...gaps('rule', missing(expected.rules, counts.rules), (id) => {
      const met = antecedent(id);
      const why = met === null ? '' : `: the cases that it checks (${met}) never occurred`;
      return `rule ${id} was never put to the test${why}`;
    }),
    ...gaps(
      'message',
      missing(expected.messages, counts.messages),
      (type) => `no member ever handled a message of type ${type}`,
    ),
    ...gaps('moment', missing(expected.sometimes, counts.sometimes), (one) => `never seen: ${one}`),
  ];
}

/** Returns one message for each gap. */
export const vacuityGaps = (counts: CampaignCounts, expected: Expected = EVERYTHING): string[] =>
  namedGaps(counts, expected).map(({ sentence }) => sentence);

/**
 * The expected occurrences for a user's protocol: every applicable class of faults, each of its
 * rules, each of its messages.
 */
export function expectedOf(protocol: Protocol): Expected {
  const { rules = [], model, recovers, messages, without = [] } = protocol;
  return {
    faults: [...classesFor(protocol)],
    rules: [
      // Which of several built-in rules are on shows only in a run.
      ...rules.flatMap(({ name, definitionOf }) => (definitionOf ? [] : name)),
      ...(model === undefined ? [] : [LINEARIZABILITY.id]),
      ...(recovers === undefined ? [] : [RECOVERS]),
    ],
    messages,
    sometimes: [],
    without,
  };
}

/** Returns the antecedent of a built-in rule, or null for a user's rule. */
function antecedent(id: string): string | null {
  const all = [...RULES.map((rule) => rule.definition), LINEARIZABILITY, ...LIVENESS_RULES];
  return all.find((definition) => definition.id === id)?.antecedent ?? null;
}
