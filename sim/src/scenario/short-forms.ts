/**
 * Expands the shorthands for a partition in scenario files, such as `isolate: n1`, and replaces the
 * word `others` by the members that no group names.
 */
import { MEMBER_NAME, TARGET_WORDS } from '../faults/target.ts';
import type { FaultPlan, Plan } from '../plan/plan.ts';

/** `isolate: n1` stands for `partition: { around: n1 }`. */
export const ISOLATE = 'isolate';
export const OTHERS = 'others';

const isTarget = (value: unknown): boolean =>
  typeof value === 'string' &&
  (MEMBER_NAME.test(value) || [...TARGET_WORDS, 'self', 'peer'].includes(value));

/** Expands a short form, such as `partition: n1` or a list of members, into parameters. */
export function partitionOf(value: unknown): Record<string, unknown> {
  if (!Array.isArray(value)) return isTarget(value) ? { around: value } : { shape: value };
  if (value.length > 1 && value.some(Array.isArray))
    return { groups: value.map((group) => [group].flat()) };
  const side: unknown[] = value.flat();
  return side.length === 1 ? { around: side[0] } : { groups: [side, [OTHERS]] };
}

/**
 * Replaces `others` in partitions by member names. A partition with a `trigger` is skipped, since
 * its members are resolved during the run.
 */
export function withOthersNamed(plan: Plan): Plan {
  const groupsOf = ({ fault, trigger, parameters }: FaultPlan): string[][] =>
    (fault === 'partition' && trigger === undefined && (parameters.groups as string[][])) || [];
  const hasOthers = (planned: FaultPlan): boolean => groupsOf(planned).flat().includes(OTHERS);
  if (!plan.faults.some(hasOthers)) return plan;

  const faults = plan.faults.map((planned) => {
    if (!hasOthers(planned)) return planned;
    const named = groupsOf(planned).flat();
    const others = plan.members.map(({ name }) => name).filter((name) => !named.includes(name));
    const sides = groupsOf(planned)
      .map((group) => group.flatMap((name) => (name === OTHERS ? others : name)))
      .filter((group) => group.length > 0);
    // A list of all members leaves no other side, so each of them is cut off from the rest.
    const groups = sides.length > 1 ? sides : sides.flat().map((name) => [name]);
    return { ...planned, parameters: { ...planned.parameters, groups } };
  });
  return { ...plan, faults };
}
