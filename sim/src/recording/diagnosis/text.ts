/** Formats operations, values and changes for a diagnosis. */
import type { Entry } from '../../../../packages/core/src/index.ts';
import type { RanStep } from '../../machine/system.ts';
import { compare, type Part, pathText } from '../../values/compare.ts';
import { shown } from '../../values/show.ts';
import type { RecordedOperation, StateComparison } from '../format/recording.ts';
import { commandsOf, type Inspector, MAX_VALUE_LENGTH } from './inspector.ts';

const MAX_ROW_LENGTH = 200;
const MAX_ROWS = 30;
/** Unchanged parts only show where the changed ones are. */
const MAX_UNCHANGED = 4;
const MAX_CHANGES = 3;

/** Marks a text as code. Backticks in it are written as JSON would escape them. */
export const code = (text: string): string => `\`${text.replaceAll('`', '\\u0060')}\``;

export function entryText(entry: Entry, inspector: Inspector): string {
  const [first, ...others] = commandsOf(entry);
  if (first === undefined) return `entry ${entry.index}`;
  return code(inspector.request(first)) + (others.length === 0 ? '' : ` and ${others.length} more`);
}

/** The timers and commands of one entry. A timer may have run many times. */
export function listText(ran: readonly RanStep[]): string {
  const distinct = [...new Set(ran.map(({ text }) => text))];
  const listed = distinct.slice(0, MAX_CHANGES);
  const texts = listed.map(code).join(' and ');
  if (distinct.length === listed.length) return texts;
  let hidden = 0;
  for (const { text, effects } of ran) if (!listed.includes(text)) hidden += effects;
  const emitted =
    hidden === 0 ? '' : ` (emitting ${hidden} ${hidden === 1 ? 'effect' : 'effects'})`;
  return `${texts} and ${distinct.length - listed.length} more${emitted}`;
}

export function operationText({ f, input }: RecordedOperation, inspector: Inspector): string {
  return code(inspector.call(f, input));
}

export function valueText(value: unknown, limit = MAX_VALUE_LENGTH): string {
  return value === undefined ? 'nothing' : shown(value, limit);
}

/** Formats the first changes as `seq 6 → 7`. */
export function changesText(root: string, parts: readonly Part[]): string {
  const texts = parts.slice(0, MAX_CHANGES).map(({ path, values: [before, after] }) => {
    return `${code(pathText(root, path))} ${valueText(before)} → ${valueText(after)}`;
  });
  const more = parts.length - texts.length;
  return texts.join(', ') + (more > 0 ? `, and ${more} more` : '');
}

/** Compares two states: the parts that differ, and a few others that are nearest to them. */
export function comparisonOf(
  about: Pick<StateComparison, 'title' | 'labels'>,
  root: string,
  states: Part['values'],
): StateComparison {
  const parts = compare(...states);
  const changed = parts.flatMap(({ isChanged }, at) => (isChanged ? [at] : [])).slice(0, MAX_ROWS);
  const distance = (at: number): number =>
    Math.min(parts.length, ...changed.map((one) => Math.abs(one - at)));
  const unchanged = parts
    .flatMap(({ isChanged }, at) => (isChanged ? [] : [at]))
    .sort((one, other) => distance(one) - distance(other))
    .slice(0, changed.length === 0 ? MAX_ROWS : MAX_UNCHANGED);
  const kept = new Set([...changed, ...unchanged].map((at) => parts[at]));
  const rows = parts
    .filter((part) => kept.has(part))
    .map(({ path, values: [one, other], isChanged }) => ({
      path: pathText(root, path),
      values: [valueText(one, MAX_ROW_LENGTH), valueText(other, MAX_ROW_LENGTH)] as const,
      isChanged,
    }));
  return { ...about, rows, leftOut: parts.length - rows.length };
}

/** A step of a path, without the call in `.get(3)` or `.has(3)`. */
export const keyIn = (step: string): string => step.replace(/^\.(get|has)\(/, '(');
