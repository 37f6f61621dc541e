/**
 * The data of a report page: the runs of a folder (raw, and shrunk if there is one) as recordings.
 * The page draws recordings and does not run the core: they are exact, show lost messages and disk
 * contents, and need none of the user's code.
 */
import type { EventNumber, PackedRecording, Recording } from '../../../sim/src/index.ts';

/** Raised when the format changes incompatibly. */
export const REPORT_FORMAT = 1;

/** The element of the page that holds a report: JSON, deflated, in base64. */
export const DATA_ELEMENT = 'seedraft-report';

export interface Report<Form = Recording> {
  readonly format: typeof REPORT_FORMAT;
  /** The version of seedraft. */
  readonly version: string;
  /** Shown in this order; the first one is shown first. */
  readonly runs: readonly ReportedRun<Form>[];
}

export type PackedReport = Report<PackedRecording>;

export interface ReportedRun<Form = Recording> {
  /** The name of its tab, also used in the address. */
  readonly name: 'shrunk' | 'raw';
  readonly recording: Form;
  /** The broken rule, or null. */
  readonly rule: {
    readonly id: string;
    readonly name: string;
    readonly definition: string;
  } | null;
  /** The relevant steps before the violation, ascending. */
  readonly steps: readonly DiagnosisStep[];
  /** The command that repeats the run. */
  readonly replay: string;
}

export interface DiagnosisStep {
  readonly event: EventNumber;
  readonly why: string;
}
