/** The text of a row in the diagram, and the lines that it needs. */
import type { Layout } from '../model/layout.ts';
import type { Position, RunModel } from '../model/run-model.ts';

export interface RowText {
  /** Why the event mattered, or nothing. */
  readonly why: string;
  readonly what: string;
  readonly details: readonly string[];
}

export function rowText(
  { events, steps, run }: RunModel,
  { filter }: Layout,
  position: Position,
): RowText {
  const { what, did } = events[position]!;
  const why = steps.get(position) ?? '';
  // How an entry travelled says nothing about a mistake in the machine.
  const isTold =
    why !== '' && (filter === 'steps' || run.recording.header.diagnosis?.isComplete === true);
  const details = did.filter(({ type, line }) =>
    isTold ? type === 'log' || type === 'moment' : line !== what,
  );
  return { why, what: isTold ? '' : what, details: details.map(({ line }) => line) };
}

/**
 * Wraps the text as a browser does with a monospace font. Rows cannot be measured, since only the
 * visible ones are rendered.
 */
export function linesOf({ why, what, details }: RowText, columns: number): number {
  let [lines, used] = [1, 0];
  for (const word of [`${why} ${what}`.trim(), ...details].join(' · ').split(/(?<=[ ,])/)) {
    // Characters of East Asian scripts take two columns.
    const { length } = word.replace(/[\u2e80-\uffef]/g, '..');
    if (used > 0 && used + length > columns) [lines, used] = [lines + 1, 0];
    for (used += length; used > columns; used -= columns) lines += 1;
  }
  return lines;
}
