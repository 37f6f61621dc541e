/**
 * Remembers whose tokens the members have accepted. A member cannot say that of a token that has
 * expired, so the client must have learned it before.
 */

/** A client on a server may have many users. The least recently used tokens are forgotten. */
const MAX_TOKENS = 1000;

export class Users {
  #byToken = new Map<string, string>();

  /** Returns a function that takes the token's user. After `forget`, that function has no effect. */
  learnerFor(token: string): (user: string) => void {
    const users = this.#byToken;
    return (user) => {
      users.delete(token);
      if (users.set(token, user).size > MAX_TOKENS) users.delete(users.keys().next().value!);
    };
  }

  /** After a login or logout, the same token may be another user's. */
  forget(): void {
    this.#byToken = new Map();
  }

  /** Returns the `user` of an introduction, or undefined if no member has named it. */
  of(token: string): string | undefined {
    return this.#byToken.get(token);
  }
}

/** The standard claims that each renewal changes, and those of Google, Entra and Clerk. */
const OF_ONE_TOKEN = ['iat', 'nbf', 'exp', 'jti', 'at_hash', 'uti', 'aio', 'rh', 'fva'];

/** Whether two tokens are JWTs with a subject, which differ only in their times and ids. */
export function haveSameClaims(one: string, other: string): boolean {
  const claims = lastingClaimsOf(one);
  return claims !== undefined && claims === lastingClaimsOf(other);
}

/** Whether the token is a JWT with a subject, and so cannot become another user's. */
export const namesItsUser = (token: string): boolean => lastingClaimsOf(token) !== undefined;

function lastingClaimsOf(token: string): string | undefined {
  try {
    const payload = atob(token.split('.')[1]!.replace(/-/g, '+').replace(/_/g, '/'));
    const claims = JSON.parse(payload) as Record<string, unknown>;
    for (const name of OF_ONE_TOKEN) delete claims[name];
    return (claims.sub ?? '') === '' ? undefined : JSON.stringify(claims);
  } catch {
    return undefined;
  }
}
