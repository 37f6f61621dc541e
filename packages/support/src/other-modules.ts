/** Whether a bundle is closed: the state of a module outside it survives a reload of the bundle. */
import { readFileSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import { parse } from 'es-module-lexer/js';
import type { Bundle } from './bundle.ts';

const BUNDLERS_REQUIRE = /^import \{ createRequire as \w*requireFrom \}/;

const loadsUserModule = (one: ReturnType<typeof parse>[0][number]): boolean =>
  one.type === 'dynamic' && !isBuiltin(one.specifier ?? '');

export function loadsOtherModules({ module }: Pick<Bundle, 'module'>): boolean {
  const code = readFileSync(module, 'utf8');
  // The bundler adds a `require` for CommonJS code, which mostly needs it for Node's own modules.
  const requires = code
    .replace(BUNDLERS_REQUIRE, '')
    .replaceAll(/\b__require\("([^"]+)"\)/g, (call, name: string) => (isBuiltin(name) ? '' : call));
  if (/\bcreateRequire\b|(?<!function )\b__require\b(?! = )/.test(requires)) return true;
  // A comment or a string may look like a call, as one in zod does.
  return /\bimport\s*\(/.test(code) && parse(code)[0].some(loadsUserModule);
}
