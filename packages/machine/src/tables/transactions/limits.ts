/** The limits of one command, query, timer or row migration. The manual states them too. */

import { formatBytes, formatCount } from '../../format-limit.ts';
import { type Rejection, reject } from '../../rejection.ts';

export const MAX_KEY_LENGTH = 1000;
export const MAX_ROWS_READ = 50_000;
export const MAX_BYTES_READ = 32 << 20;
export const MAX_ROWS_CHANGED = 10_000;
/** Counting this many rows or index entries costs as much as reading one row. */
export const COUNTED_PER_READ = 20;
/** These bound one row's entries in a multi-index, so that one command can always delete them. */
export const MAX_KEYS_OF_ROW = 1000;
export const MAX_ENTRY_BYTES_OF_ROW = 256 << 10;

export const exceeded = (message: string): Rejection<'LIMIT_EXCEEDED', string> =>
  reject('LIMIT_EXCEEDED', message);

export const SMALLER_STEPS = 'Do the work in several calls, each with a range or a limit';
export const TIME_IS_OVER = exceeded(`it has reached its time limit. ${SMALLER_STEPS}`);
export const READS_TOO_MANY = exceeded(
  `it reads more than ${formatCount(MAX_ROWS_READ)} rows. ${SMALLER_STEPS}`,
);
export const COUNTS_TOO_MANY = exceeded(
  `it reads more than ${formatCount(MAX_ROWS_READ)} rows, where ${COUNTED_PER_READ} counted ones are one. Give count a limit, or keep the number in a row`,
);
export const READS_TOO_MUCH = exceeded(
  `it reads more than ${formatBytes(MAX_BYTES_READ)}. ${SMALLER_STEPS}`,
);
export const CHANGES_TOO_MANY = exceeded(
  `it changes more than ${formatCount(MAX_ROWS_CHANGED)} rows. ${SMALLER_STEPS}`,
);

export function changesTooMuch(maxBytes: number): Rejection {
  return exceeded(
    `its input, changed rows and result have more than ${maxBytes} bytes. ${SMALLER_STEPS}`,
  );
}

export function keyTooLong(owner: string): Rejection {
  return exceeded(
    `a key of ${owner} has more than ${formatCount(MAX_KEY_LENGTH)} characters. Limit its length in the input`,
  );
}

export function tooManyKeys(owner: string): Rejection {
  return exceeded(
    `a row has more than ${formatCount(MAX_KEYS_OF_ROW)} keys or ${formatBytes(MAX_ENTRY_BYTES_OF_ROW)} of entries in ${owner}. Limit the list in the input, or keep it in a table of its own`,
  );
}
