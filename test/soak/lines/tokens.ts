/** Maps the tokens of generated code to their positions in the sources. */
import { existsSync, readFileSync } from 'node:fs';
import { SourceMap } from 'node:module';
import path from 'node:path';

/**
 * An offset in the generated code, and its source position as `FILE:LINE:COLUMN`, both counted from
 * 1.
 */
export type Token = readonly [offset: number, place: string];

/** Maps each name in the coverage report to the folder in `packages` that is measured for it. */
export const FOLDERS: Readonly<Record<string, string>> = {
  client: 'client/src',
  node: 'node/src',
  api: 'api/src',
  kv: 'kv/src',
  browser: 'machine/src/browser',
};
export const PACKAGES: readonly string[] = Object.values(FOLDERS).map((one) => one.split('/')[0]!);

/** esbuild begins the code of each file in a bundle with this comment. */
const FILE_COMMENT = /^\/\/ (\S+\.[cm]?[jt]s)$/;
const MEASURED = new RegExp(`(^|/)(${PACKAGES.join('|')})/(src|dist)/`);

/**
 * `locate` gets a line and a column of the code, counted from 0, and returns null if they have no
 * source. Files of other packages are left out, since they are most of a bundle.
 */
export function tokensOf(
  code: string,
  locate: (line: number, column: number) => string | null,
): Token[] {
  const tokens: Token[] = [];
  let start = 0;
  let isMeasured = true;
  for (const [line, text] of code.split('\n').entries()) {
    const [, file] = FILE_COMMENT.exec(text) ?? [];
    if (file !== undefined) isMeasured = MEASURED.test(file);
    for (const { index } of isMeasured ? text.matchAll(/[\w$#'"`]+/g) : []) {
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
