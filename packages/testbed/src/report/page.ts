/**
 * Creates the page of a run: a template built from packages/viewer, with the report inserted as
 * deflated base64, so that nothing in a run (keys, values, messages) can be interpreted as HTML.
 * The page is one file that loads nothing else.
 */

import { existsSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { deflateRawSync } from 'node:zlib';
import { cutRecording, packRecording, type Recording } from '#simulator';
import { maskedValue } from '#support/secrets/masked';
import type { DATA_ELEMENT, PackedReport, Report } from '#viewer';

/** The path is right for sources and for compiled code. */
const TEMPLATE = fileURLToPath(new URL('../../dist/report.html', import.meta.url));

/** Largest page in bytes, small enough for mail and chat. */
export const MAX_PAGE_BYTES = 1_000_000;

export interface Page {
  readonly html: string;
  /** The report in the page, which may have been shortened. */
  readonly report: Report;
}

/** Reads the template. Returns null if it was not built. */
export function readTemplate(): string | null {
  return existsSync(TEMPLATE) ? readFileSync(TEMPLATE, 'utf8') : null;
}

/**
 * Creates the page. Runs that do not fit are cut, the longest first, by removing their earliest
 * events except the relevant ones.
 */
export function pageOf(report: Report, template: string, largest: number = MAX_PAGE_BYTES): Page {
  let current = report;
  for (;;) {
    const html = fillTemplate(template, current);
    if (html.length <= largest) return { html, report: current };
    const shorter = shortened(report, current, (0.9 * largest) / html.length);
    if (shorter === null) return { html, report: current };
    current = shorter;
  }
}

/**
 * Cuts the longest run to this share of its last events. Returns null if no run can be cut further.
 */
function shortened(whole: Report, current: Report, share: number): Report | null {
  const lengths = current.runs.map(({ recording }) => rangeOf(recording));
  const maxLength = Math.max(...lengths);
  const longest = lengths.indexOf(maxLength);
  const last = Math.min(maxLength - 1, Math.floor(maxLength * share));
  if (last < 1) return null;
  const runs = current.runs.map((run, n) => {
    const { recording } = whole.runs[n]!;
    return n === longest ? { ...run, recording: cutRecording(recording, { last }) } : run;
  });
  return { ...current, runs };
}

/**
 * Counts the events of a recording without those kept only for their relevance, so that the count
 * falls with every cut.
 */
function rangeOf({ header, events }: Recording): number {
  return header.leftOut === null ? events.length : header.leftOut.to - header.leftOut.from;
}

const ELEMENT: typeof DATA_ELEMENT = 'seedraft-report';

function fillTemplate(template: string, report: Report): string {
  const packed: PackedReport = {
    ...report,
    runs: report.runs.map((run) => ({ ...run, recording: packRecording(run.recording) })),
  };
  const data = deflateRawSync(JSON.stringify(maskedValue(packed))).toString('base64');
  const block = `<script type="application/octet-stream" id="${ELEMENT}">${data}</script>\n`;
  const at = template.indexOf('<div id="app">');
  if (at < 0) throw new Error('the report template has no app element: build it again');
  return template.slice(0, at) + block + template.slice(at);
}
