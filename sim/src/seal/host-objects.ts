/** Finds objects of the host by their names, since the simulator cannot import Node's modules. */

export type Bag = Record<string, unknown>;
export type HostFunction = (this: unknown, ...given: unknown[]) => unknown;

/** Returns undefined if the host lacks the module, as browsers do. */
export function builtinModule(name: string): Bag | undefined {
  const { process } = globalThis as { process?: { getBuiltinModule?(name: string): Bag } };
  return process?.getBuiltinModule?.(name);
}

/**
 * Follows a path such as `Temporal.Now` or `node:net.Socket.prototype`. The empty path is the global
 * object.
 */
export function objectAt(path: string, global: unknown = globalThis): Bag | undefined {
  const names = path === '' ? [] : path.split('.');
  const first = path.startsWith('node:') ? builtinModule(names.shift()!) : (global as Bag);
  return names.reduce((bag, name) => bag?.[name] as Bag | undefined, first);
}

/** How messages name a function, such as `net.Socket.connect`. */
export const calledName = (path: string, name: string): string =>
  path === '' ? name : `${path.replace(/^node:|\.prototype$/g, '')}.${name}`;

/** Needed because `import { randomUUID } from 'node:crypto'` copies the property of the module. */
export function syncImports(): void {
  (builtinModule('node:module')?.syncBuiltinESMExports as (() => void) | undefined)?.();
}

/**
 * Returns the files of the calls that led to `callee`, innermost first, without source maps. Returns
 * null while a stack trace is being formatted.
 */
export function callingFiles(callee: object, limit: number): string[] | null {
  const v8 = Error as unknown as Bag & { captureStackTrace(holder: object, above: unknown): void };
  const { stackTraceLimit, prepareStackTrace } = v8;
  const caller = { stack: [] as string[] };
  v8.stackTraceLimit = limit;
  v8.prepareStackTrace = (_: unknown, frames: { getFileName(): string | null }[]): string[] =>
    frames.flatMap((frame) => frame.getFileName() ?? []);
  try {
    v8.captureStackTrace(caller, callee);
    return Array.isArray(caller.stack) ? caller.stack : null;
  } finally {
    Object.assign(v8, { stackTraceLimit, prepareStackTrace });
  }
}
