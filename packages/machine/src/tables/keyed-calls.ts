/** Which idempotency keys a call may have, and the scope of each. */
import { createHash } from 'node:crypto';
import type { OperatorToken } from '../../../replica/src/index.ts';
import type { Request } from '../protocol.ts';
import type { Spec } from '../spec.ts';
import type { Call, Caller, User } from './operations.ts';

export const MAX_IDEMPOTENCY_KEY_LENGTH = 255;
/**
 * Visitors cannot be told apart, so whoever guesses a visitor's key gets that visitor's result.
 * This is the length of 128 random bits in base64.
 */
export const MIN_VISITOR_KEY_LENGTH = 22;

/** The scope of visitors' keys. The server shares it if the definition does not restrict them. */
export const SHARED_SCOPE = '';
export const SERVER_SCOPE = 'server';

export type KeyedCall = Call & Required<Pick<Call, 'key'>>;

export const hasKey = (call: Call | undefined): call is KeyedCall => call?.key !== undefined;

/** Explains why a key cannot be used, or returns null. */
export function describeInvalidKey(
  key: unknown,
  spec: Spec,
  user: User | undefined,
): string | null {
  if (typeof key !== 'string' || !/^[ -~]+$/.test(key) || key.length > MAX_IDEMPOTENCY_KEY_LENGTH)
    return `idempotencyKey must be a string of 1 to ${MAX_IDEMPOTENCY_KEY_LENGTH} ASCII characters, such as a UUID`;
  if (user?.isVisitor && spec.restrictsVisitors && key.length < MIN_VISITOR_KEY_LENGTH)
    return `a visitor's idempotencyKey needs at least ${MIN_VISITOR_KEY_LENGTH} characters, since another visitor who guesses the key gets its result. Give a random key, such as crypto.randomUUID()`;
  return null;
}

/** Who sends a command with a key. `token` is an operator's, or '' for none. */
export interface KeyOwner {
  readonly caller?: Caller | null | undefined;
  readonly isVisitor?: boolean | undefined;
  readonly token?: string | undefined;
}

/** The call that a member passes to the leader for a command with a key. */
export function keyedCall(spec: Spec, call: Request, key: string, owner: KeyOwner): KeyedCall {
  const { caller, isVisitor, token = '' } = owner;
  if (caller) return { call, caller: caller.bytes, key: [caller.id, key] };
  if (isVisitor) return { call, isVisitor, key: [SHARED_SCOPE, key] };
  if (token === '') return { call, key: [scopeOfServer(spec), key] };
  return { call, key: [scopeOfToken(token), key] };
}

/** The log must not hold the token, and a part of its hash tells it from the few others. */
const scopeOfToken = (token: string): string =>
  createHash('sha256').update(token).digest('hex').slice(0, 12);

/** The scopes of tokens lie in these ranges, and no other scopes do. */
export const SCOPES_OF_TOKENS = [
  ['0', ':'],
  ['a', 'g'],
] as const;

export const isOfOperator = ({ key: [scope] }: KeyedCall): boolean =>
  SCOPES_OF_TOKENS.some(([from, before]) => scope >= from && scope < before);

const rolesByTokens = new WeakMap<readonly OperatorToken[], NonNullable<Call['roles']>>();

/** Tells the leader the roles of this member's tokens, if the call has an operator's key. */
export function withRoles(call: KeyedCall, tokens: readonly OperatorToken[]): KeyedCall {
  if (!isOfOperator(call)) return call;
  if (!rolesByTokens.has(tokens)) {
    const roles = tokens.map(({ token, role }) => [scopeOfToken(token), role] as const);
    rolesByTokens.set(tokens, Object.fromEntries(roles));
  }
  return { ...call, roles: rolesByTokens.get(tokens)! };
}

/** Whether this is a call of the application's server that has no operator's token. */
export const isOfServer = ({ key: [scope], isVisitor }: KeyedCall): boolean =>
  isVisitor === undefined && (scope === SHARED_SCOPE || scope === SERVER_SCOPE);

/** The leader's definition decides the server's scope, since the member may have another version. */
export function withScopeOf(spec: Spec, call: Call): Call {
  if (!hasKey(call) || !isOfServer(call)) return call;
  return { ...call, key: [scopeOfServer(spec), call.key[1]] };
}

/** Where visitors are restricted, they must not be able to take a key that the server will use. */
const scopeOfServer = (spec: Spec): string =>
  spec.restrictsVisitors ? SERVER_SCOPE : SHARED_SCOPE;
