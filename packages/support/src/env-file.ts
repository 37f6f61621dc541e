/** Splits the text of a `.env` file into its statements. */
import { parseEnv } from 'node:util';

/** An assignment whose quoted value may span lines, or else any other line. */
const STATEMENT =
  /^[^\S\n]*(?:(?:export\s+)?([\w.-]+)[^\S\n]*=[^\S\n]*("[^"]*"|'[^']*'|`[^`]*`|.*))?(.*)/gm;

export interface EnvFile {
  /** `written` is the value with its quotes, and with a comment if it has no quotes. */
  readonly entries: readonly (readonly [name: string, value: string, written: string])[];
  /** The lines that are neither an assignment nor a comment. */
  readonly invalid: readonly { readonly line: number; readonly text: string }[];
}

/** Node skips an invalid line in silence, so Node parses only the values. */
export function parseEnvFile(given: string): EnvFile {
  const text = given.replace(/\r\n?/g, '\n');
  const entries: [string, string, string][] = [];
  const invalid: { line: number; text: string }[] = [];
  for (const { 0: whole, 1: name, 2: value, 3: rest, index } of text.matchAll(STATEMENT)) {
    if (!/^\s*(#|$)/.test(rest!)) {
      invalid.push({ line: text.slice(0, index).split('\n').length, text: whole });
    } else if (name !== undefined) {
      const parsed = parseEnv(`value=${value!.trim()}\n`) as { readonly value?: string };
      entries.push([name, parsed.value ?? '', value!]);
    }
  }
  return { entries, invalid };
}
