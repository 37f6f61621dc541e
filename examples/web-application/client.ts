/** The page's client. It imports only the type of the definition, and so ships none of its code. */
import { decodeJwt } from 'jose';
import { connect, RequestError } from 'seedraft/browser';
import type machine from './machine.ts';
import { MESSAGES } from './messages.ts';

/** All projects on localhost:5173 share one storage. */
const KEY = 'links-token';
let refusedToken: string | undefined;

/** An expired token is refused even by public operations, so none is sent then. */
export function token() {
  const stored = localStorage.getItem(KEY) ?? '';
  if (stored === refusedToken) return undefined;
  try {
    return decodeJwt(stored).exp! * 1000 > Date.now() + 600_000 ? stored : undefined;
  } catch {
    return undefined;
  }
}

export const client = connect<typeof machine>({
  urls: [import.meta.env.VITE_API_URL ?? '/api'],
  token,
  // A logout has its own token, and must still wait for the user's earlier commands.
  ordered: true,
  // Commands wait up to an hour for the network.
  timeout: 3_600_000,
});
addEventListener('storage', ({ key }) => key === KEY && client.userChanged());
addEventListener('beforeunload', (event) => {
  if (client.connection.pendingCommands > 0) event.preventDefault();
});

export async function askLoginServer(form: object) {
  const request = { method: 'POST', body: JSON.stringify(form) };
  const response = await fetch('/login', request).catch(() => undefined);
  // The login server answers in plain text, so any other content type is a proxy's error page.
  if (!response?.headers.get('content-type')?.startsWith('text/plain'))
    throw new Error('The server cannot be reached. Try again later.');
  if (!response.ok) throw new Error(await response.text());
  return response.text();
}

export async function logIn(id: string, password: string, isNew: boolean) {
  localStorage.setItem(KEY, await askLoginServer({ id, password, isNew }));
  client.userChanged();
}

/** The token goes first, since the page may be offline, or be closed before the answer. */
export async function logOut() {
  const last = localStorage.getItem(KEY);
  localStorage.removeItem(KEY);
  client.userChanged();
  if (!last) return;
  await client.commands.logOut(undefined, { token: last }).catch((error: unknown) => {
    if (!(error instanceof RequestError && error.code === 'UNAUTHORIZED')) throw error;
    throw new Error('You are logged out in this browser, but the server did not confirm it.');
  });
}

/**
 * Goes on as a visitor after a 401. The token stays stored for the next reload, since the cause may
 * be one member with a wrong secret.
 */
export function skipRefusedToken(error: Error) {
  if (!(error instanceof RequestError && error.code === 'UNAUTHORIZED' && token())) return false;
  refusedToken = token();
  client.userChanged();
  return true;
}

export const hasRefusedToken = () => localStorage.getItem(KEY) === refusedToken;

export function explain(error: Error) {
  if (client.isRejection(error)) {
    if (error.code === 'DUPLICATE_KEY' && error.index === 'url')
      return 'Somebody has shared this link already.';
    const issues = error.issues?.map(({ message }) => message).join('\n');
    return issues ?? MESSAGES[error.code] ?? `The server has refused this (${error.code}).`;
  }
  if (!(error instanceof RequestError)) return error.message;
  if (error.outcome === 'unknown')
    return 'This may not have been saved. Check before you repeat it.';
  return error.code === 'UNAUTHORIZED'
    ? 'The server did not accept your login. Reload the page, or log in again.'
    : `That did not work (${error.code}). Try again later.`;
}
