/** What has changed in a real server between two moments. */
import type { Wait } from '#simulator';

export type Row = Readonly<Record<string, unknown>>;

export interface RowChange {
  /** For Redis, the pattern of the key. */
  readonly table: string;
  readonly before: Row | null;
  readonly after: Row | null;
  /** By column, the table whose ids it holds: that of a foreign key, or the row's own. */
  readonly ids: Readonly<Record<string, string>>;
}

/** Yields the condition for which it waits. */
export type Reading<T> = Generator<NonNullable<Wait['isMet']>, T, unknown>;

export interface ChangeReader {
  /** Marks the moment from which changes count. */
  begin(): Reading<void>;
  end(): Reading<readonly RowChange[]>;
}

/** Replaces the parts of a key that differ for each user, such as ids, with `*`. */
export function patternOf(key: string): string {
  return key
    .split(/([:/|#{}])/)
    .map((part) => (/[\d@]|.{24}/s.test(part) ? '*' : part))
    .join('');
}
