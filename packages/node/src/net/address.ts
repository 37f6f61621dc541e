/** Parses and classifies addresses: `host:port`, `[::1]:port`. */
export interface Address {
  readonly host: string;
  /** 0 when listening: any free port. */
  readonly port: number;
}

/** Null if the text is not an address. */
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
 * 0.0.0.0 and ::, which listen on all interfaces. As a destination they mean the connecting machine
 * itself.
 */
export function isWildcard(address: string): boolean {
  const host = parseAddress(address)?.host;
  return host === '0.0.0.0' || (host !== undefined && /^[0:]+$/.test(host));
}

export function isLoopback(address: string): boolean {
  return isLoopbackHost(parseAddress(address)?.host ?? '');
}

/** A name that only begins like an address, such as `127.example.test`, may lead anywhere. */
export function isLoopbackHost(host: string): boolean {
  return /^(localhost|::1|\[::1\]|(::ffff:)?127(\.(25[0-5]|2[0-4]\d|[01]?\d?\d)){1,3})$/i.test(
    host,
  );
}

/**
 * Whether `address`, as announced by a peer that connected from `host`, leads to the same machine
 * from here.
 */
export function isTrueFrom(address: string, host: string): boolean {
  return !isWildcard(address) && (!isLoopback(address) || isLoopbackHost(host));
}
