/**
 * Formats the messages and states of users' protocols. Also extracts marks such as `tx=2`, by
 * which explanations match a Prepare with its Commit.
 */
import { shown } from '../../values/show.ts';
import type { Texts } from './recording.ts';

const MARKS = 16;
const LONGEST_MARK = 60;

/** Formats a message without its type, as `{"tx":2}`. Returns '' if nothing else is in it. */
export function contentOf(message: object): string {
  const { type: _, ...rest } = message as Readonly<Record<string, unknown>>;
  return Object.keys(rest).length === 0 ? '' : shown(rest, 200);
}

/** Formats a member's state by field. */
export function fieldsOf(state: unknown): Texts {
  const isFielded =
    typeof state === 'object' &&
    state !== null &&
    !(state instanceof Map) &&
    !(state instanceof Set) &&
    !Array.isArray(state);
  const fields = isFielded ? Object.entries(state) : [['state', state] as const];
  const written = fields.filter(([, value]) => value !== undefined);
  return Object.fromEntries(written.map(([field, value]) => [field, shown(value)]));
}

/**
 * Returns the numbers and short strings in a value with their field names, as `tx=2`. A message's
 * type is left out.
 */
export function marksOf(value: unknown): readonly string[] {
  const marks = new Set<string>();
  collect('', value, marks, 0);
  return [...marks].slice(0, MARKS);
}

function collect(field: string, value: unknown, marks: Set<string>, depth: number): void {
  if (typeof value === 'number' || typeof value === 'string') {
    const mark = `${field}=${value}`;
    if (field !== '' && field !== 'type' && mark.length <= LONGEST_MARK) marks.add(mark);
  } else if (typeof value === 'object' && value !== null && depth < 4) {
    if (ArrayBuffer.isView(value)) return;
    for (const [name, inner] of Object.entries(value)) {
      collect(Array.isArray(value) ? field : name, inner, marks, depth + 1);
    }
  }
}
