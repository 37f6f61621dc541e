/** `Temporal`, whose `Now` has the wall clock and the time zone of a machine. */
import { TEMPORAL_CLOCKS } from '../../../../../sim/src/index.ts';
import type { ThreadHost } from '../thread-host.ts';
import { timeZoneOf } from './locale.ts';

const { Temporal: real } = globalThis;

/** Copies one of the language's namespaces, with other values for some of its names. */
function namespaceLike(original: object, values: Readonly<Record<string, unknown>>): object {
  const copy = Object.defineProperties({}, Object.getOwnPropertyDescriptors(original));
  return Object.assign(copy, values);
}

export function temporalOf(host: ThreadHost): object {
  const timeZoneId = (): string => timeZoneOf(host);
  const clocks = TEMPORAL_CLOCKS.map(([name, read]) => [
    name,
    (zone: unknown = timeZoneId()): unknown => {
      host.readClock();
      return read(host.wallMillis(), zone);
    },
  ]);
  const Now = namespaceLike(real.Now, { ...Object.fromEntries(clocks), timeZoneId });
  return namespaceLike(real, { Now });
}
