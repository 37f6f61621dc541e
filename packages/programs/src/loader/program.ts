/**
 * A program: a file and all its imports, bundled once and compiled to one function. Each start
 * calls the function again, which creates fresh modules without parsing them again. The program can
 * only access the function's parameters.
 */
import { registerSourceMap, scriptIn } from './source-lines.ts';

/** Names besides `globalThis` by which a program could otherwise reach the real globals. */
export const GLOBAL_NAMES = [
  'globalThis',
  'global',
  'require',
  'module',
  'exports',
  'process',
  'performance',
  'console',
  'crypto',
  'Date',
  'Math',
  'setTimeout',
  'setInterval',
  'setImmediate',
  'clearTimeout',
  'clearInterval',
  'clearImmediate',
  'queueMicrotask',
  'AbortSignal',
  'WebAssembly',
  'WeakRef',
  'FinalizationRegistry',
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
  'MessageChannel',
  'BroadcastChannel',
  'CompressionStream',
  'DecompressionStream',
  'Function',
  'SHARED',
] as const;

const AsyncFunction = (async () => {}).constructor as new (
  ...source: string[]
) => (...values: unknown[]) => Promise<unknown>;

type Values = Readonly<Record<string, unknown>>;

export class Program {
  readonly #run: (...values: unknown[]) => Promise<unknown>;
  readonly #names: readonly string[];
  /** The program's name in stack traces. */
  readonly #script: string | undefined;

  /** `extras` are additional names in the program's scope, whose values the host provides. */
  constructor(text: string, extras: readonly string[] = []) {
    // Pass only the globals that the text mentions, since some are costly to create on first read.
    this.#names = [...GLOBAL_NAMES, ...extras].filter((name) =>
      new RegExp(`\\b${name}\\b`).test(text),
    );
    const code = registerSourceMap(text);
    this.#script = /program:\d+$/.exec(code)?.[0];
    this.#run = new AsyncFunction(...this.#names, code);
  }

  /**
   * Runs the program and returns its exports. If its code throws, that is an unhandled rejection.
   * `onLoaded` is called once all top-level awaits have settled.
   */
  start(globals: Values, extras: Values = {}, onLoaded = (): void => {}): Values {
    const module = { exports: {} };
    const own: Values = { ...extras, module, exports: module.exports };
    void this.#run(...this.#names.map((name) => (name in own ? own : globals)[name])).then(
      onLoaded,
    );
    return module.exports;
  }

  /** Whether this error was thrown by this program's code. */
  threw(thrown: unknown): boolean {
    const { stack = '' } = thrown instanceof Error ? thrown : {};
    return this.#script !== undefined && scriptIn(stack) === this.#script;
  }
}
