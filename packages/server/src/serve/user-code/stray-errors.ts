/**
 * Logs uncaught exceptions and unhandled rejections from user code, and keeps the member running.
 * All other errors go to the process's previous listeners, which end the process.
 */

import { errorOf } from '../../../../machine/src/index.ts';
import { describeError } from '../../../../node/src/index.ts';
import type { Logger } from '../log.ts';
import { LogThrottle } from '../log-throttle.ts';
import { describeOrigin, type Origin, type Origins } from './origins.ts';

/** The problem must outlast the five minutes that the alert rule waits before it fires. */
const PROBLEM_LASTS_MS = 600_000;
const STACKS_PER_WINDOW = 3;

export class StrayErrors {
  readonly #origins: Origins;
  readonly #logger: Logger;
  readonly #throttle = new LogThrottle();
  readonly #earlierListeners = process.listeners('uncaughtException');
  /** The latest error of each handler, by the subject of its problem. */
  readonly #latest = new Map<string, { readonly handler: string; readonly at: number }>();

  readonly #onException = (thrown: unknown): void =>
    this.#handle(thrown, this.#origins.ofException(), 'uncaughtException');
  readonly #onRejection = (thrown: unknown, promise: object): void =>
    this.#handle(thrown, this.#origins.ofPromise(promise), 'unhandledRejection');

  constructor(origins: Origins, logger: Logger) {
    this.#origins = origins;
    this.#logger = logger;
    process.removeAllListeners('uncaughtException');
    process.on('uncaughtException', this.#onException).on('unhandledRejection', this.#onRejection);
  }

  /** The messages omit the error itself, since it may quote rows and anyone can read problems. */
  problems(): ReadonlyMap<string, string> {
    const recent = [...this.#latest].filter(
      ([, { at }]) => performance.now() - at < PROBLEM_LASTS_MS,
    );
    return new Map(
      recent.map(([subject, { handler }]) => [
        subject,
        `${handler} has caused an error that nothing caught, within the last ${PROBLEM_LASTS_MS / 60_000} minutes. This member's log has the error: look for a missing await or catch, an async callback, or a timer.`,
      ]),
    );
  }

  stop(): void {
    process
      .off('uncaughtException', this.#onException)
      .off('unhandledRejection', this.#onRejection);
    for (const listener of this.#earlierListeners.splice(0))
      process.on('uncaughtException', listener);
  }

  #handle(
    thrown: unknown,
    origin: Origin | undefined,
    event: NodeJS.UncaughtExceptionOrigin,
  ): void {
    this.#origins.leave();
    if (origin === undefined) {
      for (const listener of this.#earlierListeners) listener(thrown as Error, event);
      return;
    }
    const [handler, at] = [describeOrigin(origin), performance.now()];
    this.#latest.set(`${origin.kind} ${origin.name}`.trim(), { handler, at });
    // One call can reject thousands of promises, and formatting all their stacks would take
    // seconds.
    const withheld = this.#throttle.admit(handler, at, STACKS_PER_WINDOW);
    if (withheld !== null) {
      this.#logger.error(
        { code: 'STRAY_ERROR', handler, ...(withheld > 0 && { withheld }) },
        describeError(
          `${handler} has caused an error that nothing caught`,
          printable(thrown, origin),
        ),
      );
    }
    origin.fail?.(thrown);
  }
}

function printable(thrown: unknown, { secret }: Origin): ReturnType<typeof errorOf> {
  try {
    const { message, frames } = errorOf(thrown);
    const hidden = (text: string): string => (secret ? text.replaceAll(secret, '<token>') : text);
    return { message: hidden(message), frames: frames.map(hidden) };
  } catch {
    // A getter of the thrown value has thrown, which would end the process inside this listener.
    return { message: 'a value that cannot be printed', frames: [] };
  }
}
