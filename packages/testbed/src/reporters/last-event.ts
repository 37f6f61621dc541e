/** Describes the point at which a run ended. */

interface Ended {
  readonly events: number;
  readonly simulatedMicros: number;
}

/**
 * Returns text like `t=0.203 s, event #112`, or only the time if there was no event. Events are
 * numbered from 0, as in traces, `explain` and pages.
 */
export function lastEvent({ events, simulatedMicros }: Ended): string {
  const time = `t=${(simulatedMicros / 1e6).toFixed(3)} s`;
  return events === 0 ? time : `${time}, event #${events - 1}`;
}
