/** Finds code spans in a text, by the same rule that `withCode` uses for terminal output. */

const QUOTED_OR_CODE = /"(?:[^"\\]|\\.)*"|`([^`]+)`/g;

/**
 * Splits a text into alternating plain and code parts. Backticks that came from the user do not
 * mark code. So backticks are left in place inside a double-quoted value, and around text that also
 * has them in the failure's `message`.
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
