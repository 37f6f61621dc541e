/**
 * Chooses a port for /metrics and /status in printed commands. Members on the same host would all
 * use the default port, so each gets one above its other ports.
 */
import { formatAddress, parseAddress } from '../../../../node/src/net/address.ts';

/** Returns the --http-listen flag. `offset` separates members that pass the same addresses. */
export function metricsPortOf(addresses: readonly string[], offset = 0): string[] {
  const ports = addresses.map((address) => parseAddress(address)?.port ?? 0);
  const port = Math.max(...ports) + 1 + offset;
  return ['--http-listen', port < 65_536 ? formatAddress({ host: '127.0.0.1', port }) : 'off'];
}
