/** Applies the rule of who may call an operation (`mayCall`) to HTTP requests. */
import {
  allowedNames,
  type Caller,
  type Group,
  mayCall,
  type Requester,
  refusalOfCall,
  type Spec,
} from '../../../machine/src/index.ts';
import type { Refusal } from '../../../replica/src/index.ts';
import type { HttpRequest } from '../http.ts';
import { Failure, refused } from './answers.ts';

/**
 * Any web page can send a request without a token, so such a request is never trusted as the
 * application's server, even on a member that has no tokens.
 */
export function identifyRequester(
  caller: Caller | Refusal | null,
  { token }: HttpRequest,
): Requester {
  if (token === '') return 'visitor';
  return caller === null ? 'server' : 'caller';
}

/** Refuses a forbidden call with a Failure. A visitor is told only about public operations. */
export function assertOperation(
  spec: Spec,
  group: Group,
  name: string,
  requester: Requester,
): void {
  const refusal = refusalOfCall(spec, group, name, requester);
  if (refusal === null) return;
  const known = allowedNames(spec, group, requester).join(', ') || 'none';
  if (requester === 'visitor' && spec.restrictsVisitors) {
    throw refused(
      'UNAUTHORIZED',
      `Send "Authorization: Bearer" with a token. Without one, you can call only the ${group} with access: 'public', which are: ${known}.`,
    );
  }
  const message =
    spec[group].get(name)?.access === 'server'
      ? `${refusal.details}.`
      : `The ${group} of the machine are: ${known}.`;
  throw new Failure(404, refusal.code, message);
}

/** Returns the definition with only the operations that the requester may call. */
export function specFor(spec: Spec, requester: Requester): Spec {
  const allowed = (group: Group): Spec[Group] =>
    new Map([...spec[group]].filter(([name]) => mayCall(spec, name, requester)));
  return { ...spec, commands: allowed('commands'), queries: allowed('queries') };
}
