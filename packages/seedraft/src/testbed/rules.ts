/** Definitions of all rules, for --help and for descriptions of failures. */
import {
  LINEARIZABILITY,
  LIVENESS_RULES,
  type RecordingHeader,
  RULES,
  type RunResult,
} from 'seedraft/sim';

interface Definition {
  readonly id: string;
  readonly name: string;
  readonly definition: string;
}

/** S1..S29, LIN, L1..L7, in this order. */
export const RULE_DEFINITIONS: readonly Definition[] = [
  ...RULES.map((rule) => rule.definition),
  LINEARIZABILITY,
  ...LIVENESS_RULES,
];

/** Further reasons for which a run can fail. */
const OTHERS: readonly Definition[] = [
  {
    id: 'EXPECT',
    name: 'What the scenario expects',
    definition:
      'A scenario that documents a known-bad configuration must show the violation it names.',
  },
  {
    id: 'determinism',
    name: 'Determinism',
    definition: 'The same plan gives the same events, byte for byte, whatever ran before it.',
  },
];

export const ruleDefinition = (id: string): Definition | undefined =>
  [...RULE_DEFINITIONS, ...OTHERS].find((rule) => rule.id === id);

/**
 * The definition of a broken rule: a built-in one, or one of the user's protocol, which has only a
 * name.
 */
export function brokenRule({
  rule,
  definition,
}: Pick<RunResult, 'rule' | 'definition'>): Definition | undefined {
  if (rule === null) return undefined;
  const own = definition === undefined ? undefined : { id: rule, name: '', definition };
  return ruleDefinition(rule) ?? own;
}

/** The same for a recorded run. */
export function recordedRule({ rule, protocol }: RecordingHeader): Definition | undefined {
  const definition = protocol?.definition ?? undefined;
  return brokenRule({ rule, ...(definition !== undefined && { definition }) });
}

const PLACE = new Map(RULE_DEFINITIONS.map(({ id }, place) => [id, place]));

/** Sorts ids in the order of the definitions, with unknown ones last. */
export function compareRules(a: string, b: string): number {
  return (PLACE.get(a) ?? PLACE.size) - (PLACE.get(b) ?? PLACE.size);
}
