/** What is compared of a state, with other members and with this member's earlier starts. */
import { type Digest, Hash64, hash64 } from '../../../codec/src/index.ts';
import { unwrapped } from '../contract/classes.ts';
import type { StateMachine } from '../contract/ports.ts';
import type { ReplicatedState } from '../state/state.ts';

/**
 * 32 bits for the code, since an upgrade may change the digest of a state. A class has no version,
 * so its text stands for one: the upper half covers the methods that know the shape of its state,
 * and the lower half all of it.
 */
export function versionOf(given: StateMachine): number {
  const machine = unwrapped(given);
  const { machineInfo, isKeyValueStore, digestVersion } = machine;
  // The rows of tables are the same whatever code a member runs.
  if (machineInfo?.hasTables) return 0;
  if (machineInfo !== undefined) return (machineInfo.version << 16) >>> 0;
  if (isKeyValueStore) return 0;
  const textOf = (...names: readonly string[]): string =>
    names.map((name) => String(machine[name as never])).join();
  const shape = hash64(`${digestVersion} ${textOf('digest', 'snapshot', 'restore')}`).lo;
  return ((shape << 16) | (hash64(textOf('constructor', 'apply')).lo & 0xffff)) >>> 0;
}

/**
 * Whether the digest can be computed from rows. A user's class may have another digest than the
 * key-value store that it extends or wraps.
 */
export function hasCheckableRows({ disk, isKeyValueStore, evaluation }: StateMachine): boolean {
  return disk?.digester !== undefined && (isKeyValueStore === true || evaluation !== undefined);
}

/** The simulator's wrapper has a digest for its own rules, which a deployed class lacks. */
export const lacksDigest = (machine: StateMachine): boolean =>
  unwrapped(machine).digest === undefined;

/** Whether digests of these versions should be equal, although the code may differ. */
export const haveOneShape = (one: number, other: number): boolean => one >>> 16 === other >>> 16;

/**
 * Null if the machine has no digest, or fails at it: looking at a state must not stop its member.
 * Sessions are left out, because the results in them may differ in what an upgrade is free to
 * change.
 */
export function comparableDigest(machine: StateMachine, state: ReplicatedState): Digest | null {
  const { definition, time } = state;
  try {
    const digest = definition === undefined ? machine.digest?.() : definition.digestOfState();
    return digest ? new Hash64(digest.hi, digest.lo).number(time.now).digest() : null;
  } catch {
    return null;
  }
}
