/**
 * Proves that a cluster of Raft cores stays safe under hostile event orders and messages. Also
 * proves that a core that was copied with `fork`, or restored from a saved state, behaves like the
 * original.
 */
import { Raft } from 'seedraft/core';
import { describe, expect, it } from 'vitest';
import { elect } from './elect.ts';
import { absurd } from './invalid-rpcs.ts';
import { cluster, storm } from './storm.ts';
import type { Node, World } from './world.ts';

/** Only current members must catch up: a removed member is not notified. */
function inForce(world: World): Node[] {
  const members = world.leader()?.raft?.configuration.members ?? [];
  return members.map((known) => world.node(known.id));
}

function settle(world: World): void {
  world.heal();
  world.knobs = { ...world.knobs, drop: 0, duplicate: 0, delay: 2, diskDelay: 1 };
  for (const node of world.nodes.values()) if (node.raft === null) world.start(node);
  world.run(world.now + 2000);
  const leader = elect(world);
  world.propose(leader, 'final');
  const hasAll = (): boolean => inForce(world).every((node) => node.applied.includes('final'));
  expect(world.until(hasAll)).toBe(true);
  expect(world.until(() => world.open.size === 0)).toBe(true);
}

describe('a storm', () => {
  const configs = [
    {},
    { preVote: false },
    { checkQuorum: false, preVote: false },
    { forwardProposals: true, maxInflightMessages: 2, maxAppendEntries: 2 },
    { leaseReads: true, snapshotChunkBytes: 8, maxInflightBytes: 100 },
  ];
  it.each(Array.from({ length: 20 }, (_, i) => i + 1))('seed %i stays safe and heals', (seed) => {
    const world = storm(seed * 7919, configs[seed % configs.length]);
    settle(world);
    const acknowledged = world.replies.flatMap(({ reply }) =>
      reply.type === 'ProposalReply' && reply.result.outcome === 'committed'
        ? [reply.result.index]
        : [],
    );
    for (const index of acknowledged) expect(world.canonical.has(index)).toBe(true);
    const logs = inForce(world).map((node) => node.applied.join(' '));
    expect(new Set(logs).size).toBe(1);
  });

  it.each(configs)('no well-typed message makes it throw: %o', (config) => {
    const world = cluster(21, 3, config);
    elect(world);
    world.honest = false;
    for (let i = 0; i < 4000; i += 1) {
      const target = world.node(1 + world.pick(3));
      world.step(target, { type: 'Receive', at: world.now, rpc: absurd(world, target) });
      if (i % 10 === 0) world.run(world.now + world.pick(40));
    }
  });

  it.each(configs)('a fork, a restored state and the original behave identically: %o', (config) => {
    const clones = new Map<Raft, Raft[]>();
    let steps = 0;
    storm(4242, config, (node, message, effects) => {
      const raft = node.raft!;
      steps += 1;
      for (const clone of clones.get(raft) ?? []) {
        expect(clone.step(message)).toEqual(effects);
        expect(clone.deadline).toBe(raft.deadline);
        if (steps % 8 === 0) expect(clone.digest()).toEqual(raft.digest());
      }
      if (steps % 37 !== 0) return;
      clones.set(raft, [raft.fork(), Raft.restore(structuredClone(raft.state()))]);
    });
    expect(clones.size).toBeGreaterThan(3);
  });
});
