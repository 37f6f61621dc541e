/** Aligned columns for terminal output. */
import { bold } from '../../../support/src/index.ts';
import { terminalWidth, widthOf, wrap } from './layout.ts';

type Row = readonly string[];

const GAP = '  ';
/** Text is not wrapped into a column narrower than this. */
const MIN_TEXT = 28;

/**
 * If the table is too wide, its last column is wrapped. If that is not enough, the table continues
 * below, with its first column again.
 */
export function table(head: Row, rows: readonly Row[], width = terminalWidth()): string {
  const widths = head.map((_, at) =>
    [head, ...rows].reduce((most, row) => Math.max(most, widthOf(row[at] ?? '')), 0),
  );
  const startOf = (column: number): number =>
    widths.slice(0, column).reduce((sum, one) => sum + one + GAP.length, 0);
  const last = head.length - 1;

  if (last > 1 && startOf(last) + Math.min(widths[last]!, MIN_TEXT) > width) {
    const fitting = widths.findIndex((one, at) => at === last || startOf(at) + one > width);
    const split = Math.max(2, fitting);
    const left = (row: Row): Row => row.slice(0, split);
    const right = (row: Row): Row => [row[0] ?? '', ...row.slice(split)];
    return [left, right].map((part) => table(part(head), rows.map(part), width)).join('\n\n');
  }

  const line = (cells: Row): string => {
    const padded = widths.slice(0, last).map((one, at) => padEnd(cells[at] ?? '', one) + GAP);
    return beside(padded.join(''), cells[last] ?? '', width);
  };
  return [bold(line(head)), ...rows.map(line)].join('\n');
}

const padEnd = (text: string, width: number): string => text + ' '.repeat(width - widthOf(text));

/** Wraps a text to the right of `left`. */
function beside(left: string, text: string, width: number): string {
  const indent = ' '.repeat(widthOf(left));
  const wrapped = wrap(text, Math.max(width - indent.length, MIN_TEXT / 2), 0);
  return (left + wrapped.replaceAll('\n', `\n${indent}`)).trimEnd();
}

/** Two columns for help texts, indented. Without room for both, the right one goes below. */
export function columns(rows: readonly (readonly [left: string, right: string])[]): string[] {
  const width = terminalWidth();
  const most = Math.max(...rows.map(([left]) => left.length));
  const room = width - most - 2 * GAP.length;
  if (rows.every(([, right]) => Math.min(right.length, MIN_TEXT) <= room)) {
    return rows.map(([left, right]) => beside(GAP + left.padEnd(most) + GAP, right, width));
  }
  return rows.flatMap(([left, right]) => [
    wrap(GAP + left, width),
    wrap(`      ${right}`, width, 0),
  ]);
}

/** Names with values, one per line. */
export function facts(rows: readonly (readonly [name: string, value: string])[]): string {
  return rows.map(([name, value]) => `${name.padEnd(14)} ${value}`).join('\n');
}
