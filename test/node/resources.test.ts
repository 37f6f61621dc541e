/**
 * Proves that resource exhaustion is reported before and while it happens, once each, with numbers
 * and a remedy, and again when it is over. The state limit follows from the heap, and client
 * connections leave a reserve of file descriptors.
 */
import { Socket } from 'node:net';
import { expect, test } from 'vitest';
import {
  type DiskSpace,
  type Resources,
  watchAll,
  writeAge,
} from '../../packages/node/src/health/resources.ts';
import { ConnectionLimit } from '../../packages/node/src/net/connection-limit.ts';
import type { HostClock } from '../../packages/node/src/runtime/clock.ts';
import { Problems } from '../../packages/node/src/runtime/problems.ts';
import { stateLimits } from '../../packages/node/src/settings/memory-limits.ts';

const MIB = 1024 * 1024;

/** A member with scripted resources. Each `look` advances one second. */
function observed() {
  const world = { now: 0, free: 10_000 * MIB, writeAge: 0, state: 0, heap: 0 };
  const clock = { now: () => world.now, after: () => () => {} } as unknown as HostClock;
  const reported: string[] = [];
  const problems = new Problems(clock, (event) => {
    if (event.type === 'ProblemRaised') reported.push(`+${event.code}`);
    if (event.type === 'ProblemCleared') reported.push(`-${event.code}`);
  });
  const space = (): DiskSpace => ({ directory: '/data', freeBytes: world.free });
  const resources: Resources = {
    clock,
    space,
    writeAge: () => world.writeAge,
    stateBytes: () => world.state,
    heapBytes: () => world.heap,
    maxStateBytes: 1000 * MIB,
    maxHeapBytes: 200 * MIB,
    refusesClients: () => null,
  };
  watchAll(problems, resources);
  const look = () => {
    world.now += 1000;
    return problems.list();
  };
  return { world, told: reported, look };
}

test('a filling disk is reported once before, during and after being full', () => {
  const { world, told: reported, look } = observed();
  expect(look()).toEqual([]);
  for (const free of [200, 199, 150, 100]) {
    world.free = free * MIB;
    look();
  }
  for (const free of [63, 20, 40]) {
    world.free = free * MIB;
    const [full] = look().filter(({ code }) => code === 'DISK_FULL');
    expect(full?.sentence).toMatch(/volume of \/data has 63 MiB free, and below 64 MiB nothing/);
  }
  world.free = 10_000 * MIB;
  for (let i = 0; i < 12; i += 1) look();
  expect(reported).toEqual(['+DISK_LOW', '+DISK_FULL', '-DISK_LOW', '-DISK_FULL']);
});

test('a problem that has turned into a worse one is resolved only together with it', () => {
  const { world, told: reported, look } = observed();
  const stay = (free: number, state: number) => {
    Object.assign(world, { free: free * MIB, state: state * MIB });
    for (let i = 0; i < 15; i += 1) look();
    return reported.splice(0);
  };
  expect(stay(100, 900)).toEqual(['+DISK_LOW', '+STATE_NEAR_LIMIT']);
  expect(stay(10, 1001)).toEqual(['+DISK_FULL', '+STATE_LIMIT']);
  expect(stay(100, 0)).toEqual(['+DISK_LOW', '-DISK_FULL', '-STATE_NEAR_LIMIT', '-STATE_LIMIT']);
});

test('a large state needs more free space, and a slow disk is reported only if it is not full', () => {
  const { world, look } = observed();
  world.free = 900 * MIB;
  world.state = 800 * MIB;
  expect(look().map(({ code }) => code)).toEqual(['DISK_LOW']);
  world.writeAge = 6000;
  expect(look().map(({ code }) => code)).toContain('DISK_SLOW');
});

test('a state near or at a limit is reported with the remedy for that limit', () => {
  const { world, look } = observed();
  const codes = () => look().map(({ code }) => code);
  world.state = 900 * MIB;
  expect(codes()).toEqual(['STATE_NEAR_LIMIT']);
  world.state = 1001 * MIB;
  expect(look().find(({ code }) => code === 'STATE_LIMIT')?.sentence).toMatch(/--max-state/);
  world.state = 300 * MIB;
  world.heap = 201 * MIB;
  look();
  for (let i = 0; i < 12; i += 1) look();
  expect(look().find(({ code }) => code === 'STATE_LIMIT')?.sentence).toMatch(/old-space-size/);
});

test('the state limit is a share of the heap, and lets the state fit in memory at startup', () => {
  for (const limit of [64, 256, 504, 2096, 4144]) {
    const { maxHeapBytes } = stateLimits(limit * MIB);
    expect(maxHeapBytes).toBeLessThan(0.6 * limit * MIB);
    expect(maxHeapBytes).toBeGreaterThan(0.14 * limit * MIB);
  }
  expect(stateLimits(504 * MIB, 16_000 * MIB).maxStateBytes).toBe(504 * MIB);
  expect(stateLimits(2096 * MIB, 4000 * MIB).maxStateBytes).toBe(1520 * MIB);
  // The log that waits for a follower is read at a start, too.
  expect(stateLimits(504 * MIB, 2000 * MIB).storedBytes).toBe(256 * MIB);
  expect(stateLimits(504 * MIB, 16_000 * MIB).storedBytes).toBe(1000 * MIB);
});

test('clients may connect until only the reserve of file descriptors is left', () => {
  const limit = new ConnectionLimit({ limit: 80, open: 30 });
  const { mostConnections } = limit.metrics;
  expect(mostConnections).toBe(30);
  const sockets = Array.from({ length: mostConnections }, () => new Socket());
  for (const socket of sockets) expect(limit.admit(socket)).toBe(true);
  expect(limit.problem()).toBeNull();
  const late = new Socket();
  expect([limit.admit(late), late.destroyed]).toEqual([false, true]);
  expect(limit.problem()).toMatch(/30 connections are open.*80 files.*LimitNOFILE/s);
  sockets[0]!.emit('close');
  expect(limit.admit(new Socket())).toBe(true);
  expect(limit.metrics).toMatchObject({ connections: 30, refusedTotal: 1 });
  for (const socket of sockets) socket.destroy();
  expect(new ConnectionLimit(null).metrics.mostConnections).toBe(Infinity);
});

test('the first write of a member waits from the first check, however old the process is', () => {
  const clock = { now: () => 60_000 };
  const age = writeAge(clock, () => ({ status: () => ({ durableIndex: 0, lastIndex: 1 }) }));
  expect(age()).toBe(0);
  clock.now = () => 66_000;
  expect(age()).toBe(6000);
});
