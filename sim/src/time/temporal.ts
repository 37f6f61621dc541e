/** The functions of `Temporal.Now` that read the clock, computed from a given time. */

type Zoned = Record<'toPlainDateTime' | 'toPlainDate' | 'toPlainTime', () => unknown>;
interface Instant {
  toZonedDateTimeISO(zone: unknown): Zoned;
}

/** Called only in place of `Temporal.Now`, and so never on a host without `Temporal`. */
function instantAt(date: number): Instant {
  const { Temporal } = globalThis as unknown as {
    Temporal: { Instant: { fromEpochMilliseconds(date: number): Instant } };
  };
  return Temporal.Instant.fromEpochMilliseconds(Math.floor(date));
}

const zonedAt = (date: number, zone: unknown): Zoned => instantAt(date).toZonedDateTimeISO(zone);

/** `date` is in milliseconds since 1970. */
export const TEMPORAL_CLOCKS: readonly (readonly [
  name: string,
  read: (date: number, zone: unknown) => unknown,
])[] = [
  ['instant', instantAt],
  ['zonedDateTimeISO', zonedAt],
  ['plainDateTimeISO', (date, zone) => zonedAt(date, zone).toPlainDateTime()],
  ['plainDateISO', (date, zone) => zonedAt(date, zone).toPlainDate()],
  ['plainTimeISO', (date, zone) => zonedAt(date, zone).toPlainTime()],
];
