/**
 * One lock without an owner. Its operations are acquire (or lock) and release (or unlock). The
 * output false means that nothing changed, because the lock was already in that state; any other
 * output means success. For locks with expiry and fencing tokens, see locks.ts.
 */
import type { Model } from '../history.ts';
import { type Box, defineModel, type OperationRule } from './define.ts';

function setHeld(wanted: boolean): OperationRule<boolean> {
  return {
    readOnly: (output) => output === false,
    apply: (held) => ({ state: wanted, output: held !== wanted }),
    matches: (observed, answered) => (observed !== false) === answered,
    show: () => '',
  };
}

/** A lock: acquire, release. */
export function mutex(initial = false): Model<Box<boolean>> {
  const [acquire, release] = [setHeld(true), setHeld(false)];
  const operations = { acquire, release, lock: acquire, unlock: release };
  return defineModel({ name: 'mutex', initial, operations });
}
