/** Unpacks the report in the page and shows it. */

import { render } from 'preact';
import { unpackRecording } from '../../../sim/src/index.ts';
import { DATA_ELEMENT, type PackedReport, REPORT_FORMAT, type Report } from './report.ts';
import './palette.css';
import './styles.css';
import './failure.css';
import { App } from './view/app.tsx';
import { Calls } from './view/calls.tsx';

async function readReport(): Promise<Report> {
  const text = document.getElementById(DATA_ELEMENT)?.textContent?.trim() ?? '';
  if (text === '')
    throw new Error('This page contains no run. `npx seedraft report RUN` writes one that does.');

  const binary = atob(text);
  const bytes = new Uint8Array(binary.length);
  for (let at = 0; at < bytes.length; at += 1) bytes[at] = binary.charCodeAt(at);
  const inflated = new Blob([bytes]).stream().pipeThrough(new DecompressionStream('deflate-raw'));
  const packed = JSON.parse(await new Response(inflated).text()) as PackedReport;
  if (packed.format !== REPORT_FORMAT)
    throw new Error(`Its data has format ${packed.format}, which this page cannot read.`);
  const runs = packed.runs.map((run) => ({ ...run, recording: unpackRecording(run.recording) }));
  return { ...packed, runs };
}

const root = document.getElementById('app')!;
try {
  const report = await readReport();
  const hasCluster = report.runs[0]?.recording.header.calls === undefined;
  root.replaceChildren();
  render(hasCluster ? <App report={report} /> : <Calls report={report} />, root);
} catch (error) {
  root.textContent = `This report cannot be shown: ${error instanceof Error ? error.message : error}`;
}
