/** Definitions of all rules, for --help and for descriptions of failures. */
import {
  ARCHIVE_RULE,
  CHECKS,
  type CheckDefinition,
  LINEARIZABILITY,
  LIVENESS_RULES,
  type RecordingHeader,
  RULES,
  type RunResult,
  TABLE_RULES,
} from '../../../sim/src/index.ts';

interface Definition {
  readonly id: string;
  readonly name: string;
  readonly definition: string;
  /** Set for a check that has a sub-id. */
  readonly kind?: CheckDefinition['kind'];
}

/** S1..S34, LIN, L1..L9, in this order. */
export const RULE_DEFINITIONS: readonly Definition[] = [
  ...RULES.map((rule) => rule.definition),
  ...TABLE_RULES,
  ARCHIVE_RULE,
  LINEARIZABILITY,
  ...LIVENESS_RULES,
];

/** Further reasons for which a run can fail. */
const OTHERS: readonly Definition[] = [
  {
    id: 'DRIVER',
    name: "Your driver's duties",
    definition:
      'A driver carries out the effects of the core, and starts it again with what it has stored.',
  },
  {
    id: 'MACHINE',
    name: "Your machine's contract",
    definition: 'A machine of `defineMachine` keeps its invariants, and is deterministic.',
  },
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
 * The definition of what a run broke: a check with a sub-id, a built-in rule, or a rule of the
 * user's protocol, which has only a name.
 */
export function brokenRule({
  rule,
  check,
  definition,
}: Pick<RunResult, 'rule' | 'check' | 'definition'>): Definition | undefined {
  if (rule === null) return undefined;

  const failed = CHECKS.find(({ id }) => id === check);
  if (failed !== undefined) {
    const { id, kind } = failed;
    const name = `${failed.name ?? ruleDefinition(rule)!.name}${kind === 'efficiency' ? ' (efficiency)' : ''}`;
    return { id, name, definition: failed.definition, kind };
  }

  const known = ruleDefinition(rule);
  return definition === undefined ? known : { id: rule, name: '', ...known, definition };
}

/** Like `brokenRule`, for a recorded run. */
export function recordedRule({ rule, check, protocol }: RecordingHeader): Definition | undefined {
  const definition = protocol?.definition ?? undefined;
  return brokenRule({
    rule,
    ...(check !== undefined && { check }),
    ...(definition !== undefined && { definition }),
  });
}

/** The JSON keys for a check with a sub-id. Both are null for other failures. */
export function checkJson({
  check,
}: {
  readonly check?: string;
}): Record<'check' | 'checkKind', string | null> {
  return { check: check ?? null, checkKind: CHECKS.find(({ id }) => id === check)?.kind ?? null };
}

const RULE_ORDER = new Map(RULE_DEFINITIONS.map(({ id }, index) => [id, index]));

/** Sorts ids in the order of the definitions, with unknown ones last. */
export function compareRules(a: string, b: string): number {
  return (RULE_ORDER.get(a) ?? RULE_ORDER.size) - (RULE_ORDER.get(b) ?? RULE_ORDER.size);
}
