/** Subscribes a watch to its live query, and keeps checking its token until the watch ends. */
import { tryAgain } from '../../protocol.ts';
import type { Callers } from '../callers.ts';
import { fieldsOf, isCall, type LiveRequest } from '../operations.ts';
import type { LiveQueries, Notify, Subscription } from './live-queries.ts';

/** Returns a function that ends the watch, or null if the query is not a LiveRequest. */
export function watchLive(
  live: LiveQueries,
  callers: Callers,
  query: unknown,
  notify: Notify,
): (() => void) | null {
  const { after, token, caller, isVisitor } = fieldsOf(query);
  if (!isCall(query) || typeof after !== 'number' || !(after >= 0)) return null;
  const request: LiveRequest = {
    call: query.call,
    after,
    ...(caller && { caller }),
    ...(isVisitor !== undefined && { isVisitor }),
  };
  let subscription: Subscription | undefined;
  let isHeldBack = false;
  live.progress.track(query, (index) => !isHeldBack && subscription?.isCurrent(index) === true);
  if (token === undefined || live.refusalOf(request) !== null) {
    subscription = live.subscribe(request, notify);
    return subscription.cancel;
  }

  const unsubscribe = (): void => subscription?.cancel();
  const guard = callers.guard(
    token,
    (found) => {
      subscription = live.subscribe({ call: query.call, after, caller: found }, (index, answer) => {
        isHeldBack = true;
        guard.whenValid(() => {
          isHeldBack = false;
          notify(index, answer);
        });
      });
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
