/** Reads the lines that a member writes with `--log-format json`. */
import type { NodeEvent } from '../../../node/src/index.ts';

export interface LogRecord {
  readonly time: number;
  readonly level: string;
  readonly msg: string;
  /** The code of an error. */
  readonly code?: string;
  /** With tables: what has failed, such as `The timer expire`. */
  readonly handler?: string;
  /** An event of the Raft core. */
  readonly event?: Extract<NodeEvent, { type: 'Raft' }>['event'];
}

/** Returns null for a line that does not come from the logger, such as a stack trace. */
export function parseLogRecord(line: string): LogRecord | null {
  try {
    const record = JSON.parse(line) as Partial<LogRecord> | null;
    return typeof record?.time === 'number' ? (record as LogRecord) : null;
  } catch {
    return null;
  }
}

/** The record as a line of text. */
export function formatLogRecord({ time, level, msg }: LogRecord): string {
  return `${new Date(time).toISOString().slice(11, 23)} ${level.padEnd(5)} ${msg}`;
}
