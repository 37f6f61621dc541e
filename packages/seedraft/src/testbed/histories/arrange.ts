/** Puts the keys of operations where the model has them. */
import { hasKeys, joinKeys, mayHaveKeys, type Operation, splitKeys } from 'seedraft/check';
import { UsageError } from '../../support/exit-codes.ts';
import type { ModelChoice } from './models.ts';

/**
 * `keyed`: whether each value is `[key value]`; undefined: if reads say so. Throws UsageError if
 * that is impossible.
 */
export function arrange(
  operations: readonly Operation[],
  { keys }: ModelChoice,
  keyed: boolean | undefined,
): readonly Operation[] {
  const isBeside = operations[0]?.key !== undefined;
  if (keys === 'many' || (keys === 'own' && !keyed) || (isBeside && keys === 'beside'))
    return operations;
  if (isBeside) return joinKeys(operations);
  if (keys === 'inside')
    return mayHaveKeys(operations) ? joinKeys(splitKeys(operations)) : operations;
  if (keyed && !mayHaveKeys(operations)) {
    throw new UsageError('--keyed: not every invocation has a value of the form [key value].');
  }
  return (keyed ?? hasKeys(operations)) ? splitKeys(operations) : operations;
}
