/** The selected run and event, kept in the URL fragment so that they can be linked to. */
import type { Report } from '../report.ts';

export interface Address {
  readonly run: number;
  /** The event's number, or null if the URL names none. */
  readonly event: number | null;
}

/** Parses `#shrunk/57` and ignores everything else. */
export function readAddress(hash: string, { runs }: Report): Address {
  const [name, event] = hash.replace(/^#/, '').split('/');
  const run = Math.max(
    0,
    runs.findIndex((one) => one.name === name),
  );
  return { run, event: /^\d+$/.test(event ?? '') ? Number(event) : null };
}

export function writeAddress(name: string, event: number): string {
  return `#${name}/${event}`;
}
