/**
 * Proves that the timeout for a silent peer grows each time it expires, and returns to two seconds
 * once the peer responds.
 */
import type { MemberMessage } from 'seedraft/replica';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { SILENCE_MS, Silence } from '../../packages/node/src/peers/silence.ts';
import { HostClock } from '../../packages/node/src/runtime/clock.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

test('a response resets the timeout that earlier timeouts had increased', () => {
  const onSilent = vi.fn(() => silence.reset());
  const silence = new Silence(new HostClock(() => {}), onSilent);
  const ask = (): void => silence.sent({ type: 'PreVote' } as MemberMessage);
  for (const timeout of [1, 2, 4]) {
    onSilent.mockClear();
    ask();
    vi.advanceTimersByTime(timeout * SILENCE_MS - 1);
    expect(onSilent).not.toHaveBeenCalled();
    vi.advanceTimersByTime(1);
    expect(onSilent).toHaveBeenCalledOnce();
  }
  onSilent.mockClear();
  ask();
  silence.onMessage();
  ask();
  vi.advanceTimersByTime(SILENCE_MS);
  expect(onSilent).toHaveBeenCalledOnce();
});
