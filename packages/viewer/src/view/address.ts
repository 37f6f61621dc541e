/** The selected run and event, kept in the URL fragment so that they can be linked to. */
import type { Report } from '../report.ts';

export interface Address {
  readonly run: number;
  /** The event's number, or null for the default: the violation, or else the first event. */
  readonly event: number | null;
  /** Why the page cannot show what the link names. */
  readonly problem?: string;
}

/** Parses `#shrunk/57`. */
export function readAddress(hash: string, { runs }: Report): Address {
  const [name = '', event = ''] = hash.replace(/^#/, '').split('/');
  if (name === '') return { run: 0, event: null };
  const run = runs.findIndex((one) => one.name === name);
  if (run < 0) {
    const problem = `The link names the run "${name}", which this report does not contain.`;
    return { run: 0, event: null, problem };
  }
  if (event === '') return { run, event: null };
  const { length } = runs[run]!.recording.events;
  if (/^\d+$/.test(event) && Number(event) < length) return { run, event: Number(event) };
  const problem = `The link names event ${event}, but the ${name} run has only the events 0 to ${length - 1}.`;
  return { run, event: null, problem };
}

export function writeAddress(name: string, event: number): string {
  return `#${name}/${event}`;
}
