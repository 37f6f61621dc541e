/**
 * Decides who may call an operation. Members, their ports, clients, `testMachine` and the simulator
 * all ask `mayCall`. docs/applications/callers.md has the rule as a table.
 */
import { RejectedError, type Rejection, reject } from './rejection.ts';
import type { Spec } from './spec.ts';

export type Access = 'public' | 'server';

/**
 * - `server`: an operator or the application's own server, which calls on nobody's behalf
 * - `caller`: a user with a token, also if a server passes the token on
 * - `visitor`: a user without a token, over HTTP or through a server that passes none on
 */
export type Requester = 'server' | 'caller' | 'visitor';

export type Group = 'commands' | 'queries';

export function mayCall(spec: Spec, name: string, requester: Requester): boolean {
  const operation = spec.commands.get(name) ?? spec.queries.get(name);
  if (operation === undefined || operation.isInternal) return false;
  if (requester === 'server' || operation.access === 'public') return true;
  if (operation.access === 'server') return false;
  return requester === 'caller' || !spec.restrictsVisitors;
}

export const allowedNames = (spec: Spec, group: Group, requester: Requester): string[] =>
  [...spec[group].keys()].filter((name) => mayCall(spec, name, requester));

/** Returns the answer to a call that `mayCall` forbids, or null if the call is allowed. */
export function refusalOfCall(
  spec: Spec,
  group: Group,
  name: string,
  requester: Requester,
): Rejection<'UNKNOWN_OPERATION' | 'UNAUTHORIZED', string> | null {
  const operation = spec[group].get(name);
  if (operation === undefined || operation.isInternal) {
    const known = allowedNames(spec, group, requester).join(', ') || 'none';
    return reject('UNKNOWN_OPERATION', `the machine has: ${known}`);
  }
  if (mayCall(spec, name, requester)) return null;
  if (operation.access === 'server') {
    return reject(
      'UNKNOWN_OPERATION',
      `${name} is only for your own server, and this call is on behalf of a user. For the server's own call, leave out the option token, or as() in a test. Over HTTP, send a token of the tokens file`,
    );
  }
  return reject(
    'UNAUTHORIZED',
    `${name} is not public, and this call is on behalf of a user who is not logged in. Log in, or give the operation access: 'public'`,
  );
}

/** Throws the refusal of a forbidden call as a RejectedError. */
export function assertMayCall(spec: Spec, group: Group, name: string, requester: Requester): void {
  const refusal = refusalOfCall(spec, group, name, requester);
  if (refusal !== null) throw new RejectedError(name, refusal);
}
