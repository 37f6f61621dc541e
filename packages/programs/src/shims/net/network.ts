/** What the sockets and servers of one thread share, and the arguments that both take. */
import type { ThreadHost } from '../thread-host.ts';

export interface Network {
  readonly host: ThreadHost;
  autoSelectFamily: boolean;
  attemptTimeout: number;
}

/** The key under which the prototypes of a thread's classes have its `Network`. */
export const NETWORK: unique symbol = Symbol('network');

export type Listener = (...args: never[]) => void;
export type Arguments = [options: Record<string, unknown>, callback: Listener | null];

const normalized = new WeakSet<object>();

export const isPath = (given: unknown): given is string =>
  typeof given === 'string' && !(Number(given) >= 0);

/** Parses `(options)`, `(path)` and `(port, host?)`, each with an optional callback. */
export function normalizeArguments(args: readonly unknown[]): Arguments {
  const [first, second] = args;
  if (normalized.has(first as object)) return first as Arguments;

  let options: Arguments[0] = {};
  if (typeof first === 'object' && first !== null) options = first as Arguments[0];
  else if (isPath(first)) options.path = first;
  else if (args.length > 0) {
    options.port = first;
    if (typeof second === 'string') options.host = second;
  }

  const last = args.at(-1);
  const result: Arguments = [options, typeof last === 'function' ? (last as Listener) : null];
  normalized.add(result);
  return result;
}

/** Publishes on one of the thread's diagnostics channels. */
export function publish({ host }: Pick<Network, 'host'>, name: string, message: object): void {
  const channels = host.builtin('diagnostics_channel') as typeof import('node:diagnostics_channel');
  if (channels.hasSubscribers(name)) channels.channel(name).publish(message);
}
