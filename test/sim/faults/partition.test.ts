/**
 * Proves that each partition shape cuts the expected links, and that healing restores exactly
 * those.
 */
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { faultNamed } from '../../../sim/src/index.ts';
import { property } from '../../tools/property.ts';
import { drawOf, fakeWorld } from './fake-world.ts';

const partition = faultNamed('partition');
if (partition === null) throw new Error('partition is not registered');

/** Blocked directions after injecting, and the way to heal. */
function cut(size: number, written: Record<string, unknown>, draw = 0) {
  const members = Array.from({ length: size }, (_, index) => ({
    id: index + 1,
    role: index === 0 ? ('leader' as const) : ('follower' as const),
  }));
  const world = fakeWorld(members);
  const parameters = partition!.schema.parse(written);
  const injected = partition?.inject(world, parameters, drawOf(draw)) ?? null;
  const blocked = () => [...world.blocked].filter(([, count]) => count > 0).map(([link]) => link);
  return { injected, blocked };
}

/** Whom each member hears in both directions, itself included. */
function hears(size: number, blocked: readonly string[]): number[][] {
  const ids = Array.from({ length: size }, (_, index) => index + 1);
  return ids.map((id) =>
    ids.filter(
      (other) =>
        other === id ||
        !(blocked.includes(`${id}->${other}`) || blocked.includes(`${other}->${id}`)),
    ),
  );
}

describe('partitions', () => {
  test('an isolated leader receives nothing, and the others stay connected', () => {
    const { blocked } = cut(5, { shape: 'isolate-leader' });
    expect(hears(5, blocked())).toEqual([
      [1],
      [2, 3, 4, 5],
      [2, 3, 4, 5],
      [2, 3, 4, 5],
      [2, 3, 4, 5],
    ]);
  });

  test('into: only messages to the target are lost', () => {
    const { blocked } = cut(3, { into: 'leader' });
    expect(blocked().sort()).toEqual(['2->1', '3->1']);
  });

  test('from: only messages from the target are lost, optionally also those to clients', () => {
    const { blocked } = cut(3, { from: 'n2', clients: true });
    expect(blocked().sort()).toEqual(['2->0', '2->1', '2->3']);
  });

  test('groups are connected only internally; a member in no group reaches all', () => {
    const { blocked } = cut(5, {
      groups: [
        ['n1', 'n2'],
        ['n3', 'n4'],
      ],
    });
    expect(hears(5, blocked())).toEqual([
      [1, 2, 5],
      [1, 2, 5],
      [3, 4, 5],
      [3, 4, 5],
      [1, 2, 3, 4, 5],
    ]);
  });

  test('cutting off clients affects every member, and no link between members', () => {
    const { blocked } = cut(3, { shape: 'clients-cut-off' });
    expect(blocked().sort()).toEqual(['0->1', '0->2', '0->3', '1->0', '2->0', '3->0']);
  });

  test('a ring of three is not created, since it would cut no link', () => {
    expect(cut(3, { shape: 'majorities-ring' }).injected).toBeNull();
  });

  property([fc.integer({ min: 4, max: 9 }), fc.nat(1000)])(
    'ring: each member reaches a different majority',
    (size, draw) => {
      const seen = hears(size, cut(size, { shape: 'majorities-ring' }, draw).blocked());
      for (const heard of seen) expect(heard.length * 2).toBeGreaterThan(size);
      // With an even number of members a strict majority is odd, and windows of a ring are too.
      expect(new Set(seen.map(String)).size).toBe(size);
    },
  );

  property([fc.integer({ min: 3, max: 9 }), fc.nat(1000)])(
    'bridge: one member reaches all, and the two halves do not reach each other',
    (size, draw) => {
      const seen = hears(size, cut(size, { shape: 'bridge' }, draw).blocked());
      const bridges = seen.filter((heard) => heard.length === size);
      expect(bridges).toHaveLength(1);
      expect(new Set(seen.map(String)).size).toBe(3);
    },
  );

  property([
    fc.integer({ min: 1, max: 7 }),
    fc.constantFrom(...(partition.variants ?? [])),
    fc.nat(1000),
  ])('healing removes every kind of partition', (size, variant, draw) => {
    const drawn = partition.draw(drawOf(draw), variant);
    const world = fakeWorld(
      Array.from({ length: size }, (_, index) => ({
        id: index + 1,
        role: index === 0 ? ('leader' as const) : ('follower' as const),
      })),
    );
    const injected = partition.inject(world, drawn, drawOf(draw + 1));
    injected?.heal?.();
    expect([...world.blocked.values()].every((count) => count === 0)).toBe(true);
  });
});
