import type { ReportedEvent } from './cluster-report.ts';

/** Lists the member's recent events, newest first. */
export function Events(props: { readonly events: readonly ReportedEvent[]; readonly of: string }) {
  return (
    <section class="events" aria-label="Recent events">
      <p>Recent events of {props.of}</p>
      <ol>
        {props.events.toReversed().map(({ at, level, message }) => (
          <li key={`${at} ${message}`} class={level}>
            <time dateTime={new Date(at).toISOString()}>{timeOf(new Date(at))}</time>
            <span>{message}</span>
          </li>
        ))}
      </ol>
    </section>
  );
}

function timeOf(date: Date): string {
  const isToday = date.toDateString() === new Date().toDateString();
  return isToday ? date.toLocaleTimeString() : date.toLocaleString();
}
