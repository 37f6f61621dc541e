/**
 * All mutants: first the well-known Raft bugs M1 to M35 by number, then those with names.
 */

import type { Mutant } from './mutant.ts';
import { clients } from './planted/clients.ts';
import { decisions } from './planted/decisions.ts';
import { disks } from './planted/disks.ts';
import { drivers } from './planted/drivers.ts';
import { elections } from './planted/elections.ts';
import { lasting } from './planted/lasting.ts';
import { limits } from './planted/limits.ts';
import { machine } from './planted/machine.ts';
import { membership } from './planted/membership.ts';
import { otherSystems } from './planted/other-systems.ts';
import { progress } from './planted/progress.ts';
import { promises } from './planted/promises.ts';
import { reads } from './planted/reads.ts';
import { replication } from './planted/replication.ts';
import { situations } from './planted/situations.ts';
import { slowLinks } from './planted/slow-links.ts';
import { unobserved } from './planted/unobserved.ts';
import { wrongStates } from './planted/wrong-states.ts';

const number = ({ id }: Mutant): number => Number(/^M(\d+)/.exec(id)?.[1] ?? Infinity);

export const MUTANTS: readonly Mutant[] = [
  ...elections,
  ...replication,
  ...membership,
  ...reads,
  ...machine,
  ...disks,
  ...promises,
  ...clients,
  ...situations,
  ...progress,
  ...lasting,
  ...otherSystems,
  ...unobserved,
  ...slowLinks,
  ...drivers,
  ...limits,
  ...wrongStates,
  ...decisions,
].sort((one, other) => {
  const [left, right] = [number(one), number(other)];
  return left === right ? 0 : left - right;
});

/** The mutants that CI hunts on every run. */
export const SMOKE: readonly string[] = ['M1', 'M6', 'M8', 'M19', 'M28'];
