/**
 * Reports a member's fatal error with a code, a message, and a file that helps to find the cause.
 * Never touches the data.
 */

import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { messageOf } from '../../../codec/src/index.ts';
import { InvariantError } from '../../../core/src/index.ts';
import { MachineError, MemberStopped } from '../../../replica/src/index.ts';
import { DurableFiles } from '../../../store/src/level/index.ts';

export interface StopReason {
  readonly code: string;
  readonly sentence: string;
}

/** Describes an error thrown by the replica or the store. */
export function stopReasonOf(thrown: unknown): StopReason {
  const message = messageOf(thrown);
  if (thrown instanceof MemberStopped) return { code: thrown.code, sentence: message };
  if (thrown instanceof MachineError) {
    return {
      code: 'MACHINE_ERROR',
      sentence: `The state machine broke its contract, and would do so again after a restart: ${message}. Correct the state machine on every member, in a way that does not change the outcome of earlier commands, and restart.`,
    };
  }
  if (thrown instanceof InvariantError) {
    return {
      code: 'INVARIANT_BROKEN',
      sentence: `An internal invariant of this member is broken: ${message}. Its data was not changed. Keep the data directory and the report file, and report this as a bug.`,
    };
  }
  return {
    code: 'INTERNAL_ERROR',
    sentence: `Unexpected internal error: ${message}. Restart the member, keep the report file, and report this as a bug.`,
  };
}

export const REPORT_FILE = 'last-stop.json';
const EARLIER_REPORT_FILE = 'last-stop-before.json';

/**
 * Writes the report and returns its path, or '' if it could not be written. At most two reports are
 * kept, so that a member in a restart loop does not fill its disk.
 */
export function writeReport(directory: string, report: Record<string, unknown>): string {
  const file = path.join(directory, REPORT_FILE);
  try {
    renameSync(file, path.join(directory, EARLIER_REPORT_FILE));
  } catch {
    // There is no earlier report.
  }
  try {
    // The report contains entries, so only the owner may read it.
    writeFileSync(file, `${JSON.stringify(report, null, 1)}\n`, { mode: 0o600, flush: true });
    // The report of a divergence forbids the next start, also after a power cut.
    new DurableFiles().syncDirectory(directory);
    return file;
  } catch {
    // The disk may be the reason for the stop.
    return '';
  }
}

/**
 * Why this member may not start: it has stopped with a state that differs from the others', which
 * it would serve again, or hand on as a leader.
 */
export function earlierDivergence(
  directory: string,
  { clusterId, incarnation }: { readonly clusterId: string; readonly incarnation: string },
): string | null {
  try {
    const { code, sentence, status } = JSON.parse(
      readFileSync(path.join(directory, REPORT_FILE), 'utf8'),
    );
    // A forced configuration makes another cluster of it.
    const isOwn = status.clusterId === clusterId && status.incarnation === incarnation;
    const isDiverged = code === 'STATE_DIVERGED' && isOwn;
    return isDiverged
      ? `This member refuses to start on this data directory. It has stopped before, because ${sentence}`
      : null;
  } catch {
    // There is no report, or it is incomplete.
    return null;
  }
}
