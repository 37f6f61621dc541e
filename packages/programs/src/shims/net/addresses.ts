/** A machine has one IPv4 address in the network, and the loopback addresses of both families. */
import { SocketAddress } from 'node:net';
import { posix } from 'node:path';
import { type Endpoint, isLoopback, isWildcard } from '../../kernel/ports.ts';
import type { ThreadHost } from '../thread-host.ts';

export interface AddressInfo extends Endpoint {
  readonly family: 'IPv4' | 'IPv6';
}

export { isLoopback, isWildcard };

const MAPPED = '::ffff:';

export const isIPv6 = (address: string): boolean => address.includes(':');

/** Returns the kernel's spelling of an IP address. */
export function canonical(address: string): string {
  if (!isIPv6(address) || address === '::') return address;
  const short = new SocketAddress({ address: address.replace(/%.*/, ''), family: 'ipv6' }).address;
  return short.startsWith(MAPPED) && short.includes('.') ? short.slice(MAPPED.length) : short;
}

export function canBind(host: ThreadHost, address: string): boolean {
  return isWildcard(address) || isLoopback(address) || address === host.address;
}

/** An IPv6 socket shows IPv4 addresses with a prefix. */
export function infoOf({ address, port }: Endpoint, isOfIPv6: boolean): AddressInfo {
  const shown = isOfIPv6 && !isIPv6(address) ? MAPPED + address : address;
  return { address: shown, family: isOfIPv6 ? 'IPv6' : 'IPv4', port };
}

/** An abstract Unix socket has no file. */
export const isAbstract = (path: string): boolean => path.startsWith('\0');

export function unixEndpoint(host: ThreadHost, path: string): Endpoint {
  return { address: isAbstract(path) ? path : posix.resolve(host.state.cwd, path), port: 0 };
}
