/**
 * Detects state that user code keeps outside its bundle, such as globals, which survives reloading
 * the bundle. A thread with such state cannot verify that a failure is independent of earlier runs.
 */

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
