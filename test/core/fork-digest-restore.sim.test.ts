/**
 * A member's history since boot is a list of messages. Proves: replaying the list, forking at any
 * point, and restoring `state()` at any point all give a member with the same effects, deadline,
 * state and digest from then on; they share no mutable state; and the digest distinguishes states.
 */

import * as fc from 'fast-check';
import type { Message, RaftConfig } from 'seedraft/core';
import { defaultConfig, Raft, type RaftOptions } from 'seedraft/core';
import { describe, expect, it } from 'vitest';
import { action, perform } from './actions.ts';
import { Invariants } from './invariants.ts';
import { ManualCluster, type Member } from './manual-cluster.ts';
import { voters } from './world.ts';

/** One boot of one member: how it was built, and every message that it received. */
interface Life {
  readonly options: RaftOptions;
  readonly messages: Message[];
}

/** Returns every boot of every member in a cluster that runs `orders`. */
function livesOf(orders: Parameters<typeof perform>[2][], knobs: Partial<RaftConfig>): Life[] {
  const lives = new Map<string, Life>();
  const invariants = new Invariants();
  const times = { electionTimeoutMin: 150, electionTimeoutMax: 300, heartbeatInterval: 50 };
  const cluster = new ManualCluster({
    config: { ...defaultConfig, ...times, snapshotChunkBytes: 16, ...knobs },
    watch: (member, message) => lifeOf(member).messages.push(message),
  });
  const lifeOf = (member: Member): Life => {
    const key = `${member.id}/${member.boot}`;
    const known = lives.get(key) ?? { options: bootOptions(cluster, member), messages: [] };
    lives.set(key, known);
    return known;
  };
  for (const id of [1, 2, 3]) cluster.add(id, voters(1, 2, 3));
  for (const id of [4, 5, 6]) cluster.add(id);
  for (const drawn of orders) perform(cluster, invariants, drawn);
  return [...lives.values()].filter(({ messages }) => messages.length > 0);
}

/**
 * Returns the options with which `ManualCluster.start` created the member. Call this at the
 * member's first message, before its disk changes. `at` can be any time that is not ahead of the
 * member's clock.
 */
function bootOptions(cluster: ManualCluster, member: Member): RaftOptions {
  const { id, boot, disk, bootstrap } = member;
  return {
    id,
    config: cluster.config,
    recovered: {
      hardState: disk.hardState,
      snapshot: disk.snapshot,
      entries: disk.entries.slice(),
      configuration: bootstrap,
      applied: disk.snapshot?.lastIncludedIndex ?? 0,
      repairUntil: 0,
    },
    seed: [id, boot, 7, 9],
    at: 0,
  };
}

const knobs = fc.record({
  preVote: fc.boolean(),
  checkQuorum: fc.boolean(),
  forwardProposals: fc.boolean(),
  maxAppendEntries: fc.constantFrom(1, 1024),
});

/**
 * Generates a cluster run and picks the boot with the most messages, since it exercises the most
 * code.
 */
const someLife: fc.Arbitrary<Life> = fc
  .record({ orders: fc.array(action, { minLength: 60, maxLength: 150, size: 'max' }), knobs })
  .map(({ orders, knobs: drawn }) => {
    const lives = livesOf(orders, drawn);
    return lives.reduce((best, life) =>
      life.messages.length > best.messages.length ? life : best,
    );
  });

const share = fc.integer({ min: 0, max: 99 });

function replay({ options, messages }: Life, count = messages.length): Raft {
  const raft = new Raft(options);
  for (const message of messages.slice(0, count)) raft.step(message);
  return raft;
}

function seen(raft: Raft) {
  return { digest: raft.digest(), deadline: raft.deadline, status: raft.status() };
}

describe('fork, digest, restore', () => {
  it('behave like a replay of the messages', async () => {
    await fc.assert(
      fc.property(someLife, share, (life, at) => {
        const count = Math.floor((life.messages.length * at) / 100);
        const original = replay(life, count);
        const clones = [
          replay(life, count),
          original.fork(),
          original.fork().fork(),
          Raft.restore(original.state()),
          Raft.restore(structuredClone(original.state())),
          Raft.restore(original.state()).fork(),
        ];
        for (const clone of clones) expect(seen(clone)).toEqual(seen(original));
        for (const message of life.messages.slice(count)) {
          const effects = original.step(message);
          for (const clone of clones) expect(clone.step(message)).toEqual(effects);
        }
        for (const clone of clones) {
          expect(seen(clone)).toEqual(seen(original));
          expect(clone.state()).toEqual(original.state());
        }
      }),
      { numRuns: 15 },
    );
  });

  it('share no mutable state: stepping one leaves the others unchanged', async () => {
    await fc.assert(
      fc.property(someLife, share, (life, at) => {
        const count = Math.floor((life.messages.length * at) / 100);
        const original = replay(life, count);
        const state = original.state();
        const kept = { state: structuredClone(state), digest: original.digest() };
        for (const other of [original.fork(), Raft.restore(state)]) {
          for (const message of life.messages.slice(count)) other.step(message);
          expect(original.digest()).toEqual(kept.digest);
          expect(original.state()).toEqual(kept.state);
        }
        const fork = original.fork();
        for (const message of life.messages.slice(count)) original.step(message);
        expect(fork.state()).toEqual(kept.state);
        expect(state, 'what was handed out stays too').toEqual(kept.state);
      }),
      { numRuns: 25 },
    );
  });

  it('the state is plain data', async () => {
    await fc.assert(
      fc.property(someLife, (life) => {
        const state = replay(life).state();
        expect(structuredClone(state)).toEqual(state);
        const isPlain = (value: unknown): boolean => {
          if (typeof value !== 'object') return typeof value !== 'function' && value !== undefined;
          if (value === null || value instanceof Uint8Array) return true;
          const prototype = Object.getPrototypeOf(value) as unknown;
          const plain = prototype === Object.prototype || prototype === Array.prototype;
          return plain && Object.values(value).every(isPlain);
        };
        expect(isPlain(state)).toBe(true);
      }),
      { numRuns: 10 },
    );
  });

  it('digests are equal exactly when states are, at every step', async () => {
    await fc.assert(
      fc.property(someLife, (life) => {
        const raft = new Raft(life.options);
        const states = new Map<string, string>();
        const digests = new Map<string, string>();
        for (const message of life.messages) {
          raft.step(message);
          const { hi, lo } = raft.digest();
          const digest = `${hi}/${lo}`;
          const state = JSON.stringify(raft.state());
          const stateBefore = states.get(digest) ?? state;
          const digestBefore = digests.get(state) ?? digest;
          if (stateBefore !== state || digestBefore !== digest) {
            expect([digest, state]).toEqual([digestBefore, stateBefore]);
          }
          states.set(digest, state);
          digests.set(state, digest);
        }
        // The digest is updated incrementally, and must not depend on how often it is read.
        expect(replay(life).digest()).toEqual(raft.digest());
        const { hi, lo } = raft.digest();
        expect([hi, lo], 'two 32-bit words').toEqual([hi >>> 0, lo >>> 0]);
      }),
      { numRuns: 15 },
    );
  });
});
