/** Quotes text as one word of the user's shell: a POSIX shell, cmd.exe or PowerShell. */
import { sanitizeLine } from './escape.ts';

const PLAIN = /^[\w@%+=:,./-]+$/;
/**
 * PowerShell reads `a,b` as a list and `007` or `1kb` as a number, and splits `-a.b` at its dot.
 */
const PLAIN_ON_WINDOWS = /^(?:[A-Za-z_/][\w+=:./-]*|-[A-Za-z-][\w-]*|0|[1-9]\d{0,8})$/;

export function shellWord(text: string): string {
  // Git Bash sets this variable.
  if (process.platform !== 'win32' || process.env.MSYSTEM) return posixWord(text);
  if (PLAIN_ON_WINDOWS.test(text)) return text;
  // cmd.exe has no way to write a control character, so it is only shown.
  const printable = sanitizeLine(text);
  return isPowerShell() ? powerShellWord(printable) : cmdWord(printable);
}

/**
 * PowerShell adds a folder of the user's to this variable. Both shells get double quotes, so a
 * wrong guess matters only for a word with `$`, `%` or a backtick.
 */
function isPowerShell(): boolean {
  const { PSModulePath: modules = '', USERPROFILE: home } = process.env;
  return home !== undefined && modules.includes(home);
}

const powerShellWord = (text: string): string =>
  `"${text.replaceAll(/[`$\u201c-\u201e]/g, '`$&').replaceAll('"', '""')}"`;

/**
 * cmd.exe expands `%NAME%` inside quotes too, and a caret escapes only outside of them. `$` gets
 * the same, in case the word is pasted into PowerShell.
 */
function cmdWord(text: string): string {
  const word = text.replaceAll(/([%$])|[^%$]+/g, (part, special) =>
    special ? `^${part}` : `"${part.replaceAll(/\\+(?="|$)/g, '$&$&').replaceAll('"', '""')}"`,
  );
  return word || '""';
}

/** Unsafe characters (escape.ts) are escaped, except trailing line breaks. */
function posixWord(text: string): string {
  if (PLAIN.test(text)) return text;
  const [, body = '', breaks = ''] = /^(.*?)(\n*)$/su.exec(text) ?? [];
  return isPrintable(body)
    ? quoted(text)
    : `"$(printf '${printed(body)}')"${breaks && quoted(breaks)}`;
}

const quoted = (text: string): string => `'${text.replaceAll("'", `'\\''`)}'`;
const isPrintable = (text: string): boolean => sanitizeLine(text) === text;

/** For printf, in single quotes: escapes all but plain characters. */
function printed(text: string): string {
  const octal = (byte: number): string => `\\${byte.toString(8).padStart(3, '0')}`;
  const bytes = (character: string): string => [...Buffer.from(character)].map(octal).join('');
  return text.replaceAll(/[^\w@+=,./ ]/gu, bytes);
}
