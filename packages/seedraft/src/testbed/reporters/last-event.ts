/** Describes the point at which a run ended. */

interface Ended {
  readonly events: number;
  readonly simulatedMicros: number;
}

/**
 * `t=0.203 s, event #112`. Events are numbered from 0, as in traces, `explain` and pages. Without
 * an event if there was none.
 */
export function lastEvent({ events, simulatedMicros }: Ended): string {
  const time = `t=${(simulatedMicros / 1e6).toFixed(3)} s`;
  return events === 0 ? time : `${time}, event #${events - 1}`;
}
