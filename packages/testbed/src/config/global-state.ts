/**
 * Detects state that user code keeps outside its bundle, such as globals, which survives reloading
 * the bundle. A thread with such state cannot verify that a failure is independent of earlier runs.
 */
import { readFileSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import { parse } from 'es-module-lexer/js';
import type { Bundle } from '../../../support/src/index.ts';

const CLASSES = [
  Object,
  Function,
  Array,
  String,
  Number,
  BigInt,
  Symbol,
  Date,
  RegExp,
  Promise,
  Map,
  Set,
  Uint8Array,
  Buffer,
];
const HOLDERS: readonly object[] = [
  ...[globalThis, process, console, Math, JSON, Reflect, Error.prototype],
  ...CLASSES.flatMap((one) => [one, one.prototype as object]),
];

/** This text changes when code adds a global, extends a built-in or changes the environment. */
export function globalState(): string {
  return JSON.stringify([HOLDERS.flatMap(Reflect.ownKeys).map(String).sort(), process.env]);
}

const BUNDLERS_REQUIRE = /^import \{ createRequire as \w*requireFrom \}/;

const loadsUserModule = (one: ReturnType<typeof parse>[0][number]): boolean =>
  one.type === 'dynamic' && !isBuiltin(one.specifier ?? '');

/** Whether the bundle can load external modules, whose state survives reloading the bundle. */
export function loadsOtherModules({ module }: Pick<Bundle, 'module'>): boolean {
  const code = readFileSync(module, 'utf8');
  // The bundler adds a `require` for CommonJS code, which mostly needs it for Node's own modules.
  const requires = code
    .replace(BUNDLERS_REQUIRE, '')
    .replaceAll(/\b__require\("([^"]+)"\)/g, (call, name: string) => (isBuiltin(name) ? '' : call));
  if (/\bcreateRequire\b|\b__require\b(?! = )/.test(requires)) return true;
  // A comment or a string may look like a call, as one in zod does.
  return /\bimport\s*\(/.test(code) && parse(code)[0].some(loadsUserModule);
}
