import type { FaultBar, Recording } from '../format/recording.ts';

/** Faults after which a member may hold something else than it wrote. */
const CRASH = /crash|^recovery$/;
const DAMAGE = /disk-error|fsync|rot$|-write$|-read$|copy|store|amnesia/;
const MAX_FAULTS = 2;

/** Damage to a disk lasts, and shows in no member's state. */
export const isDamage = ({ name }: FaultBar): boolean => DAMAGE.test(name) && !CRASH.test(name);

/** A sentence about the latest faults of these members' storage. Damage displaces crashes. */
export function storageFaults({ faults }: Recording, members: readonly string[]): string[] {
  const struck = faults.filter(
    (fault) => !fault.isPending && fault.members.some((name) => members.includes(name)),
  );
  const crashes = struck.filter(({ name }) => CRASH.test(name));
  const texts = [...crashes, ...struck.filter(isDamage)]
    .slice(-MAX_FAULTS)
    .sort((one, other) => one.event - other.event)
    .map(({ sentence, event }) => `${sentence} (event #${event})`);
  return texts.length === 0 ? [] : [`Before that: ${texts.join('; ')}.`];
}
