/** Finds the code in a text, by the same rule as `withCode` in a terminal. */

const QUOTED_OR_CODE = /"(?:[^"\\]|\\.)*"|`([^`]+)`/g;

/**
 * Returns plain text and code in turn. A user's backticks stay: those in a quoted value, or in the
 * failure's own `message`.
 */
export function splitAtCode(text: string, message: string | null = null): string[] {
  const parts: string[] = [];
  let from = 0;
  for (const { 0: whole, 1: code, index } of text.matchAll(QUOTED_OR_CODE)) {
    if (code === undefined || message?.includes(whole)) continue;
    parts.push(text.slice(from, index), code);
    from = index + whole.length;
  }
  return [...parts, text.slice(from)];
}
