/**
 * Chooses a port for /metrics and /status in printed commands. Members on the same host would all
 * use the default port, so each gets one above its other ports.
 */
import { formatAddress, parseAddress } from 'seedraft/node/address';

/** `place`: position among the members with the same addresses. */
export function metricsPortOf(addresses: readonly string[], place = 0): string[] {
  const ports = addresses.map((address) => parseAddress(address)?.port ?? 0);
  const port = Math.max(...ports) + 1 + place;
  return ['--http-listen', port < 65_536 ? formatAddress({ host: '127.0.0.1', port }) : 'off'];
}
