/** What is compared of a state, with other members and with this member's earlier starts. */
import { type Digest, Hash64, hash64 } from 'seedraft/codec';
import type { StateMachine } from '../contract/ports.ts';
import type { ReplicatedState } from '../state/state.ts';

/**
 * 32 bits for the shape of the state, since an upgrade may change it. A class has no version, so
 * the text of the methods that know its shape stands for one.
 */
export function versionOf(machine: StateMachine): number {
  const { machineInfo, isKeyValueStore } = machine;
  if (machineInfo !== undefined) return new Hash64().number(machineInfo.version).lo;
  if (isKeyValueStore) return 0;
  const methods = ['digest', 'snapshot', 'restore'] as const;
  return hash64(methods.map((name) => String(machine[name])).join()).lo;
}

/**
 * Null if the machine has no digest. Sessions are left out, because the results in them may differ
 * in what an upgrade is free to change.
 */
export function comparableDigest(machine: StateMachine, state: ReplicatedState): Digest | null {
  const { definition, time } = state;
  const digest = definition === undefined ? machine.digest?.() : definition.digestOfState();
  return digest ? new Hash64(digest.hi, digest.lo).number(time.now).digest() : null;
}
