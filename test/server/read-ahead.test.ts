/**
 * A member aborts a backup stream that is not read for 10 s. Proves that `readAhead` keeps reading
 * the stream while a slow upload takes no data.
 */
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { readAhead } from '../../packages/server/src/s3/read-ahead.ts';

const CHUNK = new Uint8Array(256 * 1024);
beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

async function* backup(count: number, readAt: number[]) {
  for (let at = 0; at < count; at += 1) {
    readAt.push(Date.now());
    yield CHUNK.subarray(at);
  }
  throw new Error('cut');
}

test('at 512 kbit/s, no pause nears 10 s, one part is held, and errors keep their place', async () => {
  const readAt = [];
  let taken = 0;
  const upload = async () => {
    for await (const chunk of readAhead(backup(200, readAt))) {
      expect(chunk.byteOffset).toBe(taken++);
      expect(readAt.length - taken).toBeLessThanOrEqual(32);
      if (taken % 32 === 0) await vi.advanceTimersByTimeAsync((32 * CHUNK.length) / 64);
    }
  };
  await expect(upload()).rejects.toThrow('cut');
  expect(taken).toBe(200);
  expect(Math.max(...readAt.slice(1).map((at, n) => at - readAt[n]))).toBeLessThan(5000);
});

test('an upload that stands still holds about 128 MiB, and one that ends leaves no timer', async () => {
  const readAt = [];
  await readAhead(backup(2000, readAt)).next();
  await vi.runAllTimersAsync();
  expect(Math.floor(readAt.length / 4)).toBe(128);
  for await (const _ of readAhead(backup(9, []))) break;
  expect(vi.getTimerCount()).toBe(0);
});
