/** Reads results of the state machine, and turns its refusals into Redis errors. */
import type { KvCommand, KvRefusalCode, KvResult, KvTransact } from '../../../../kv/src/index.ts';
import { Failure } from '../codec/reply.ts';

/** Commands that a transaction can contain. */
export type TransactionCommand = Exclude<KvCommand, KvTransact>;

const REFUSED: Readonly<Partial<Record<KvRefusalCode, string>>> = {
  WRONG_TYPE: 'WRONGTYPE Operation against a key holding the wrong kind of value',
  NOT_AN_INTEGER: 'ERR value is not an integer or out of range',
  OVERFLOW: 'ERR increment or decrement would overflow',
  FULL: 'ERR non scaling filter is full',
};

export function wrongType(): Failure {
  return new Failure(REFUSED.WRONG_TYPE);
}

/** Returns the result if it has one of these statuses, and throws a refusal as a Failure. */
export function expectResult<S extends KvResult['status']>(
  result: KvResult | undefined,
  ...statuses: readonly S[]
): Extract<KvResult, { status: S }> {
  if (result !== undefined && (statuses as readonly string[]).includes(result.status)) {
    return result as Extract<KvResult, { status: S }>;
  }
  if (result?.status === 'refused') {
    throw new Failure(REFUSED[result.code] ?? `ERR ${result.reason}`);
  }
  throw new Error(`invariant broken: ${statuses.join(' or ')} was answered by ${result?.status}`);
}
