/** Whole members with several planted bugs, of which each run switches one on. */
import { type MembersRun, membersWith, type RunMembers } from '../mutants/members.ts';
import type { Planted } from '../mutants/mutant.ts';
import { switchable } from '../mutants/switchable.ts';

/**
 * Bundling the members takes about as long as a run, so all bugs share one bundle. It is made on
 * first use, since `npm run mutants` runs other tests of the same file on sources with one of these
 * bugs, where its patch does not apply.
 */
export function membersWithAnyOf(bugs: readonly Planted[], ownClient?: string) {
  let bundled: Promise<RunMembers> | undefined;
  return async (id: string, ...run: Parameters<RunMembers>): Promise<MembersRun> => {
    bundled ??= membersWith(switchable(bugs), ownClient);
    const play = await bundled;
    Object.assign(globalThis, { plantedBug: id });
    try {
      return await play(...run);
    } finally {
      Reflect.deleteProperty(globalThis, 'plantedBug');
    }
  };
}
