/** Parses and classifies addresses: `host:port`, `[::1]:port`. */
export interface Address {
  readonly host: string;
  /** The port. When listening, 0 picks any free port. */
  readonly port: number;
}

/**
 * Parses `host:port` or `[v6]:port`. Returns null if the text is neither. Unlike the client's
 * parser, it accepts port 0, since it also reads addresses to listen on.
 */
export function parseAddress(text: string): Address | null {
  const match = /^(?:\[([0-9a-fA-F:.]+)\]|([^:\s[\]]+)):(\d{1,5})$/.exec(text);
  if (match === null) return null;
  const port = Number(match[3]);
  const host = match[1] ?? match[2];
  return host === undefined || port > 65535 ? null : { host, port };
}

export function formatAddress({ host, port }: Address): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}

/**
 * Whether the host is 0.0.0.0 or ::, which listen on all interfaces. As a destination they mean the
 * connecting machine itself.
 */
export function isWildcard(address: string): boolean {
  const host = parseAddress(address)?.host;
  return host === '0.0.0.0' || (host !== undefined && /^[0:]+$/.test(host));
}

export function isLoopback(address: string): boolean {
  return isLoopbackHost(parseAddress(address)?.host ?? '');
}

/**
 * Whether the host is this machine. A name like `127.example.test` is not: it may resolve to
 * anything.
 */
export function isLoopbackHost(host: string): boolean {
  return /^(localhost|::1|\[::1\]|(::ffff:)?127(\.(25[0-5]|2[0-4]\d|[01]?\d?\d)){1,3})$/i.test(
    host,
  );
}

/**
 * Whether `address`, announced by a peer that connected from `host`, reaches that peer from here.
 */
export function isReachableFrom(address: string, host: string): boolean {
  return !isWildcard(address) && (!isLoopback(address) || isLoopbackHost(host));
}
