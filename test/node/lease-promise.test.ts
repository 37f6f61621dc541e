/**
 * Proves that a restarted member honours the lease promises (not to vote for others) of earlier
 * runs with other settings.
 */
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { defaultConfig } from 'seedraft/core';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { HostClock } from '../../packages/node/src/runtime/clock.ts';
import { promiseFiles } from '../../packages/node/src/storage/promise-files.ts';
import { LeasePromise } from '../../packages/replica/src/index.ts';

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(path.join(tmpdir(), 'promise-'));
  vi.useFakeTimers();
});
afterEach(() => {
  vi.useRealTimers();
  rmSync(directory, { recursive: true, force: true });
});

let running: LeasePromise | undefined;
function start(electionTimeoutMin: number, leaseReads = true): LeasePromise {
  running?.stop();
  const raft = { ...defaultConfig, electionTimeoutMin, leaseReads };
  const clock = new HostClock(() => {});
  running = new LeasePromise(promiseFiles(directory), raft, (ms, then) => clock.after(ms, then));
  return running;
}

const earlier = (promise: LeasePromise) => promise.recall({ core: {} }).core.promised;

it('a member keeps its longest lease promise until it expires, and then the configured one', () => {
  expect(earlier(start(3000))).toBeUndefined();
  expect(earlier(start(500))).toBe(3000);
  vi.advanceTimersByTime(2999);
  // Killed and started again within the promise of the first.
  expect(earlier(start(500))).toBe(3000);
  vi.advanceTimersByTime(3000);
  expect(earlier(start(500))).toBe(500);
});

it('a member without leases saves no promise', () => {
  expect(earlier(start(1000, false))).toBeUndefined();
  expect(readdirSync(directory)).toEqual([]);
  start(1000);
  expect(earlier(start(1000, false))).toBe(1000);
  vi.advanceTimersByTime(1000);
  expect(readdirSync(directory)).toEqual([]);
});

it('a member disables leases if it cannot save the promise', () => {
  directory = path.join(directory, 'missing');
  expect(start(1000).raft.leaseReads).toBe(false);
});
