/** The syntax tree of a user's function. */
import { createRequire } from 'node:module';
import type * as acorn from 'acorn';
import { withAmbient } from '../../../sim/src/index.ts';

/** Most commands parse nothing, and should not wait for the parser to load. */
const loadParser = (): typeof acorn =>
  withAmbient(() => createRequire(import.meta.url)('acorn') as typeof acorn);

/** Null if its source cannot be read, as that of a bound function. */
export function parsedFunction(given: (...given: never[]) => unknown): acorn.AnyNode | null {
  const { parseExpressionAt } = loadParser();
  const source = String(given);
  // The source of a method is no expression by itself.
  for (const text of [`({ given: ${source} })`, `({ ${source} })`]) {
    try {
      const object = parseExpressionAt(text, 0, { ecmaVersion: 'latest' });
      const [property] = object.type === 'ObjectExpression' ? object.properties : [];
      if (property?.type === 'Property') return property.value;
    } catch {
      // The other form is next.
    }
  }
  return null;
}

/** Null if the parser does not know the file's syntax. */
export function parsedFile(source: string): acorn.Program | null {
  for (const sourceType of ['module', 'script'] as const) {
    try {
      return loadParser().parse(source, {
        ecmaVersion: 'latest',
        sourceType,
        allowReturnOutsideFunction: true,
      });
    } catch {
      // The other type is next.
    }
  }
  return null;
}

/** Lets each function, given by its body, begin with the expression `code`. */
export function withPrologues(
  source: string,
  prologues: readonly { readonly body: acorn.Function['body']; readonly code: string }[],
): string {
  const insertions = prologues.flatMap(({ body, code }) =>
    body.type === 'BlockStatement'
      ? [{ at: body.start + 1, text: `${code};` }]
      : [
          { at: body.start, text: `(${code}, ` },
          { at: body.end, text: ')' },
        ],
  );
  let result = '';
  let copied = 0;
  for (const { at, text } of insertions.sort((one, other) => one.at - other.at)) {
    result += source.slice(copied, at) + text;
    copied = at;
  }
  return result + source.slice(copied);
}

export const childrenOf = (node: acorn.AnyNode): acorn.AnyNode[] =>
  Object.values(node)
    .flat()
    .filter((child) => typeof child?.type === 'string');

/** The tokens of a piece of code, up to the first syntax that the parser does not know. */
export function* tokensOf(code: string): Generator<acorn.Token & { readonly value?: unknown }> {
  try {
    yield* loadParser().tokenizer(code, { ecmaVersion: 'latest', sourceType: 'module' });
  } catch (thrown) {
    if (!(thrown instanceof SyntaxError)) throw thrown;
  }
}
