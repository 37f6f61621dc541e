/**
 * Formats values of users' protocols and state machines. Also extracts marks such as `tx=2`, by
 * which explanations match a Prepare with its Commit.
 */
import type { Texts } from './recording.ts';

/** The maximum length of a state's field, in characters. */
const FIELD = 300;
const MARKS = 16;
const LONGEST_MARK = 60;

/** Formats a value as one line of JSON, with maps as objects and sets as lists. Never throws. */
export function shown(value: unknown, limit: number = FIELD): string {
  return clipped(textOf(value), limit);
}

function textOf(value: unknown): string {
  try {
    return JSON.stringify(value, plain) ?? 'nothing';
  } catch {
    return String(value);
  }
}

function plain(_key: string, value: unknown): unknown {
  if (value instanceof Set) return endsOf([...value], leftOut);
  if (Array.isArray(value)) return endsOf(value, leftOut);
  if (typeof value === 'bigint') return `${value}n`;
  if (ArrayBuffer.isView(value)) return `${value.byteLength} bytes`;
  if (!(value instanceof Map)) return value;
  const entries = endsOf([...value], (count): [unknown, unknown] => ['…', leftOut(count)]);
  const isNamed = entries.every(([key]) => typeof key === 'string' || typeof key === 'number');
  return isNamed ? Object.fromEntries(entries) : entries;
}

const KEPT_ITEMS = { first: 20, last: 40 } as const;

const leftOut = (count: number): string => `… ${count} more …`;

/**
 * Keeps both ends of a long list. States grow and are formatted at every step, so this saves time.
 */
function endsOf<T>(all: readonly T[], between: (count: number) => T): readonly T[] {
  const { first, last } = KEPT_ITEMS;
  const count = all.length - first - last;
  return count <= 1 ? all : [...all.slice(0, first), between(count), ...all.slice(-last)];
}

/** Shortens a text in the middle, since both ends of a growing value are informative. */
function clipped(text: string, limit: number): string {
  if (text.length <= limit) return text;
  const head = Math.floor(limit / 3);
  return `${text.slice(0, head)} … ${text.slice(text.length - (limit - head - 3))}`;
}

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
