/**
 * Proves that, on tiny bounds, exploration visits exactly the states that the reference explorer
 * visits, up to the names of the members. Only the former uses symmetry, hashing, memoised steps
 * and clock resets.
 */

import { describe, expect, test } from 'vitest';
import { type Bounds, DEFAULT_BOUNDS, Exploration } from '../../../sim/src/index.ts';
import { leastPortrait, type Scene, type Sitter, walkNaively } from './reference-explorer.ts';

const CHANCES = { crashes: 0, entries: 4, duplicates: 12, heartbeats: 16 } as const;

function explored(bounds: Bounds, see: (scene: Scene) => void, symmetry = true): number {
  const exploration = new Exploration({
    bounds,
    symmetry,
    onState: (members, _history, [word = 0, ...letters]) => {
      const disk = ({ term, vote, log }: (typeof members)[number]['disk']): Sitter['disk'] => {
        const entries = [];
        for (let node = log; node.entry !== null; node = node.parent!) {
          entries.unshift(node.entry);
        }
        return { term, vote, log: entries };
      };
      see({
        members: members.map((member) => ({
          raft: member.raft,
          disk: disk(member.disk),
          pending: member.pending.map(disk),
        })),
        messages: letters.map((letter) => exploration.messageTable.all[letter]!.message),
        spent: Object.fromEntries(
          Object.entries(CHANCES).map(([name, at]) => [name, (word >>> at) & 15]),
        ),
      });
    },
  });
  while (exploration.advance(1000));
  const { status } = exploration;
  expect(status.found).toBeNull();
  expect(status.complete).toBe(true);
  return status.states;
}

/** One example of a difference is easier to read than all of them. */
function expectSame(ours: ReadonlySet<string>, theirs: ReadonlySet<string>): void {
  expect([...ours].find((state) => !theirs.has(state))).toBeUndefined();
  expect([...theirs].find((state) => !ours.has(state))).toBeUndefined();
}

const bounded = (some: Partial<Bounds>): Bounds => ({
  ...DEFAULT_BOUNDS,
  entries: 0,
  crashes: 0,
  terms: 1,
  ...some,
});

describe('the reference explorer visits the same states', () => {
  test.each([
    { voters: 3 },
    { voters: 2, terms: 1, entries: 1, crashes: 1 },
    { voters: 2, terms: 1, entries: 2 },
    { voters: 2, terms: 1, entries: 1, heartbeats: 1 },
    { voters: 2, terms: 1, entries: 1, duplicates: 1 },
  ])('%o', (some) => {
    const bounds = bounded(some);
    const ours = new Set<string>();
    const theirs = new Set<string>();
    explored(bounds, (scene) => ours.add(leastPortrait(scene, bounds.voters)));
    walkNaively({
      bounds,
      wasteful: false,
      onState: (scene) => theirs.add(leastPortrait(scene, bounds.voters)),
    });
    expect(ours.size).toBeGreaterThan(20);
    expectSame(ours, theirs);
  });
});

describe('messages that are lost, and steps that change nothing, lead nowhere else', () => {
  test.each([
    { voters: 2, terms: 2 },
    { voters: 2, terms: 1, entries: 1, crashes: 1 },
  ])('%o', (some) => {
    const bounds = bounded(some);
    // Whatever is on its way or was spent: only what became of the members.
    const members = (scene: Scene): string =>
      leastPortrait({ ...scene, messages: [], spent: {} }, bounds.voters);
    const ours = new Set<string>();
    const theirs = new Set<string>();
    explored(bounds, (scene) => ours.add(members(scene)));
    walkNaively({ bounds, wasteful: true, onState: (scene) => theirs.add(members(scene)) });
    expectSame(ours, theirs);
  });
});

test('without symmetry, the only extra states are renamings', () => {
  const bounds = bounded({ voters: 3 });
  const withNames = new Set<string>();
  const without = new Set<string>();
  const states = explored(bounds, (scene) => withNames.add(leastPortrait(scene, 3)));
  const all = explored(bounds, (scene) => without.add(leastPortrait(scene, 3)), false);
  expect(all).toBeGreaterThan(4 * states);
  expect(all).toBeLessThanOrEqual(6 * states);
  expectSame(without, withNames);
});
