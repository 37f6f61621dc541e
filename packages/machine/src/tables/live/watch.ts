/** Subscribes a watch to its live query, and keeps checking its token until the watch ends. */
import { tryAgain } from '../../protocol.ts';
import type { Callers } from '../callers.ts';
import { fieldsOf, isCall, type LiveRequest } from '../operations.ts';
import type { LiveQueries, Notify } from './live-queries.ts';

/** Returns a function that ends the watch, or null if the query is not a LiveRequest. */
export function watchLive(
  live: LiveQueries,
  callers: Callers,
  query: unknown,
  notify: Notify,
): (() => void) | null {
  const { after, token } = fieldsOf(query);
  if (!isCall(query) || typeof after !== 'number' || !(after >= 0)) return null;
  const request: LiveRequest = { call: query.call, after };
  if (token === undefined || live.refusalOf(query.call) !== null)
    return live.subscribe({ ...request, ...(query.caller && { caller: query.caller }) }, notify);

  let unsubscribe = (): void => {};
  const guard = callers.guard(
    token,
    (caller) => {
      unsubscribe = live.subscribe({ ...request, caller }, (index, answer) =>
        guard.whenValid(() => notify(index, answer)),
      );
    },
    // TRY_AGAIN makes the client read again, which reveals its new caller or the refusal.
    () => {
      unsubscribe();
      notify(0, tryAgain(0));
    },
  );
  return () => {
    guard.stop();
    unsubscribe();
  };
}
