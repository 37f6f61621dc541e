/** Builds the violation that is thrown when a member's storage fails one of its checks. */
import type { CheckId } from '../violations/checks.ts';
import { msg, ref } from '../violations/text.ts';
import { type Violation, violated } from '../violations/violation.ts';
import type { DiskHost } from './disk.ts';

/** The member whose store is audited. */
export type Audited = Pick<DiskHost, 'name' | 'auditsAll'>;

export function storeViolation({ name }: Audited, check: CheckId, what: string): Violation {
  return violated(check, msg`${name === undefined ? 'the store' : ref.store(name)} ${what}`);
}
