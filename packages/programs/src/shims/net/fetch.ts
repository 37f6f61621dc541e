/**
 * `fetch`, `WebSocket` and what belongs to them, for one program: Node's own implementation,
 * evaluated again with the program's globals and modules.
 */
import process from 'node:process';
import { Program } from '../../loader/program.ts';
import type { ThreadHost } from '../thread-host.ts';

export const FETCH_NAMES = [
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
];

/** Compiled once a program uses it. */
let undici: Program | null = null;

function compile(): Program {
  type Binding = (name: 'natives') => Readonly<Record<string, string>>;
  const { binding } = process as unknown as { binding: Binding };
  // As parameters, the globals that undici defines are hidden from it.
  return new Program(binding('natives')['internal/deps/undici/undici']!, FETCH_NAMES);
}

/** Takes a few milliseconds. */
export function undiciOf(host: ThreadHost): Readonly<Record<string, unknown>> {
  undici ??= compile();
  return undici.start({ require: (name: string) => host.builtin(name) }).exports;
}
