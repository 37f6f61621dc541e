/** Turns what a protocol or a machine logs, also through `console`, into lines of the run. */
import { isError } from '../../../packages/codec/src/index.ts';
import { clipped, shown } from '../values/show.ts';

const METHODS = ['log', 'info', 'debug', 'warn', 'error'] as const;
const MAX_LENGTH = 2_000;

type Console = Record<(typeof METHODS)[number], (...values: unknown[]) => void>;

/** Runs `action` with the console redirected. A call that `take` declines is printed as usual. */
export function withConsole<T>(take: (values: readonly unknown[]) => boolean, action: () => T): T {
  const { console } = globalThis as unknown as { console: Console };
  const originals = METHODS.map((name) => [name, console[name]] as const);
  for (const [name, original] of originals) {
    // Assign the function to a local variable first. If it were assigned directly to a property, V8
    // would allocate it in the heap's old generation, where it would keep the whole run in memory.
    const redirect = (...values: unknown[]): void => {
      // `take` may itself print the line.
      const redirected = console[name];
      console[name] = original;
      if (!take(values)) console[name](...values);
      console[name] = redirected;
    };
    console[name] = redirect;
  }
  try {
    return action();
  } finally {
    for (const [name, original] of originals) console[name] = original;
  }
}

const textOf = (value: unknown): string =>
  typeof value === 'string' || isError(value) ? String(value) : shown(value, MAX_LENGTH);

/** Formats values as `console.log` does, but on one line, and alike on every host. */
export function logLine([first = '', ...others]: readonly unknown[]): string {
  const fill = (placeholder: string): string =>
    others.length > 0 ? textOf(others.shift()) : placeholder;
  const head = typeof first === 'string' ? first.replace(/%[sdifjoO]/g, fill) : textOf(first);
  return clipped([head, ...others.map(textOf)].join(' '), MAX_LENGTH).replace(/\r?\n/g, '\\n');
}
