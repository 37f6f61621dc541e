/** Reports that the load was more than the leader could pass on to a majority. */
import type { DriverMetrics } from '../driver/driver.ts';
import type { HostClock } from '../runtime/clock.ts';
import type { Problems } from '../runtime/problems.ts';

/** For how many ms after the last refusal or handover its problem is reported. */
const REPORTED_MS = 60_000;

const WRITES_REFUSED =
  'In the last minute a leader refused writes, since too many waited for a majority. Clients retry them. Write less, or check the links and disks of the members.';
const LINKS_OVERLOADED =
  'This member has handed over the leadership, since its links to the others could not carry the writes. Check its uplink, or write less.';

export function watchOverload(problems: Problems, clock: HostClock, metrics: DriverMetrics): void {
  const afterGrowth = (name: keyof DriverMetrics, message: string): (() => string | null) => {
    let last = { count: 0, at: -Infinity };
    return () => {
      if (metrics[name] !== last.count) last = { count: metrics[name], at: clock.now() };
      return clock.now() - last.at < REPORTED_MS ? message : null;
    };
  };
  problems.watch('WRITES_REFUSED', afterGrowth('refusedWrites', WRITES_REFUSED));
  problems.watch('LINKS_OVERLOADED', afterGrowth('overloadHandovers', LINKS_OVERLOADED));
}
