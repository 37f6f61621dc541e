/** Node evaluates a module once and never frees it. This makes one that can be evaluated again. */
import { parse } from 'acorn';

/**
 * Rewrites a bundle of esbuild to a module whose default export evaluates the bundle, and resolves
 * with `{ default }`. Lines keep their numbers, so that the source map still applies.
 */
export function repeatable(bundle: string): string {
  const text = bundle.replace(/^#!/, '//');
  const imports: string[] = [];
  let body = '';
  let at = 0;
  let result = 'undefined';
  for (const node of parse(text, { ecmaVersion: 'latest', sourceType: 'module' }).body) {
    if (!/^(Import|Export)/.test(node.type)) continue;
    const source = text.slice(node.start, node.end);
    body += text.slice(at, node.start) + source.replaceAll(/[^\n]/g, '');
    at = node.end;

    if (node.type === 'ImportDeclaration') imports.push(source.replaceAll('\n', ' '));
    else if (node.type === 'ExportDefaultDeclaration') {
      result = text.slice(node.declaration.start, node.declaration.end);
    } else result = /([\w$]+) as default\b/.exec(source)?.[1] ?? result;
  }
  const start = `${imports.join('')} export default async () => {`;
  return `${start}${body}\nreturn { default: ${result} }; };${text.slice(at)}`;
}
