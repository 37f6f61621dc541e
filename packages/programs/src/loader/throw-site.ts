/**
 * Finds the line that threw an error. The stack shows only where the error was created. V8 gives
 * the throwing line only to embedders, but `node:vm` prepends it to the error's stack.
 */
import { Script } from 'node:vm';
import { programPosition } from './stack-traces.ts';

const MAX_SOURCE = 120;
/** Node prints no `^` marker beyond this column, which minified code can exceed. */
const MAX_COLUMN = 1_020;
const PREFIX = /^(.+):(\d+)\n(.*)\n(?:([ \t]*)\^*\n)?\n/;

/** A `vm` script cannot import this module, so the function to call is passed through a global. */
const CALL = 'seedraft.call';
const script = new Script(`this[Symbol.for('${CALL}')]()`, { filename: 'node:vm' });
let pending: (() => unknown) | null = null;
Object.defineProperty(globalThis, Symbol.for(CALL), {
  value: () => pending!(),
  configurable: true,
});

export interface ThrowSite {
  /** `FILE:LINE:COLUMN` */
  readonly position: string;
  readonly source: string;
}

const sites = new WeakMap<object, ThrowSite | undefined>();

export const throwSiteOf = (thrown: unknown): ThrowSite | undefined =>
  sites.get(Object(thrown) as object);

/** Calls `run`, and notes where an error that it throws was thrown. */
export function notingThrow<T>(run: () => T): T {
  pending = run;
  try {
    return script.runInThisContext() as T;
  } catch (thrown) {
    if (typeof thrown === 'object' && thrown !== null) takePrefix(thrown);
    throw thrown;
  } finally {
    // Drop the closure, which would otherwise keep the whole simulated run in memory.
    pending = null;
  }
}

function takePrefix(error: { stack?: unknown }): void {
  const { stack } = error;
  const [prefix, file, line, source, indent = ''] = PREFIX.exec(String(stack)) ?? [];
  if (prefix === undefined || sites.has(error)) return;
  Reflect.set(error, 'stack', String(stack).slice(prefix.length));
  const position = programPosition(file!, Number(line), indent.length + 1);
  const start = Math.max(0, indent.length - MAX_SOURCE / 2);
  const text = source!.slice(start, start + MAX_SOURCE).trim();
  sites.set(
    error,
    position === null || indent.length >= MAX_COLUMN ? undefined : { position, source: text },
  );
}
