/** An operator who demotes a member, and the check that every member has the role that it should. */
import { setTimeout as wait } from 'node:timers/promises';
import type { MemberId } from 'seedraft/core';
import { withClient } from './guarantees.ts';
import { assertFields, hostOf, inspect, leaderAmong, within } from './inspect.ts';
import { MEMBERS } from './ports.ts';

/** In ms. */
const TIMEOUT = 3000;
/** In ms. It allows for requests that the faults have left to their timeouts. */
const JOINED_WITHIN = 20_000;
/** A learner that wants a promotion has asked for it after this many ms. */
const ASKS_WITHIN = 800;

/** A demotion that has failed may still have taken effect. */
let demotion: Promise<{ readonly id: MemberId; readonly isCertain: boolean } | null> | undefined;

/** Demotes the last host's voter, unless that has been tried. Only its disk may be wiped then. */
export function demoteOnce(): void {
  demotion ??= demote();
}

async function demote(): NonNullable<typeof demotion> {
  let id: MemberId | undefined;
  const isCertain = await withClient(MEMBERS, TIMEOUT, async ({ members }) => {
    const voters = (await members.configuration()).members.filter(({ role }) => role === 'voter');
    id = voters.find((one) => hostOf(one) === MEMBERS.at(-1))!.id;
    await members.demote(id);
  }).then(
    () => true,
    () => false,
  );
  return id === undefined ? null : { id, isCertain };
}

/** Afterwards each host has one member, which votes. */
export async function checkRoles(): Promise<void> {
  const demoted = await demotion;
  if (demoted) await wait(ASKS_WITHIN);
  let mustBeLearner = demoted?.isCertain === true;

  const violation = await within(JOINED_WITHIN, async () => {
    const { members } = leaderAmong(await inspect('store')).configuration;
    const one = members.find(({ id }) => id === demoted?.id);
    if (one?.role === 'voter' && mustBeLearner)
      return `member ${one.id} was demoted, and votes again`;
    if (one?.role === 'learner' && members.length === MEMBERS.length) {
      mustBeLearner = false;
      await withClient(MEMBERS, TIMEOUT, (client) => client.members.promote(one.id));
    }
    const roles = members.map((member) => `${member.role} on ${hostOf(member)}`).sort();
    const expected = MEMBERS.map((host) => `voter on ${host}`);
    assertFields("the leader's configuration", { roles }, { roles: expected });
    return null;
  });
  if (violation !== null) throw new Error(violation);
}
