/** Fits text to the width of the terminal. Output to a file or a pipe is not wrapped. */
import { stripVTControlCharacters } from 'node:util';
import { commandLine, cyan } from '../../../support/src/index.ts';

const MIN_WIDTH = 30;

/** The columns of the terminal, else those of `COLUMNS`, else `fallback`. */
export function terminalWidth(
  stream: NodeJS.WriteStream = process.stdout,
  fallback = Infinity,
): number {
  const columns = (stream.isTTY && stream.columns) || Number(process.env.COLUMNS);
  return columns > 0 ? Math.max(MIN_WIDTH, columns) : fallback;
}

/** The columns that a text takes: colours take none, and East Asian characters and emoji two. */
export function widthOf(text: string): number {
  const plain = stripVTControlCharacters(text);
  return [...plain].length + (plain.match(WIDE)?.length ?? 0);
}

const WIDE =
  /[\p{Script=Han}\p{Script=Hiragana}\p{Script=Katakana}\p{Script=Hangul}\p{Emoji_Presentation}\uff01-\uff60]/gu;

/**
 * Wraps each line between words, and indents continuation lines by an extra `hang`. Commands in the
 * text can still be copied and run.
 */
export function wrap(text: string, width = terminalWidth(), hang = 2): string {
  return text
    .split('\n')
    .flatMap((line) => wrapLine(line, width, hang))
    .join('\n');
}

/** Users' texts are escaped before they are wrapped, so none of them can hold this character. */
const NO_WRAP = '\0';

/** Marks source code, which `wrap` must leave whole so that it can be copied. */
export const unwrapped = (code: string): string => code.replace(/^/gm, NO_WRAP);

function wrapLine(line: string, width: number, hang: number): string[] {
  if (line.startsWith(NO_WRAP)) return [line.slice(NO_WRAP.length)];
  if (widthOf(line) <= width) return [line];
  const indent = ' '.repeat(Math.min(line.search(/\S|$/) + hang, width / 2));
  const at = line.search(new RegExp(`(?<=(?:^|[:?](?:${COLOUR})* )(?: |${COLOUR})*)${program()} `));
  if (at < 0) return wrapWords(line, width, indent);

  const [before, command] = [line.slice(0, at), line.slice(at)];
  if (stripVTControlCharacters(before).trim() === '') return wrapCommand(command, width, before);
  return [...wrapWords(before.trimEnd(), width, indent), ...wrapCommand(command, width, indent)];
}

const COLOUR = `${String.fromCharCode(27)}\\[[0-9;]*m`;

/** Matches one shell word, which may contain quoted spaces. */
const SHELL_WORD = /(?:'[^']*'|"[^"]*"|\\.|[^ ])+/g;

/** The pattern for the first words of a command that runs or installs something. */
const program = (): string =>
  `(?:${RegExp.escape(commandLine())}|npx [\\w-]+|(?:npm|pnpm|yarn|bun) (?:install|add|rebuild|run))`;

/**
 * The pattern for a command within a sentence. The command ends at its closing backtick or, if it
 * has none, at the end of the clause.
 */
const inlineCommand = (): string =>
  `\\(?(?:\`[\\w./-]+ [^\`]+\`[^ ]*|(?:${COLOUR})*${program()}(?:(?<![.,;)]) ${SHELL_WORD.source})+)`;

/** Never breaks a command across lines. The terminal soft-wraps it, so it can still be copied. */
function wrapWords(text: string, width: number, indent: string): string[] {
  const lines: string[] = [];
  let line = '';
  const words = new RegExp(`( *)(?:(${inlineCommand()})|([^ ]+))`, 'g');
  for (const [, gap = '', command, word = ''] of text.matchAll(words)) {
    const pieces = command === undefined ? piecesOf(word, width - indent.length) : [command];
    for (const [at, piece] of pieces.entries()) {
      const longer = line + (at === 0 ? gap : '') + piece;
      const isFull = line !== '' && widthOf(longer) > width;
      if (isFull) lines.push(line);
      line = isFull ? indent + piece : longer;
    }
  }
  return [...lines, line];
}

/**
 * Splits a word that no line can hold: after commas and slashes, or else anywhere. No piece begins
 * with a colon, which a CI runner could take for a command.
 */
function piecesOf(word: string, width: number): string[] {
  if (widthOf(word) <= width) return [word];
  return word
    .split(/(?<=[,/])(?!:)/)
    .flatMap((piece) => (widthOf(piece) <= width ? [piece] : (piece.match(CHARACTERS) ?? [])));
}

const CHARACTERS = new RegExp(`(?:${COLOUR}|.):*`, 'gsu');

/** Continues a command with backslashes. A word that is too long stays whole. */
function wrapCommand(command: string, width: number, indent: string): string[] {
  // cmd.exe and PowerShell use different line continuations, so do not wrap on Windows.
  if (widthOf(indent + command) <= width || process.platform === 'win32') return [indent + command];
  const lines: string[] = [];
  for (const word of command.match(SHELL_WORD) ?? []) {
    const last = lines.at(-1);
    if (last === undefined) lines.push(indent + word);
    else if (widthOf(`${last} ${word} \\`) <= width) lines[lines.length - 1] = `${last} ${word}`;
    else lines.push(`${indent}  ${word}`);
  }
  return lines.map((line, at) => (at === lines.length - 1 ? line : `${line} \\`));
}

/**
 * Colours code spans and removes their backticks. Backticks are kept if a CI runner would otherwise
 * read the text as a command (escape.ts). They are also kept in the user's own text: in a quoted
 * value, or in the failure's `message`.
 */
export function withCode(text: string, message: string | null = null): string {
  const replaced = (style: (code: string) => string): string =>
    text.replaceAll(QUOTED_OR_CODE, (whole, code?: string) =>
      code === undefined || message?.includes(whole) ? whole : style(code),
    );
  return /(^|\s)::|##\[/.test(replaced(String)) ? text : replaced(cyan);
}

const QUOTED_OR_CODE = /"(?:[^"\\]|\\.)*"|`([^`]+)`/g;

/** Formats a count as `12,345`. */
export const number = (count: number): string => Math.round(count).toLocaleString('en');

export const plural = (count: number, word: string): string =>
  `${count.toLocaleString('en')} ${word}${count === 1 ? '' : 's'}`;

const NAMES_SHOWN = 5;

/** Adds up the counts of each name, and returns text like `9 crash, 4 pause, 2 others`. */
export function mostFrequent(counts: readonly (readonly [name: string, count: number])[]): string {
  const sums = new Map<string, number>();
  for (const [name, count] of counts) sums.set(name, (sums.get(name) ?? 0) + count);
  const sorted = [...sums].sort(([, one], [, other]) => other - one);
  const shown = sorted.splice(0, NAMES_SHOWN);
  const rest = sorted.reduce((sum, [, count]) => sum + count, 0);
  const parts = shown.map(([name, count]) => `${number(count)} ${name}`);
  return [...parts, ...(rest > 0 ? [plural(rest, 'other')] : [])].join(', ');
}
