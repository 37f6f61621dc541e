/**
 * Makes untrusted text safe to print: messages, names and values from runs, files and user code.
 * Such text must not move a terminal's cursor, ring its bell, change the reading direction, or be a
 * command for the runner of GitHub Actions. The runner executes lines that begin with `::`, also
 * after blanks, and `##[` anywhere. Text is escaped only where it is printed; files keep it
 * unchanged. Secrets are masked here too, before a line is wrapped or shortened.
 */
import { masked, maskedValue } from './secrets/masked.ts';

/** Control characters, including line breaks. */
export const CONTROL = /[\p{Cc}\p{Bidi_Control}\u2028\u2029]/gu;

const NAMED: Readonly<Record<string, string>> = { '\n': '\\n', '\r': '\\r', '\t': '\\t' };

function escaped(character: string): string {
  const code = character.charCodeAt(0).toString(16).padStart(4, '0');
  return NAMED[character] ?? `\\u${code}`;
}

/** Escapes runner commands, and control characters other than line breaks. Apply it only once. */
export function sanitize(text: string): string {
  return masked(text)
    .replaceAll(CONTROL, (character) => (character === '\n' ? character : escaped(character)))
    .replaceAll(/(^|\s)::/gu, '$1\\::')
    .replaceAll('##[', '##\\[');
}

/** Escapes line breaks too. */
export const sanitizeLine = (text: string): string =>
  sanitize(masked(text).replaceAll('\n', () => escaped('\n')));

/** Escapes the text, and indents all lines but the first. */
export const sanitizeBlock = (text: string): string => sanitize(text).replaceAll('\n', '\n  ');

/** A value as JSON on one line, which parses to the same value, apart from its secrets. */
export function sanitizeJson(value: unknown): string {
  return JSON.stringify(maskedValue(value))
    .replaceAll(CONTROL, escaped)
    .replaceAll('##[', '#\\u0023[');
}
