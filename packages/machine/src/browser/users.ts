/** What a client can tell about its users without asking a member. */

/** A page or its worker has one user at a time. */
export const isPage = (): boolean => 'document' in globalThis || 'importScripts' in globalThis;

/** Opaque tokens reveal no user, so for them the client relies on `userChanged()`. */
export function mayBeRenewal(old: string, next: string): boolean {
  return old === next || old === '' || (next !== '' && subjectOf(old) === subjectOf(next));
}

function subjectOf(jwt: string): string | undefined {
  try {
    const payload = atob(jwt.split('.')[1]!.replace(/-/g, '+').replace(/_/g, '/'));
    return JSON.stringify((JSON.parse(payload) as { sub?: unknown }).sub);
  } catch {
    return undefined;
  }
}
