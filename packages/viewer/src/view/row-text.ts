/** The text of a row in the diagram, and the lines that it needs. */
import type { Layout } from '../model/layout.ts';
import { livenessAt } from '../model/liveness.ts';
import { outline } from '../model/outline.ts';
import type { Position, RunModel } from '../model/run-model.ts';

export interface RowText {
  /** What the liveness phase does before the event, and why the event mattered. May be empty. */
  readonly why: string;
  readonly what: string;
  /** The details of the row's text. Each includes its leading separator. */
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
  const { protocol } = run.recording.header;
  const brief = (text: string): string => {
    const line = text.replaceAll('\n', ' ');
    return protocol ? outline(line) : line;
  };
  return {
    why: [...livenessAt(run.recording.header, position), brief(why)].join('\n').trimStart(),
    what: isTold ? '' : brief(what),
    details: details.map(({ line }) => (protocol ? '\n' : ' · ') + brief(line)),
  };
}

/**
 * Wraps the text as a browser does with a monospace font. Rows cannot be measured, since only the
 * visible ones are rendered.
 */
export function linesOf({ why, what, details }: RowText, columns: number): number {
  const text = [`${why} ${what}`.trim(), ...details].join('');
  return text.split('\n').reduce((sum, line) => sum + wrappedLines(line, columns), 0);
}

function wrappedLines(text: string, columns: number): number {
  let [lines, used] = [1, 0];
  for (const word of text.split(/(?<=[ ,])/)) {
    // Characters of East Asian scripts take two columns.
    const { length } = word.replace(/[\u2e80-\uffef]/g, '..');
    if (used > 0 && used + length > columns) [lines, used] = [lines + 1, 0];
    for (used += length; used > columns; used -= columns) lines += 1;
  }
  return lines;
}
