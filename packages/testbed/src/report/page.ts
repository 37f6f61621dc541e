/**
 * Creates the page of a run: a template built from packages/viewer, with the report inserted as
 * deflated base64, so that nothing in a run (keys, values, messages) can be interpreted as HTML.
 * The page is one file that loads nothing else, and holds every event of its runs.
 */

import { existsSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { deflateRawSync } from 'node:zlib';
import { packRecording } from '../../../../sim/src/index.ts';
import { commandLine, maskedValue, UsageError } from '../../../support/src/index.ts';
import type { DATA_ELEMENT, PackedReport, Report } from '../../../viewer/src/index.ts';

/** The path is right for sources and for compiled code. */
const TEMPLATE = fileURLToPath(new URL('../../dist/report.html', import.meta.url));

/** Reads the template. Returns null if it was not built. */
export function readTemplate(): string | null {
  return existsSync(TEMPLATE) ? readFileSync(TEMPLATE, 'utf8') : null;
}

const ELEMENT: typeof DATA_ELEMENT = 'seedraft-report';

/** The page parses one string, whose length JavaScript limits. */
function jsonOf(report: unknown): string {
  try {
    return JSON.stringify(report);
  } catch (thrown) {
    if (!(thrown instanceof RangeError)) throw thrown;
    throw new UsageError(
      `The run has too many events for one page. To see what led to a failure, run: ${commandLine('explain', 'FOLDER')}`,
    );
  }
}

/** Returns the HTML of the page. */
export function pageOf(report: Report, template: string): string {
  const packed: PackedReport = {
    ...report,
    runs: report.runs.map((run) => ({ ...run, recording: packRecording(run.recording) })),
  };
  const data = deflateRawSync(jsonOf(maskedValue(packed))).toString('base64');
  const block = `<script type="application/octet-stream" id="${ELEMENT}">${data}</script>\n`;
  const at = template.indexOf('<div id="app">');
  if (at < 0) throw new Error('the report template has no app element: build it again');
  return template.slice(0, at) + block + template.slice(at);
}
