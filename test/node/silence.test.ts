/**
 * Proves that the timeout for a silent peer grows each time it expires, and shrinks again only when
 * the peer has answered in time for a while.
 */
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { Silence } from '../../packages/node/src/peers/silence.ts';
import { HostClock } from '../../packages/node/src/runtime/clock.ts';

const TIMEOUT = 3000;

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function peer() {
  const onSilent = vi.fn(() => silence.reset());
  const silence = new Silence(new HostClock(() => {}), () => TIMEOUT, onSilent);
  const ask = () => silence.sent({ type: 'PreVote' });
  const answerAfter = (ms) => {
    ask();
    vi.advanceTimersByTime(ms);
    silence.onMessage();
  };
  const expectTimeout = (factor) => {
    onSilent.mockClear();
    ask();
    vi.advanceTimersByTime(factor * TIMEOUT - 1);
    expect(onSilent).not.toHaveBeenCalled();
    vi.advanceTimersByTime(1);
    expect(onSilent).toHaveBeenCalledOnce();
  };
  return { silence, answerAfter, expectTimeout };
}

test('one quick answer between timeouts does not end the back-off', () => {
  const { silence, answerAfter, expectTimeout } = peer();
  for (const factor of [1, 2, 4, 8, 8]) {
    expect(silence.keepsTimingOut).toBe(factor > 2);
    answerAfter(10);
    expectTimeout(factor);
  }
});

test.each([
  ['quick answers end the back-off', 200, 1],
  ['answers that need the longer timeout keep it', TIMEOUT + 1, 2],
])('%s', (_, delay, factor) => {
  const { answerAfter, expectTimeout } = peer();
  expectTimeout(1);
  for (let n = 0; n < 30; n += 1) answerAfter(delay);
  expectTimeout(factor);
});
