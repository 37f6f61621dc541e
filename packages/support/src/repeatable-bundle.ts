/**
 * Loads a bundle so that it can be evaluated any number of times. Node never frees a module, so a
 * new import for each evaluation would leak. The bundle's code becomes the body of a function
 * instead, inside a module that Node imports once, and for which it still maps stack traces.
 */
import { readFileSync } from 'node:fs';
import { parse } from 'es-module-lexer/js';
import type { Bundle } from './bundle.ts';
import { defaultOf, loading } from './import-bundle.ts';
import { importBundle } from './link-bundle.ts';

/**
 * Returns a function that evaluates all modules of the bundle anew, and resolves to its default
 * export. That function reads no file. Both reject with UsageError.
 */
export async function importRepeatable({
  file,
  module,
}: Pick<Bundle, 'file' | 'module'>): Promise<() => Promise<unknown>> {
  const text = repeatable(readFileSync(module, 'utf8'));
  const imported = await loading(file, () => importBundle(module, '', text));
  const evaluate = imported.default as () => Promise<object>;
  return () => loading(file, async () => defaultOf(await evaluate()));
}

/**
 * Returns a module whose default export evaluates the bundle, and resolves to `{ default }`. This
 * relies on the layout of `bundleModule`: a banner on the first line, one export statement after
 * all code, and then the source map. The code keeps its lines and columns.
 */
export function repeatable(text: string): string {
  const [imports, exports] = parse(text);
  const mapAt = text.lastIndexOf('\n//# sourceMappingURL=');
  const exportAt = exports[0] ? text.lastIndexOf('\nexport ', exports[0].start) : mapAt;
  const given = exports
    .filter((one) => one.type === 'direct')
    .find((one) => one.name === 'default');
  // For a CommonJS file, the default export is a call instead of a variable.
  const value = given && (given.localName ?? text.slice(given.end, text.indexOf(';', given.end)));

  let [body, statements, done] = ['', '', 0];
  for (const { type, importStart: start, importEnd: end } of imports) {
    if (type === 'dynamic' || type === 'import-meta') continue;
    const statement = text.slice(start, end);
    statements += `${statement};\n`;
    body += text.slice(done, start) + statement.replace(/./g, ' ');
    done = end;
  }
  body += text.slice(done, exportAt);
  return `export default async () => {${body}\nreturn { default: ${value} };\n};\n${statements}${text.slice(mapAt)}`;
}
