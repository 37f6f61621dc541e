/** Tells the counters and log entries of a refused request from work that it has left half done. */
import { isCall } from './calls.ts';
import type { Difference } from './masks.ts';
import { isWrite, mentions, tablesWrittenBy, wordOfTable } from './statements.ts';
import type { Executed, Trial } from './trial.ts';

const hasFailed = ({ answer }: Executed): boolean =>
  answer!.isError || /^(no rows|(UPDATE|DELETE|INSERT 0) 0)$/.test(answer!.text);

/**
 * A write is half-done work if it lies between a read of a table and a failed write to that table,
 * as when an order is inserted before an optimistic lock fails.
 */
function isHalfDone(statements: readonly Executed[], at: number): boolean {
  return statements.slice(at + 1).some((later) => {
    // A transaction that was rolled back has left nothing, so it excuses nothing.
    if (statements[at]!.statement.block > 0 && /^rollback$/i.test(later.statement.text))
      return true;
    const tables = new Set(tablesWrittenBy(later));
    return hasFailed(later) && statements.slice(0, at).some((one) => mentions(one, tables));
  });
}

export const sum = (values: readonly string[]): number =>
  values.reduce((total, value) => total + Number(value), 0);

/**
 * Tells whether an expiring number is higher by one. A guard such as INCR admits the request that
 * gets 1, and so counts the loser only if both have got that far. If the loser goes on to write
 * something else, this number was not what refused it.
 */
export function isGuardCount(
  { table, aspect, found, expected }: Difference,
  { changes, statements }: Trial,
  refused: readonly number[],
): boolean {
  if (aspect === 'rows' || sum(found) - sum(expected) !== 1) return false;
  const changed = changes.filter((one) => one.table === table);
  if (changed.length === 0 || !changed.every((one) => one.expires)) return false;
  return refused.some((request) => {
    const last = statements.findLast((one) => one.request === request && isWrite(one));
    return last !== undefined && mentions(last, new Set([wordOfTable(table)]));
  });
}

/**
 * `all` holds the differences of the trial, and `refused` the positions of its refused requests.
 */
export function isBookkeeping(
  { table, path, overwrites }: Difference,
  all: readonly Difference[],
  trial: Trial,
  refused: readonly number[],
): boolean {
  const amount = all.find((one) => one.aspect === 'amount' && one.path === path);
  const excess = amount === undefined ? 0 : sum(amount.found) - sum(amount.expected);
  const countsRequests = excess > 0 && excess <= refused.length;
  if (isCall(table) || (overwrites && !countsRequests)) return false;

  const word = wordOfTable(table);
  const writesTable = (one: Executed): boolean =>
    isWrite(one) && !hasFailed(one) && (word === '' || mentions(one, new Set([word])));
  return refused.some((request) => {
    const own = trial.statements.filter((one) => one.request === request);
    return own.some((one, at) => writesTable(one) && !isHalfDone(own, at));
  });
}
