/**
 * Lists the commands that can never make the state larger. They are accepted while the state is at
 * its limit, so that clients can free space: deletions, expiries, reads (which are commands inside
 * batches), and transactions of only these. Compare-and-delete is such a transaction.
 */
import type { KvCommand } from '../contract/command.ts';

const NEVER_GROWING: ReadonlySet<unknown> = new Set<KvCommand[0]>([
  'delete',
  'deleteMany',
  'flush',
  'expire',
  'persist',
  'get',
  'getMany',
  'exists',
  'count',
  'describe',
  'scan',
  'keys',
  'ring',
  'hllCount',
  'bloomHas',
  'bloomInfo',
]);

/** `command` may be anything; malformed commands are left to the code that validates them. */
export function neverGrows(command: unknown): boolean {
  if (!Array.isArray(command)) return false;
  const [name, , commands] = command as unknown[];
  if (name === 'transact') return Array.isArray(commands) && commands.every(neverGrows);
  return NEVER_GROWING.has(name);
}
