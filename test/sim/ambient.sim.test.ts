/**
 * Proves that the host's time, randomness and metrics are refused while a run steps, however user
 * code reaches them, and work normally outside a run.
 */
import nodeCrypto, { getRandomValues, randomInt, randomUUID } from 'node:crypto';
import { freemem } from 'node:os';
import { hrtime } from 'node:process';
import { describe, expect, test } from 'vitest';
import { type RunResult, run, setTraps } from '../../sim/src/index.ts';
import { plainPlan } from './plans.ts';
import { counters } from './user-machines.ts';

const during = (ask: () => unknown): RunResult =>
  run(plainPlan('ambient'), { own: counters(), observers: () => [{ onBoot: () => void ask() }] });

const { publicKey } = nodeCrypto.generateKeyPairSync('x25519');

const SOURCES: readonly (readonly [name: string, ask: () => unknown])[] = [
  ['Date.now', () => Date.now()],
  ['Date', () => new Date()],
  ['Date', () => Date()],
  ['Temporal.Now.instant', () => Temporal.Now.instant()],
  ['Temporal.Now.zonedDateTimeISO', () => Temporal.Now.zonedDateTimeISO('UTC')],
  ['Temporal.Now.plainDateTimeISO', () => Temporal.Now.plainDateTimeISO()],
  ['Temporal.Now.plainDateISO', () => Temporal.Now.plainDateISO()],
  ['Temporal.Now.plainTimeISO', () => Temporal.Now.plainTimeISO()],
  ['crypto.randomUUIDv7', () => nodeCrypto.randomUUIDv7()],
  ['crypto.encapsulate', () => nodeCrypto.encapsulate(publicKey)],
  ['process.threadCpuUsage', () => process.threadCpuUsage()],
  ['process.availableMemory', () => process.availableMemory()],
  ['Math.random', () => Math.random()],
  ['performance.now', () => performance.now()],
  ['setTimeout', () => setTimeout(() => {}, 0)],
  ['crypto.randomUUID', () => crypto.randomUUID()],
  ['crypto.getRandomValues', () => crypto.getRandomValues(new Uint8Array(1))],
  ['crypto.randomUUID', () => randomUUID()],
  ['crypto.getRandomValues', () => getRandomValues(new Uint8Array(1))],
  ['crypto.randomInt', () => randomInt(9)],
  ['crypto.randomBytes', () => nodeCrypto.randomBytes(1)],
  ['process.hrtime', () => process.hrtime()],
  ['process.hrtime', () => hrtime()],
  ['process.hrtime.bigint', () => process.hrtime.bigint()],
  ['process.uptime', () => process.uptime()],
  ['process.memoryUsage', () => process.memoryUsage()],
  ['os.freemem', () => freemem()],
];

describe.each(SOURCES)('%s: %s', (name, ask) => {
  test('ambient state is refused only during a run', () => {
    const { reason } = during(ask);
    expect(reason).toContain(`${name} was called during a simulated run`);
    expect(ask()).toBeDefined();
  });
});

test('a date built from simulated time is allowed', () => {
  let date: unknown;
  during(() => {
    date = new Date(0) instanceof Date && new Date(0);
  });
  expect(date).toEqual(new Date(0));
});

test('references that a dependency saves at load time are trapped too', () => {
  // Not always the host's own: traps stay set in a thread that has loaded a config.
  const before = Date;
  const remove = setTraps();
  const kept = { randomUUID: nodeCrypto.randomUUID, Date, now: performance.now };
  try {
    expect(during(() => kept.randomUUID()).reason).toContain('crypto.randomUUID was called');
    expect(kept.randomUUID()).toHaveLength(36);
    expect(new kept.Date()).toBeInstanceOf(Date);
    expect(kept.now.call(performance)).toBeGreaterThan(0);
  } finally {
    remove();
  }
  expect(Date).toBe(before);
});
