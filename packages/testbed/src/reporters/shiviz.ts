/**
 * Writes events as a log for ShiViz (https://bestchai.bitbucket.io/shiviz). The first line is the
 * expression that parses the others, the second one, which would separate executions, is empty, and
 * then follows one line per event with the vector clock of its host. ShiViz requires that a host's
 * own entry counts its lines from 1, and that each clock is the maximum of the clocks on which it
 * depends.
 */
import type { RecordedEvent } from '../../../../sim/src/index.ts';

export const SHIVIZ_LINE = '(?<host>\\S+) (?<time>\\S+) (?<clock>\\{[^}]*\\}) (?<event>.*)';

/** Formats the log. `describe` gives an event's text. Causes outside `events` are skipped. */
export function shivizLog(
  events: readonly RecordedEvent[],
  describe: (event: RecordedEvent) => string,
): string {
  const clocks = new Map<number, ReadonlyMap<string, number>>();
  const latest = new Map<string, ReadonlyMap<string, number>>();
  const lines = events.map((event) => {
    const { number, where, time, causes } = event;
    const own = latest.get(where);
    const clock = mergeClocks([own, ...causes.map((cause) => clocks.get(cause))]);
    clock.set(where, (own?.get(where) ?? 0) + 1);
    clocks.set(number, clock);
    latest.set(where, clock);
    const text = describe(event).replaceAll(/\s*\n\s*/g, ' ');
    return `${where} ${(time / 1e6).toFixed(6)} ${JSON.stringify(Object.fromEntries(clock))} ${text}`;
  });
  return [SHIVIZ_LINE, '', ...lines].join('\n');
}

function mergeClocks(clocks: readonly (ReadonlyMap<string, number> | undefined)[]) {
  const result = new Map<string, number>();
  for (const clock of clocks) {
    for (const [host, count] of clock ?? []) {
      result.set(host, Math.max(result.get(host) ?? 0, count));
    }
  }
  return result;
}
