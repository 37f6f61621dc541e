/** Describes what has changed in a real server between two moments. */
import type { Wait } from '../../../../../sim/src/index.ts';

export type Row = Readonly<Record<string, unknown>>;

export interface RowChange {
  /** For Redis, this is the pattern of the key. */
  readonly table: string;
  /** A key of Redis with slashes. `ignore` matches it too, since its pattern may lack a folder. */
  readonly key?: string;
  readonly before: Row | null;
  readonly after: Row | null;
  /** Maps each column that holds ids to their table, which may be the row's own. */
  readonly ids: Readonly<Record<string, string>>;
  /** This is true for a key of Redis that has a time to live. */
  readonly expires?: boolean;
}

/** Yields the condition for which it waits. */
export type Reading<T> = Generator<NonNullable<Wait['isMet']>, T, unknown>;

export interface ChangeReader {
  /** Marks the moment from which changes count. */
  begin(): Reading<void>;
  end(): Reading<readonly RowChange[]>;
  /** Reverts the changes that `end` has just returned. Returns false if that is not possible. */
  undo(): Reading<boolean>;
}

/** Tells a hash or a token in base64, whose slashes separate nothing, from a path or a name. */
function isBase64(text: string): boolean {
  if (!/^[\w+/-]{20,}={0,2}$/.test(text)) return false;
  const isMixed = /[a-z]/.test(text) && text.split(/[A-Z]/).length > 5;
  return text.endsWith('=') || (isMixed && !/\/[a-z]{4,}(\/|$)/.test(text));
}

/** The name of a folder consists of words, as in `rate_limit/` or `OrderItems/`. */
const FOLDERS_AND_REST = /((?:\/?[A-Z]?[a-z]{3,}(?:[A-Z_-][a-z]{2,})*\/)*)([^:|#{}]+)/g;

/** Replaces the parts of a key that differ for each user, such as ids, with `*`. */
export function patternOf(key: string): string {
  return key
    .replaceAll(FOLDERS_AND_REST, (whole, folders: string, rest: string) =>
      isBase64(rest) ? `${folders}*` : whole,
    )
    .split(/([:/|#{}])/)
    .map((part) => (/[\d@]|.{24}/s.test(part) ? '*' : part))
    .join('');
}
