/** Moves the keys of operations to where the model expects them. */
import {
  hasKeys,
  joinKeys,
  mayHaveKeys,
  type Operation,
  splitKeys,
} from '../../../check/src/index.ts';
import { UsageError } from '../../../support/src/index.ts';
import type { ModelChoice } from './models.ts';

/**
 * Returns the operations in the model's form. `keyed` says whether each value is `[key value]`; if
 * it is undefined, the reads decide. Throws UsageError if the values cannot have that form.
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
