/** What the first client checks once the faults have ended, in this order. Each throws an error. */
import { checkBackgroundWork } from './background-checks.ts';
import { checkNotices } from './client/machine-stores.ts';
import { GUARANTEES } from './guarantees.ts';
import { control, MACHINE_KIND, within } from './inspect.ts';
import { MEMBERS } from './ports.ts';
import { checkRoles } from './roles.ts';
import { checkAlarms, checkStatus } from './status-checks.ts';

/** How long a guarantee is tried again, in ms. */
const GUARANTEED_WITHIN = 15_000;

/** Healing leaves wrong dates, under which tables rightly raise an alarm and run no timers. */
async function setClocks(): Promise<void> {
  const dates = await Promise.all(MEMBERS.map((member) => control<number>(member, 'date')));
  await Promise.all(MEMBERS.map((member) => control(member, 'advanceDate', Math.max(...dates))));
}

type Checks = Readonly<Record<string, () => Promise<void>>>;

/** The only checks of a short run. The others are a fixed script, which costs more than that run. */
export const FIRST_CHECKS: Checks = {
  'joiners become voters, and a demoted member stays a learner': checkRoles,
  'every bounded effect ends': async () => {
    await within(GUARANTEED_WITHIN, setClocks);
    if (MACHINE_KIND === 'tables') await within(GUARANTEED_WITHIN, checkNotices);
  },
  "each member's status is true": checkStatus,
};

export const CHECKS: Checks = {
  // The checks that only watch come first, since a new leader or member may repair what the faults
  // have left.
  ...FIRST_CHECKS,
  'work in the background goes on': checkBackgroundWork,
  'a missing member raises an alarm': checkAlarms,
  ...Object.fromEntries(
    Object.entries(GUARANTEES).map(([name, check]) => [
      name,
      () => within(GUARANTEED_WITHIN, check),
    ]),
  ),
  "each member's status is true after changes of leaders and members": checkStatus,
};
