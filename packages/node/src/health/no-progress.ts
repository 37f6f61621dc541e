/** Reports the temporary states of a member that have stopped getting closer to their end. */
import {
  type HeldState,
  type Replica,
  StateAges,
  TEMPORARY_STATES,
} from '../../../replica/src/index.ts';
import type { HostClock } from '../runtime/clock.ts';
import { ifReadable } from './tables.ts';

const MIN_STALL_MS = 30_000;
const STALL_TIMEOUTS = 20;
/** A longer time between two checks is a pause of the process, in which no state could end. */
const MAX_STEP_MS = 2000;

/** Returns a check for `Problems.watch`. Each subject is a state's name and its member's id. */
export function watchProgress(
  replica: Pick<Replica, 'id' | 'heldStates'>,
  clock: Pick<HostClock, 'now'>,
  electionTimeout: number,
): () => ReadonlyMap<string, string> {
  const limit = Math.max(MIN_STALL_MS, STALL_TIMEOUTS * electionTimeout);
  const ages = new StateAges();
  let checkedAt = clock.now();
  const describe = ({ name, member }: HeldState): string =>
    `${member === replica.id ? 'This member' : `Member ${member}`} has made no progress in the state "${name}" for ${Math.round(limit / 1000)} s or more. ` +
    `That state ends when ${TEMPORARY_STATES[name].endsWhen}. Check the member's disk and links with \`npx seedraft status\`; if they are sound, restart the member and report a bug.`;

  return () => {
    const now = clock.now();
    const held: HeldState[] = [];
    ifReadable(() => {
      for (const state of replica.heldStates()) held.push(state);
    });
    const all = ages.note(held, Math.min(now - checkedAt, MAX_STEP_MS));
    checkedAt = now;
    const stalled = all.filter(({ stalledFor }) => stalledFor >= limit);
    return new Map(stalled.map(({ held }) => [`${held.name} ${held.member}`, describe(held)]));
  };
}
