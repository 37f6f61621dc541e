/**
 * Remembers whose tokens the members have accepted. A member cannot say that of a token that has
 * expired, so the client must have learned it before.
 */

/** A client on a server may have many users. The least recently used tokens are forgotten. */
const MAX_TOKENS = 1000;

export class Users {
  readonly #byToken = new Map<string, string>();

  learn(token: string, user: string): void {
    const users = this.#byToken;
    users.delete(token);
    if (users.set(token, user).size > MAX_TOKENS) users.delete(users.keys().next().value!);
  }

  /** Returns the `user` of an introduction, or undefined if no member has named it. */
  of(token: string): string | undefined {
    return this.#byToken.get(token);
  }
}

/** Whether two tokens are JWTs with a subject, which differ only in their times and ids. */
export function haveSameClaims(one: string, other: string): boolean {
  const claims = lastingClaimsOf(one);
  return claims !== undefined && claims === lastingClaimsOf(other);
}

function lastingClaimsOf(token: string): string | undefined {
  try {
    const payload = atob(token.split('.')[1]!.replace(/-/g, '+').replace(/_/g, '/'));
    const claims = JSON.parse(payload) as Record<string, unknown>;
    for (const name of ['iat', 'nbf', 'exp', 'jti']) delete claims[name];
    return (claims.sub ?? '') === '' ? undefined : JSON.stringify(claims);
  } catch {
    return undefined;
  }
}
