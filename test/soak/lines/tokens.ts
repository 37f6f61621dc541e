/** Maps the tokens of generated code to their positions in the sources. */
import { existsSync, readFileSync } from 'node:fs';
import { SourceMap } from 'node:module';
import path from 'node:path';

/**
 * An offset in the generated code, and its source position as `FILE:LINE:COLUMN`, both counted from
 * 1.
 */
export type Token = readonly [offset: number, place: string];

/** A bundle holds other bundles as base64, which counts as one token despite its `+` and `/`. */
const TOKEN = /[\w+/]{200,}|[\w$#'"`]+/g;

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
    for (const { index } of text.matchAll(TOKEN)) {
      const place = locate(line, index);
      if (place !== null) tokens.push([start + index, place]);
    }
    start += text.length + 1;
  }
  return tokens;
}

/** The tokens of a file in `dist`. One that only re-exports has no source map, and no tokens. */
export function compiledTokens(file: string): Token[] {
  if (!existsSync(`${file}.map`)) return [];
  const map = new SourceMap(JSON.parse(readFileSync(`${file}.map`, 'utf8')));
  return tokensOf(readFileSync(file, 'utf8'), (line, column) => {
    const found = map.findEntry(line, column);
    if (!('originalSource' in found) || found.originalSource === undefined) return null;
    if (found.generatedLine !== line || found.generatedColumn !== column) return null;
    const source = path.join(file, '..', found.originalSource);
    return `${source}:${found.originalLine + 1}:${found.originalColumn + 1}`;
  });
}
