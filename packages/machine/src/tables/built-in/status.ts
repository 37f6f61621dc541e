/** The status of the built-in tables, for operators. */
import type { BuiltInStatus } from '../../../../replica/src/index.ts';
import type { AppliedRows } from '../rows/applied-rows.ts';
import { statusOfBacklogs } from './effects.ts';
import { keysIn } from './idempotency-keys.ts';
import { bytesOfBuiltIn, reading } from './tables.ts';

export function builtInStatus(applied: AppliedRows): BuiltInStatus {
  const transaction = reading(applied);
  return {
    keys: keysIn(transaction).size,
    keyBytes: bytesOfBuiltIn(applied, '$keys'),
    effectBytes: bytesOfBuiltIn(applied, '$effects'),
    backlogs: statusOfBacklogs(transaction, applied.head.date),
  };
}
