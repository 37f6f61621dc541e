/**
 * Describes the places outside its module in which a user's code may keep a value. A new evaluation
 * of the module would find the value there, so a thread in which this text has changed cannot show
 * that a failure needs no earlier run.
 */
export function globalState(): string {
  const holders = [globalThis, process, Object.prototype, Array.prototype];
  return JSON.stringify([holders.flatMap(Reflect.ownKeys).map(String).sort(), process.env]);
}
