/** Runs a cluster of Raft cores until its first leader has committed an entry. */
import { expect } from 'vitest';
import type { Node, World } from './world.ts';

export function elect(world: World): Node {
  expect(world.until(() => (world.leader()?.raft?.commitIndex ?? 0) > 0)).toBe(true);
  return world.leader()!;
}
