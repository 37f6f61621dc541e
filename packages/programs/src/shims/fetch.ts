/**
 * `fetch`, `WebSocket` and what belongs to them, for one program: Node's own implementation,
 * evaluated again with the program's globals and modules.
 */
import { Program } from '../loader/program.ts';

const NAMES = [
  'fetch',
  'Headers',
  'Request',
  'Response',
  'FormData',
  'WebSocket',
  'EventSource',
  'MessageEvent',
  'CloseEvent',
  'ErrorEvent',
].filter((name) => name in globalThis);

/** Hides these globals from undici, which defines them. */
const ABSENT = Object.fromEntries(NAMES.map((name) => [name, undefined]));

/** Compiled once a program uses it. */
let undici: Program | null = null;

function compile(): Program {
  type Binding = (name: 'natives') => Readonly<Record<string, string>>;
  const { binding } = process as unknown as { binding: Binding };
  return new Program(binding('natives')['internal/deps/undici/undici']!);
}

/**
 * Adds these names to a program's globals. They are evaluated on first use, which takes a few
 * milliseconds.
 */
export function addFetch(globals: object): void {
  let exported: Readonly<Record<string, unknown>> | null = null;
  for (const name of NAMES) {
    const get = (): unknown => {
      undici ??= compile();
      exported ??= undici.start(globals as Readonly<Record<string, unknown>>, ABSENT);
      return exported[name];
    };
    Object.defineProperty(globals, name, { get, enumerable: true, configurable: true });
  }
}
