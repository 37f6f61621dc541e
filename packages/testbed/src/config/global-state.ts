/**
 * A user's code may keep a value outside its bundle, where a new evaluation of the bundle would find
 * it. A thread in which that may have happened cannot show that a failure needs no earlier run.
 */
import { readFileSync } from 'node:fs';
import type { Bundle } from '#support/bundle';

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

/** Whether the bundle can load modules that it does not hold, which a thread evaluates only once. */
export function loadsOtherModules({ module }: Pick<Bundle, 'module'>): boolean {
  const code = readFileSync(module, 'utf8');
  return /\bcreateRequire\b|\bimport\(/.test(code);
}
