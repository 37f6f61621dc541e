/** Finds the rows that a failed invariant read last, to show them in the finding. */

import { shown } from '../../../../../sim/src/index.ts';
import {
  describeRows,
  type ReadRow,
  type RowView,
  rowsReadLast,
} from '../../../../machine/src/index.ts';
import { withDates } from '../findings/dates.ts';
import type { Version } from './version.ts';

/** Returns null if no row was read, or if only one was and the finding shows the whole state. */
export function readLast(
  version: Version,
  name: string,
  view: RowView,
  date: number,
  state: object,
): { readonly text: string; readonly rows: string[][] } | null {
  const { returned = [] } = version.inspect(
    `the invariant "${name}"`,
    view,
    date,
    (_, transaction) => rowsReadLast(version.spec.invariants.get(name)!, transaction),
  );
  const rows = returned as readonly ReadRow[];
  const isWhole = shown(state) === shown(state, Infinity);
  if (rows.length < (isWhole ? 2 : 1)) return null;
  return {
    text: describeRows(rows, (value) => withDates(shown(value))),
    rows: rows.map(({ table, key }) => [table, `.get(${shown(key)})`]),
  };
}
