/** Finds `**` in the user's code. It is as inexact as Math.pow, but no trap can see an operator. */

import { findSourceMap, type SourceMapping } from 'node:module';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { HOST_ADVICE } from '../../../../sim/src/index.ts';
import { filesOfBundle } from './own-source.ts';

/** Returns a warning for each use. `module` is a bundle that has been imported. */
export async function powerWarnings(module: string): Promise<string[]> {
  const map = findSourceMap(pathToFileURL(module).href);
  const warnings: string[] = [];
  let first = 0;
  for (const { code: part, isOwn } of filesOfBundle(module)) {
    const isSearched = isOwn && / \*\*=? /.test(part);
    for (const { line, column } of isSearched ? await powersIn(part) : []) {
      const found = map?.findEntry(first + line - 1, column) as SourceMapping | undefined;
      const where = found?.originalSource
        ? `${path.basename(found.originalSource)}:${found.originalLine + 1}`
        : 'the machine';
      warnings.push(`${where} uses **, ${HOST_ADVICE.engine}`);
    }
    first += part.split('\n').length - 1;
  }
  return [...new Set(warnings)];
}

/** Leaves out a power of two written integers that is exact, such as `2 ** 32`. */
async function powersIn(code: string): Promise<{ line: number; column: number }[]> {
  const { tokenizer } = await import('acorn');
  try {
    const tokens = [
      ...tokenizer(code, { ecmaVersion: 'latest', sourceType: 'module', locations: true }),
    ];
    const textOf = (at: number): string => code.slice(tokens[at]?.start, tokens[at]?.end);
    const isExact = (at: number): boolean => {
      const operands = [textOf(at - 1), textOf(at + 1)];
      const [base, exponent] = operands.map(Number) as [number, number];
      const isSmall = base === 2 || Number.isSafeInteger(base ** exponent);
      return (
        operands.some((one) => /^\d+n$/.test(one)) ||
        (operands.every((one) => /^\d+$/.test(one)) && isSmall)
      );
    };
    return tokens.flatMap(({ loc }, at) =>
      /^\*\*=?$/.test(textOf(at)) && !isExact(at) ? [loc!.start] : [],
    );
  } catch {
    // Syntax that the tokenizer does not know costs only a warning.
    return [];
  }
}
