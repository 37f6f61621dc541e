/** An operator who changes a member, and the check that every member has the role that it should. */
import { setTimeout as wait } from 'node:timers/promises';
import { expose } from 'seedraft/programs';
import type { MemberId } from '../../../core/src/index.ts';
import { pick } from './client/draw.ts';
import { withClient } from './guarantees.ts';
import { assertFields, hostOf, inspect, isReady, leaderAmong, within } from './inspect.ts';
import { BALANCER, MEMBERS } from './ports.ts';

/** In ms. */
const TIMEOUT = 3000;
/** In ms. The leader waits for a silent follower before it refuses a change. */
const REFUSED_WITHIN = 8000;
/** In ms. It allows for requests that the faults have left to their timeouts. */
const JOINED_WITHIN = 20_000;
/** A learner that wants a promotion has asked for it after this many ms. */
const ASKS_WITHIN = 800;

/** A demotion that has failed may still have taken effect. */
let demotion: Promise<{ readonly id: MemberId; readonly isCertain: boolean } | null> | undefined;

/** Demotes the last host's voter, unless that has been tried. Only its disk may be wiped then. */
export function demoteOnce(): void {
  demotion ??= change(MEMBERS, TIMEOUT, MEMBERS.at(-1)!, 'demote', 'single');
}

/**
 * Names any member, unless that has been tried. A change that is allowed only demotes, since the
 * checks need a member on each host.
 */
export function changeAnyOnce(): void {
  const host = pick(MEMBERS);
  demotion ??= Promise.all(MEMBERS.map(isReady)).then((states) => {
    // A running member is not ready during an election. So `host` may be down unless it is ready.
    const isOtherDown = states[MEMBERS.indexOf(host)] === true && states.includes(false);
    const type = isOtherDown ? pick(['remove', 'demote'] as const) : 'demote';
    return change([BALANCER], REFUSED_WITHIN, host, type, pick(['single', 'joint'] as const));
  });
}

async function change(
  endpoints: readonly string[],
  timeout: number,
  host: string,
  type: 'remove' | 'demote',
  mode: 'single' | 'joint',
): NonNullable<typeof demotion> {
  let id: MemberId | undefined;
  const isCertain = await withClient(endpoints, timeout, async ({ members }) => {
    const voters = (await members.configuration()).members.filter(({ role }) => role === 'voter');
    id = voters.find((one) => hostOf(one) === host)!.id;
    await members.change([{ type, id }], mode);
  }).then(
    () => true,
    (error: Error) => {
      expose('refusal', error.message);
      return false;
    },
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
