/**
 * Access control for web pages. A browser lets any page send requests and open WebSockets to
 * 127.0.0.1 and internal networks, so a foreign page could use any cluster that its visitor can
 * reach. Three headers, which a page cannot forge, give such a request away:
 *
 * - `Origin` (RFC 6454) names the page. Origins other than the port's own are refused unless they
 *   are listed, and listed ones get CORS headers.
 * - `Host` shows DNS rebinding, in which a foreign site resolves its own name to the port's
 *   address, so that its pages have the port's own origin.
 * - `Sec-Fetch-Site` marks the requests that have no `Origin`, such as those for images.
 */
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';
import { isIP } from 'node:net';

/** The entry of `PageRules.origins` that allows all pages. */
export const ANY_ORIGIN = '*';

/** Keeps a foreign page from running a response as a script, which would reveal its text. */
export const NO_SNIFFING = { 'x-content-type-options': 'nosniff' } as const;

/** Says which web pages may use a port. */
export interface PageRules {
  /**
   * Origins of web pages that have access, besides those of this port (`http://host:port`); `*`:
   * all.
   */
  readonly origins: readonly string[];
  /**
   * Whether the port serves a host name, which is given in lower case. IP addresses, `localhost`
   * and the hosts of `origins` are always served. Default: no other name is.
   */
  readonly servesHost?: (name: string) => boolean;
  /**
   * Whether the port listens beyond loopback or needs tokens, and so has clients whose names for it
   * the member cannot know. It then refuses only requests that DNS rebinding could have caused.
   */
  readonly hasRemoteClients?: () => boolean;
}

export interface PageRefusal {
  readonly code: 'FOREIGN_HOST' | 'FOREIGN_ORIGIN';
  readonly message: string;
}

/**
 * Checks a request or a WebSocket handshake. Returns null if it is allowed. With `hasToken`, the
 * request has a token that the port is going to verify.
 */
export function validateRequest(
  { method = '', headers, socket }: Pick<IncomingMessage, 'method' | 'headers' | 'socket'>,
  rules: PageRules,
  hasToken = false,
): PageRefusal | null {
  const onlyReads = (method === 'GET' || method === 'HEAD') && headers.upgrade === undefined;
  // A foreign page has no token, and no certificate names its host. A preflight, which never has a
  // token, runs nothing.
  const cannotBeRebound = hasToken || 'encrypted' in socket || isPreflight(method, headers);
  return (
    (cannotBeRebound && rules.hasRemoteClients?.() ? null : validateHost(headers, rules)) ??
    validateOrigin(headers, rules) ??
    (onlyReads ? null : validateSite(headers, rules))
  );
}

/** Browsers name their engine. Some other clients, such as PowerShell, begin with Mozilla too. */
const BROWSER = /^Mozilla\/.*\b(AppleWebKit|Gecko)\//;

/**
 * The further check of a GET or HEAD route that changes something. Browsers send `Sec-Fetch-Site`
 * only over HTTPS and to the usual names of loopback, and not, for example, to `http://0.0.0.0`.
 * So a browser is refused unless it says who caused the request. A prefetch is refused too, since
 * it can look as if the user had typed the address.
 */
export function validateChangeByGet(
  headers: IncomingHttpHeaders,
  rules: PageRules,
): PageRefusal | null {
  const hasSource = (headers.origin ?? headers['sec-fetch-site']) !== undefined;
  const hidesSource = !hasSource && BROWSER.test(headers['user-agent'] ?? '');
  const isSuspect = hidesSource || headers['sec-purpose'] !== undefined;
  return isSuspect ? validateListed(headers, rules) : validateSite(headers, rules);
}

/** Names that nobody can register: one label, and the domains of private networks and clusters. */
const PRIVATE_NAME = /^[\w-]+$|\.(svc|local|internal|localdomain|home\.arpa|lan|home|corp|consul)$/;

/** The port in `Host` is not compared, since a proxy or a tunnel may change it. */
export function validateHost(
  { host = '', origin = '' }: IncomingHttpHeaders,
  { origins, servesHost, hasRemoteClients }: PageRules,
): PageRefusal | null {
  const name = hostName(host.replace(/:\d*$/, ''));
  // Nobody else can choose where these lead. Health checks may send no `Host` at all.
  if (host === '' || isIP(name) !== 0 || /^([\w-]+\.)*localhost$/.test(name)) return null;
  if (PRIVATE_NAME.test(name) && hasRemoteClients?.()) return null;
  const hasName = (url: string): boolean =>
    URL.canParse(url) && hostName(new URL(url).hostname) === name;
  if (servesHost?.(name) || origins.some((one) => one === ANY_ORIGIN || hasName(one))) return null;

  const url = [origin, `http://${host}`].find(hasName);
  const remedy =
    url === undefined
      ? 'Connect by one of these hosts, or start the member with your own host in --api-origin.'
      : `If ${name} is yours, ${howToAllow(new URL(url).origin)}.`;
  return {
    code: 'FOREIGN_HOST',
    message: `To keep foreign web pages out, this port serves only IP addresses, localhost, and the hosts in the member's settings. ${remedy}`,
  };
}

/** The form in which hosts are compared: in lower case, without brackets or a final dot. */
export function hostName(host: string): string {
  return host.toLowerCase().replace(/^\[(.*)\]$|\.$/, '$1');
}

/**
 * Whether a port is bound to loopback. Pass the address that the listening socket reports, since a
 * setting may name loopback by any host name.
 */
export function isBoundToLoopback(address: string): boolean {
  return /^(::1$|(::ffff:)?127\.)/.test(address);
}

function validateOrigin(headers: IncomingHttpHeaders, rules: PageRules): PageRefusal | null {
  const { origin, host } = headers;
  const isOwn = host !== undefined && (origin === `http://${host}` || origin === `https://${host}`);
  return origin === undefined || isOwn ? null : validateListed(headers, rules);
}

/** `same-site` is foreign too: it includes every other port of the same host. */
function validateSite(headers: IncomingHttpHeaders, rules: PageRules): PageRefusal | null {
  const site = headers['sec-fetch-site'];
  return site === 'cross-site' || site === 'same-site' ? validateListed(headers, rules) : null;
}

/** Refuses the request of a foreign page, unless the page's origin is listed. */
function validateListed(
  { origin }: IncomingHttpHeaders,
  { origins }: PageRules,
): PageRefusal | null {
  if (isAllowed(origin ?? ANY_ORIGIN, origins)) return null;
  return { code: 'FOREIGN_ORIGIN', message: describeForeignOrigin(origin) };
}

function describeForeignOrigin(origin: string | undefined): string {
  if (origin === undefined)
    return 'This request would change something, and a foreign web page may have caused it. Send it with curl, or with fetch() from a page whose origin is in --api-origin.';
  // Any site can send the origin `null` from a sandboxed frame, so allowing it would admit them
  // all.
  if (!URL.canParse(origin) || new URL(origin).origin !== origin)
    return 'Web pages without an origin of their own, such as files and sandboxed frames, have no access. Serve the page over HTTP, and give its origin to --api-origin.';
  return `Web pages of ${origin} have no access. To allow them, ${howToAllow(origin)}.`;
}

function howToAllow(origin: string): string {
  return `start the member with --api-origin ${origin} (for the command compat: SEEDRAFT_API_ORIGIN=${origin}, for createNode: apiOrigins: ['${origin}'])`;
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
