/** Reports overload: this member refused requests, or could not replicate writes fast enough. */
import type { ClientMetrics } from '../clients/clients.ts';
import type { DriverMetrics } from '../driver/driver.ts';
import type { HostClock } from '../runtime/clock.ts';
import type { Problems } from '../runtime/problems.ts';

/** How long a problem is still reported after the last refusal or leadership transfer. */
const REPORTED_MS = 60_000;

const WRITES_REFUSED =
  'In the last minute a leader refused writes, because too many were waiting to be replicated. Clients retry them. Write less, or check the links and disks of the members.';
const REQUESTS_REFUSED =
  'In the last minute this member refused requests, since too many calls or watches were open at once. Keep fewer open, or spread the watches over more clients.';
const LINKS_OVERLOADED =
  'This member has handed over the leadership, since its links to the others could not carry the writes. Check its uplink, or write less.';

export function watchOverload(
  problems: Problems,
  clock: HostClock,
  metrics: DriverMetrics,
  clients: ClientMetrics,
): void {
  const afterGrowth = (count: () => number, message: string): (() => string | null) => {
    let last = { count: 0, at: -Infinity };
    return () => {
      if (count() !== last.count) last = { count: count(), at: clock.now() };
      return clock.now() - last.at < REPORTED_MS ? message : null;
    };
  };
  problems.watch(
    'WRITES_REFUSED',
    afterGrowth(() => metrics.refusedWrites, WRITES_REFUSED),
  );
  problems.watch(
    'LINKS_OVERLOADED',
    afterGrowth(() => metrics.overloadHandovers, LINKS_OVERLOADED),
  );
  problems.watch(
    'REQUESTS_REFUSED',
    afterGrowth(() => clients.refusedRequests, REQUESTS_REFUSED),
  );
}
