/**
 * Access of web pages. A browser sends requests of any page to 127.0.0.1 and internal networks, and
 * opens WebSockets there, so a foreign page could write to a cluster that its visitor can reach.
 * The browser names the page's origin (`Origin`, RFC 6454). Pages with another origin than the
 * port's own are refused unless they are listed, and listed ones get the headers that browsers need
 * (Fetch Standard, CORS). Programs send no origin, and are not affected.
 */
import type { IncomingHttpHeaders } from 'node:http';

/** In `ApiContext.origins`: allows all pages. */
export const ANY_ORIGIN = '*';

/**
 * The text of a refusal, with a remedy. Null: the request comes from no page, a page of this port,
 * or a listed one.
 */
export function validateOrigin(
  { origin, host }: IncomingHttpHeaders,
  allowed: readonly string[],
): string | null {
  if (origin === undefined || isAllowed(origin, allowed)) return null;
  if (host !== undefined && (origin === `http://${host}` || origin === `https://${host}`))
    return null;
  return `Web pages of ${origin} have no access: start the member with --api-origin ${origin} to allow them.`;
}

/**
 * Headers for answers to listed pages; for a preflight request (OPTIONS), allows everything that it
 * asks for.
 */
export function corsHeaders(
  headers: IncomingHttpHeaders,
  allowed: readonly string[],
): Readonly<Record<string, string>> {
  const { origin } = headers;
  if (origin === undefined || !isAllowed(origin, allowed)) return {};
  const method = headers['access-control-request-method'];
  const asked = headers['access-control-request-headers'];
  return {
    'access-control-allow-origin': origin,
    vary: 'Origin',
    ...(method !== undefined && { 'access-control-allow-methods': method }),
    ...(asked !== undefined && { 'access-control-allow-headers': asked }),
  };
}

/** Preflight requests are answered here, since none of the protocols uses OPTIONS. */
export function isPreflight(method: string, headers: IncomingHttpHeaders): boolean {
  return method === 'OPTIONS' && headers['access-control-request-method'] !== undefined;
}

function isAllowed(origin: string, allowed: readonly string[]): boolean {
  return allowed.includes(ANY_ORIGIN) || allowed.includes(origin);
}
