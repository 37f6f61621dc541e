/** Logs the errors whose text is kept from callers and visitors, each under an id that they get. */
import { createHash, randomBytes } from 'node:crypto';
import type { HiddenError, HideError } from '../../../replica/src/index.ts';

/**
 * A visitor can repeat a failing call at will, and must not be able to fill the disk. So only this
 * many errors of one operation and code get a line of their own within one period.
 */
const LINES_PER_PERIOD = 1000;
const PERIOD_MINUTES = 10;
const ID_BYTES = 6;

interface Period {
  readonly endsAt: number;
  lines: number;
  /** The id of the last line, which also stands for the errors beyond the limit. */
  lastId: string;
}

interface LoggedError {
  readonly type: 'MachineFailed';
  readonly sentence: string;
  readonly errorId: string;
}

/** @internal */
export function hiddenErrorLog(log: (event: LoggedError) => void): HideError {
  const periods = new Map<string, Period>();
  return ({ operation, code, text, key }) => {
    const [kind, now] = [`${code} ${operation}`, performance.now()];
    let period = periods.get(kind);
    if (period === undefined || now >= period.endsAt) {
      period = { endsAt: now + PERIOD_MINUTES * 60_000, lines: 0, lastId: '' };
      periods.set(kind, period);
    }
    if (period.lines === LINES_PER_PERIOD) return period.lastId;

    period.lines += 1;
    const errorId = idOf(key);
    period.lastId = errorId;
    const further =
      period.lines === LINES_PER_PERIOD
        ? ` (further errors get this id too, for up to ${PERIOD_MINUTES} minutes)`
        : '';
    const sentence = `Error ${errorId}${further}: a user's call of ${operation} got ${code}: ${text}`;
    log({ type: 'MachineFailed', sentence, errorId });
    return errorId;
  };
}

/**
 * Each retry with an idempotency key gets the same id, on any member. An id never depends on the
 * text, since a user could then test guesses of the text.
 */
function idOf(key: HiddenError['key']): string {
  const bytes =
    key === undefined
      ? randomBytes(ID_BYTES)
      : createHash('sha256').update(JSON.stringify(key)).digest();
  return bytes.toString('hex', 0, ID_BYTES);
}
