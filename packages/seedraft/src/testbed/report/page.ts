/**
 * Creates the page of a run: a template built from packages/viewer, with the report inserted as
 * deflated base64, so that nothing in a run (keys, values, sentences) can be interpreted as HTML.
 * The page is one file that loads nothing else.
 */
import { existsSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { deflateRawSync } from 'node:zlib';
import { cutRecording, packRecording, type Recording } from 'seedraft/sim';
import type { DATA_ELEMENT, PackedReport, Report } from '#viewer';

/** The path is right for sources and for compiled code. */
const TEMPLATE = fileURLToPath(new URL('../../../dist/report.html', import.meta.url));

/** Largest page in bytes, small enough for mail and chat. */
export const LARGEST_PAGE = 1_000_000;

export interface Page {
  readonly html: string;
  /** The report in the page, which may have been shortened. */
  readonly report: Report;
}

/** Null: the template has not been built. */
export function readTemplate(): string | null {
  return existsSync(TEMPLATE) ? readFileSync(TEMPLATE, 'utf8') : null;
}

/**
 * Shortens runs that do not fit, the longest first. Removes the earliest events, except the
 * relevant ones.
 */
export function pageOf(report: Report, template: string, largest: number = LARGEST_PAGE): Page {
  let now = report;
  for (;;) {
    const html = filled(template, now);
    if (html.length <= largest) return { html, report: now };
    const shorter = shortened(report, now, (0.9 * largest) / html.length);
    if (shorter === null) return { html, report: now };
    now = shorter;
  }
}

/**
 * Shortens the longest run to this share of its last events; null: no run can be shortened further.
 */
function shortened(whole: Report, now: Report, share: number): Report | null {
  const lengths = now.runs.map(({ recording }) => rangeOf(recording));
  const most = Math.max(...lengths);
  const longest = lengths.indexOf(most);
  const last = Math.min(most - 1, Math.floor(most * share));
  if (last < 1) return null;
  const runs = now.runs.map((run, n) => {
    const { recording } = whole.runs[n]!;
    return n === longest ? { ...run, recording: cutRecording(recording, { last }) } : run;
  });
  return { ...now, runs };
}

/**
 * The range of events without those that are kept only because they are relevant, so that it
 * shrinks with every cut.
 */
function rangeOf({ header, events }: Recording): number {
  return header.leftOut === null ? events.length : header.leftOut.to - header.leftOut.from;
}

const ELEMENT: typeof DATA_ELEMENT = 'seedraft-report';

function filled(template: string, report: Report): string {
  const packed: PackedReport = {
    ...report,
    runs: report.runs.map((run) => ({ ...run, recording: packRecording(run.recording) })),
  };
  const data = deflateRawSync(JSON.stringify(packed)).toString('base64');
  const block = `<script type="application/octet-stream" id="${ELEMENT}">${data}</script>\n`;
  const at = template.indexOf('<div id="app">');
  if (at < 0) throw new Error('the template of reports has no place for one: build it again');
  return template.slice(0, at) + block + template.slice(at);
}
