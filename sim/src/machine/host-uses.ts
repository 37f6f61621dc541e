/**
 * Notes what the handlers of a user's machine take from their host. Correct code may do each of
 * these, so they are warnings. A result that does differ between hosts is a finding elsewhere.
 */
import { parseFrame } from '../../../packages/basics/src/index.ts';
import { locationOf } from '../engine/stop-reason.ts';
import { callingLibrary } from '../time/access.ts';
import { current, type HostUse } from '../time/host.ts';
import { asHandler } from './handler-logs.ts';

export const HOST_ADVICE = {
  'time zone':
    'which depends on the time zone of the host. Use the UTC methods such as getUTCDay(), Date.UTC, and dates with a zone',
  locale: "which depends on the locale of the host. Compare with <, or name a locale: 'en'",
  engine:
    'whose result may differ between versions of Node. Run one version on all members, or let the caller send the result',
  environment:
    'which may differ between members. Keep the value in the state, and set it by a command',
} as const;

export class HostUses {
  /** Counts the uses of the time zone and the locale. */
  local = 0;
  readonly #warnings = new Map<string, string | null>();
  readonly #listener = (use: HostUse): void => this.heard(use);

  get warnings(): string[] {
    return [...new Set(this.#warnings.values())].filter((text) => text !== null);
  }

  /** Keeps the first warning for each key. */
  warn(key: string, text: () => string | null): void {
    if (!this.#warnings.has(key)) this.#warnings.set(key, text());
  }

  /** Runs a function of the user's, which warnings call `handler`. */
  during<T>(handler: string, action: () => T): T {
    const { listener } = current;
    current.listener = this.#listener;
    try {
      return asHandler(handler, action);
    } finally {
      current.listener = listener;
    }
  }

  protected heard(use: HostUse): void {
    const { kind, called } = use;
    if (kind === 'ambient' || kind === 'blocking' || kind === 'epoch') return;
    if (kind === 'time zone' || kind === 'locale') this.local += 1;
    this.warn(`${current.handler} ${called} ${kind}`, () => {
      const subject = culpritOf(use);
      const library = kind === 'environment' ? callingLibrary(callerOf(use)) : null;
      if (subject !== null && library !== null)
        return `${subject} calls the package ${library}, which uses ${called}. Give all members the same value, or leave it unset on all of them`;
      return subject && `${subject} uses ${called}, ${HOST_ADVICE[kind]}`;
    });
  }
}

/** The line that made the call, or else the handler. Null if Node made it, as console.log does. */
export function culpritOf(use: HostUse): string | null {
  const caller = callerOf(use);
  if (isFromNode(caller)) return null;
  // A schema runs in a library, whose lines tell nothing.
  const isSchema = current.handler?.startsWith('the schema') === true;
  return (isSchema ? null : locationOf(caller)) ?? current.handler;
}

export const isFromNode = ({ stack = '' }: Error): boolean =>
  parseFrame(stack.split('\n')[1] ?? '')?.file.startsWith('node:') === true;

/** An error whose stack begins at the call. */
export function callerOf({ trap }: HostUse): Error {
  const { listener } = current;
  // Source maps are looked up with URLs, which are trapped.
  current.listener = null;
  const error = new Error();
  (Error as { captureStackTrace?(error: Error, above: unknown): void }).captureStackTrace?.(
    error,
    trap,
  );
  error.stack = String(error.stack);
  current.listener = listener;
  return error;
}
