/**
 * Proves that any sequence of faults that the atlas permits leaves a quorum of intact members in
 * every active configuration.
 */
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { Atlas, type WorldView } from '../../../sim/src/index.ts';
import { property } from '../../tools/property.ts';
import { configurationOf, type FakeMember, views } from './fake-world.ts';

function worldOf(members: readonly FakeMember[], voters: readonly number[]): WorldView {
  const seen = views(members, configurationOf(voters));
  return { now: 0, members: seen, member: (id: number) => seen[id - 1] } as unknown as WorldView;
}

function membersUpTo(count: number): FakeMember[] {
  return Array.from({ length: count }, (_, index) => ({ id: index + 1 }));
}

describe('the atlas', () => {
  test.each([
    [1, 0],
    [2, 0],
    [3, 1],
    [4, 1],
    [5, 2],
    [7, 3],
  ])('%i voters tolerate %i damaged ones', (voters, most) => {
    const members = membersUpTo(voters);
    const atlas = new Atlas(
      worldOf(
        members,
        members.map(({ id }) => id),
      ),
    );
    let damaged = 0;
    for (const { id } of members) {
      if (!atlas.permits(id)) continue;
      atlas.impair(id);
      damaged += 1;
    }
    expect(damaged).toBe(most);
  });

  test('an already damaged member may be damaged again', () => {
    const atlas = new Atlas(worldOf(membersUpTo(3), [1, 2, 3]));
    atlas.impair(2);
    expect(atlas.permits(2)).toBe(true);
    expect(atlas.permits(1)).toBe(false);
  });

  test('an intact recovery makes a member count again, a repair only when it is done', () => {
    const members = membersUpTo(3);
    const atlas = new Atlas(worldOf(members, [1, 2, 3]));
    atlas.impair(1);
    atlas.recovered(1, 0);
    expect(atlas.permits(2)).toBe(true);

    atlas.impair(1);
    atlas.recovered(1, 10);
    const repairing = members[0]!;
    // Not before it is committed, and the member itself calls it over.
    Object.assign(repairing, { lastIndex: 11, commitIndex: 9 });
    expect(atlas.permits(2)).toBe(false);
    Object.assign(repairing, { commitIndex: 10, repairUntil: 10 });
    expect(atlas.permits(2)).toBe(false);
    Object.assign(repairing, { repairUntil: 0 });
    expect(atlas.permits(2)).toBe(true);
  });

  test('a lost member counts until no configuration contains it', () => {
    const members = membersUpTo(4);
    const atlas = new Atlas(worldOf(members, [1, 2, 3]));
    atlas.impair(3);
    members[2]!.status = 'gone';
    const without = configurationOf([1, 2, 4]);
    members[0]!.configuration = without;
    expect(atlas.permits(1)).toBe(false);
    members[1]!.configuration = without;
    members[3]!.configuration = without;
    expect(atlas.permits(1)).toBe(true);
  });

  test('both halves of a joint configuration must keep a quorum', () => {
    const members = membersUpTo(5).map((member) => ({
      ...member,
      configuration: configurationOf([1, 4, 5], [1, 2, 3]),
    }));
    const atlas = new Atlas(worldOf(members, [1, 4, 5]));
    atlas.impair(2);
    expect(atlas.permits(3)).toBe(false);
    expect(atlas.permits(1)).toBe(false);
    expect(atlas.permits(4)).toBe(true);
  });

  test('a member that is down still counts with the configuration it had', () => {
    const members = membersUpTo(3);
    const atlas = new Atlas(worldOf(members, [1, 2, 3]));
    atlas.impair(1);
    for (const member of members) member.status = 'down';
    expect(atlas.permits(2)).toBe(false);
  });

  property([
    fc.integer({ min: 1, max: 7 }),
    fc.array(fc.tuple(fc.integer({ min: 1, max: 7 }), fc.boolean()), { maxLength: 30 }),
  ])('never more than a minority is impaired', (voters, steps) => {
    const members = membersUpTo(voters);
    const atlas = new Atlas(
      worldOf(
        members,
        members.map(({ id }) => id),
      ),
    );
    for (const [id, heals] of steps) {
      if (id > voters) continue;
      if (heals) atlas.recovered(id, 0);
      else if (atlas.permits(id)) atlas.impair(id);
      expect(atlas.impaired.length * 2).toBeLessThan(voters);
    }
  });
});
