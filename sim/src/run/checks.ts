import { MACHINE_CHECKS } from '../machine/checks.ts';
import { type CheckDefinition, RULE_CHECKS } from '../violations/checks.ts';

/** All checks that have a sub-id, in the order of their rules. */
export const CHECKS: readonly CheckDefinition[] = [
  ...RULE_CHECKS,
  ...MACHINE_CHECKS.map(
    ({ id, definition }) => ({ id, rule: 'MACHINE', kind: 'safety', definition }) as const,
  ),
];
