/** Writes report.html, for `report`, and automatically for short failures. */

import path from 'node:path';
import type { RunOptions } from '../../../../sim/src/index.ts';
import {
  buildIdentity,
  commandLine,
  replaceFile,
  shownPath,
  UsageError,
  writeProblem,
} from '../../../support/src/index.ts';
import type { ReportedRun } from '../../../viewer/src/index.ts';
import { REPORT_FILE } from '../run-folder/record.ts';
import { pageOf, readTemplate } from './page.ts';
import { recordRun, reportedRun, type ShownRun } from './record-run.ts';

/**
 * Runs with up to this many events get a page automatically, which takes a fraction of a second;
 * for a user's protocol, up to a second.
 */
const MAX_AUTO_REPORT_EVENTS = 8_000;

/** Writes the page, replacing an existing file, and returns its size in bytes. Throws UsageError. */
export function writeReport(file: string, runs: readonly ReportedRun[]): number {
  const template = readTemplate();
  if (template === null) {
    throw new UsageError('the report page has not been built yet: npm run build.');
  }
  const html = pageOf({ format: 1, version: buildIdentity().version, runs }, template);
  try {
    replaceFile(file, html);
  } catch (error) {
    throw new UsageError(`${file} ${writeProblem(error)}.`);
  }
  return Buffer.byteLength(html);
}

/**
 * Writes the page of a failure to its folder. Returns its path, or the command that creates it if
 * that would take long, or null if the template has not been built. Never throws, since an error
 * here must not hide the failure.
 */
export function drawFailure(
  folder: string,
  runs: readonly ShownRun[],
  events: number,
  own: RunOptions['own'],
  words: readonly string[],
): string | null {
  const later = commandLine('report', shownPath(folder), ...words);
  if (readTemplate() === null) return null;
  if (events > MAX_AUTO_REPORT_EVENTS) return later;
  try {
    const file = path.join(folder, REPORT_FILE);
    const drawn = runs.map((run) =>
      run.recording === undefined ? recordRun(run, own).run : reportedRun(run, run.recording),
    );
    writeReport(file, drawn);
    return shownPath(file);
  } catch {
    // The command explains the error when it is run.
    return later;
  }
}
