/** Finds code spans in a text, by the same rule that `withCode` uses for terminal output. */

const QUOTED_OR_CODE = /"(?:[^"\\]|\\.)*"|`([^`]+)`/g;

/**
 * Splits a text into alternating plain and code parts. Backticks from the user are kept as they
 * are: those in a quoted value, or in the failure's own `message`.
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
