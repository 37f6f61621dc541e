/** Maps the tokens of generated code to their positions in the sources. */
import { SourceMap } from 'node:module';

/**
 * An offset in the generated code, and its source position as `FILE:LINE:COLUMN`, both counted from
 * 1.
 */
export type Token = readonly [offset: number, place: string];

/**
 * `locate` gets a line and a column of the code, counted from 0, and returns null if they have no
 * source.
 */
export function tokensOf(
  code: string,
  locate: (line: number, column: number) => string | null,
): Token[] {
  const tokens: Token[] = [];
  let start = 0;
  for (const [line, text] of code.split('\n').entries()) {
    for (const { index } of text.matchAll(/[\w$#'"`]+/g)) {
      const place = locate(line, index);
      if (place !== null) tokens.push([start + index, place]);
    }
    start += text.length + 1;
  }
  return tokens;
}

/**
 * The tokens of a file that the compiler has written to `dist`. Words in comments have no entry.
 */
export function compiledTokens(code: string, mapText: string, source: string): Token[] {
  const map = new SourceMap(JSON.parse(mapText));
  return tokensOf(code, (line, column) => {
    const found = map.findEntry(line, column);
    if (!('originalLine' in found)) return null;
    if (found.generatedLine !== line || found.generatedColumn !== column) return null;
    return `${source}:${found.originalLine + 1}:${found.originalColumn + 1}`;
  });
}
