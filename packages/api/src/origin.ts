/**
 * Access control for web pages. A browser lets any page send requests and open WebSockets to
 * 127.0.0.1 and internal networks, so a foreign page could write to any cluster that its visitor
 * can reach. The browser names the page's origin (`Origin`, RFC 6454). Origins other than the
 * port's own are refused unless they are listed, and listed ones get CORS headers. Clients that are
 * not browsers send no origin, and are not affected.
 */
import type { IncomingHttpHeaders } from 'node:http';

/** The entry of `ProtocolContext.origins` that allows all pages. */
export const ANY_ORIGIN = '*';

/**
 * Checks the origin of a request, and returns an error message if it is not allowed. Returns null
 * if there is no origin, or if it is the port's own or a listed one.
 */
export function validateOrigin(
  { origin, host }: IncomingHttpHeaders,
  allowed: readonly string[],
): string | null {
  if (origin === undefined || isAllowed(origin, allowed)) return null;
  if (host !== undefined && (origin === `http://${host}` || origin === `https://${host}`))
    return null;
  // Any site can send the origin `null` from a sandboxed frame, so allowing it would admit them
  // all.
  if (!URL.canParse(origin) || new URL(origin).origin !== origin)
    return 'Web pages without an origin of their own, such as files and sandboxed frames, have no access. Serve the page over HTTP, and give its origin to --api-origin.';
  return `Web pages of ${origin} have no access: start the member with --api-origin ${origin} to allow them.`;
}

const LOOPBACK_HOST = /^(127\.0\.0\.1|\[::1\]|([\w-]+\.)*localhost)(:\d+)?$/i;

/**
 * Returns an error message unless the Host header names loopback or an allowed origin. This
 * prevents DNS rebinding, in which a foreign site resolves its own name to 127.0.0.1. The port of a
 * loopback host is not compared, since a proxy or a tunnel may change it.
 */
export function validateHost(
  { host = '' }: IncomingHttpHeaders,
  allowed: readonly string[],
): string | null {
  if (LOOPBACK_HOST.test(host) || allowed.some((origin) => origin.endsWith(`://${host}`)))
    return null;
  return 'This port serves only 127.0.0.1, localhost, and the hosts of --api-origin.';
}

/**
 * Returns the CORS headers for a listed origin. A preflight request is allowed everything that it
 * asks for.
 */
export function corsHeaders(
  headers: IncomingHttpHeaders,
  allowed: readonly string[],
): Readonly<Record<string, string>> {
  const { origin } = headers;
  if (origin === undefined || !isAllowed(origin, allowed)) return {};
  const method = headers['access-control-request-method'];
  const requested = headers['access-control-request-headers'];
  return {
    'access-control-allow-origin': origin,
    vary: 'Origin',
    ...(method !== undefined && {
      'access-control-allow-methods': method,
      'access-control-max-age': '600',
    }),
    ...(requested !== undefined && { 'access-control-allow-headers': requested }),
  };
}

/** Preflight requests are answered here, since none of the protocols uses OPTIONS. */
export function isPreflight(method: string, headers: IncomingHttpHeaders): boolean {
  return method === 'OPTIONS' && headers['access-control-request-method'] !== undefined;
}

function isAllowed(origin: string, allowed: readonly string[]): boolean {
  return allowed.includes(ANY_ORIGIN) || allowed.includes(origin);
}
