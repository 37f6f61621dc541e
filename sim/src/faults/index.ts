/**
 * The list of all faults. `--help`, scenario files, the random selection and the check for missing
 * faults use it.
 */

import type { Fault } from '../engine/fault.ts';
import { type Offer, unmet } from '../engine/needs.ts';
import { acceptState } from './accept-state.ts';
import { add } from './add.ts';
import { amnesia } from './amnesia.ts';
import { backup } from './backup.ts';
import { campaign } from './campaign.ts';
import { clientStorm } from './client-storm.ts';
import { clientsCut } from './clients-cut.ts';
import { clientsFrozen } from './clients-frozen.ts';
import { clockDrift } from './clock-drift.ts';
import { clockFreeze } from './clock-freeze.ts';
import { clockStep } from './clock-step.ts';
import { clog } from './clog.ts';
import { concurrentChanges } from './concurrent-changes.ts';
import { crash } from './crash.ts';
import { crashAll } from './crash-all.ts';
import {
  bitRot,
  memoryRot,
  misdirectedWrite,
  recordRot,
  shortRead,
  staleRead,
  stateRot,
} from './damage.ts';
import { demote } from './demote.ts';
import { diskError } from './disk-error.ts';
import { diskFull } from './disk-full.ts';
import { diskSlow } from './disk-slow.ts';
import { diskStall } from './disk-stall.ts';
import { fsyncFailure } from './fsync-failure.ts';
import { hold } from './hold.ts';
import { interrupt } from './interrupt.ts';
import { interruptJoint } from './interrupt-joint.ts';
import { jointChange } from './joint-change.ts';
import { lateMessages } from './late-messages.ts';
import { mistakenRequest } from './mistaken-request.ts';
import { network } from './network.ts';
import { CLUSTER } from './offers.ts';
import { oldCopy } from './old-copy.ts';
import { oldMessages } from './old-messages.ts';
import { lostStore, oldStore } from './one-store.ts';
import { own } from './own.ts';
import { partition } from './partition.ts';
import { pause } from './pause.ts';
import { peerDown } from './peer-down.ts';
import { commitCut } from './programs/commit-cut.ts';
import { connectionDrop, connectionReset } from './programs/connection.ts';
import { crashAgain } from './programs/crash-again.ts';
import { crashInWrite } from './programs/crash-in-write.ts';
import { dnsFailure, dnsSlow } from './programs/dns.ts';
import { electionCut } from './programs/election-cut.ts';
import { failover } from './programs/failover.ts';
import { hang } from './programs/hang.ts';
import { rollingRestart } from './programs/rolling-restart.ts';
import { trafficCut } from './programs/traffic-cut.ts';
import { promote } from './promote.ts';
import { reboots } from './reboots.ts';
import { reconfigure } from './reconfigure.ts';
import { remove } from './remove.ts';
import { replace } from './replace.ts';
import { slow } from './slow.ts';
import { slowAnswers } from './slow-answers.ts';
import { slowHandlers } from './slow-handlers.ts';
import { snapshot } from './snapshot.ts';
import { stateLimit } from './state-limit.ts';
import { stranded } from './stranded.ts';
import { switches } from './switches.ts';
import { swizzle } from './swizzle.ts';
import { transfer } from './transfer.ts';
import { update } from './update.ts';
import { wallClockStep } from './wall-clock-step.ts';
import { wipe } from './wipe.ts';
import { wrongState } from './wrong-state.ts';

/** Plans list their classes in this order, so a new fault goes at the end. */
const DEFINED = [
  network,
  clog,
  swizzle,
  hold,
  lateMessages,
  partition,
  crash,
  crashAll,
  pause,
  peerDown,
  slow,
  wipe,
  amnesia,
  campaign,
  clockDrift,
  clockStep,
  clockFreeze,
  diskStall,
  diskSlow,
  diskFull,
  diskError,
  fsyncFailure,
  shortRead,
  bitRot,
  recordRot,
  stateRot,
  memoryRot,
  misdirectedWrite,
  staleRead,
  oldCopy,
  oldStore,
  lostStore,
  add,
  remove,
  promote,
  demote,
  replace,
  update,
  reconfigure,
  jointChange,
  interruptJoint,
  concurrentChanges,
  mistakenRequest,
  stranded,
  transfer,
  snapshot,
  backup,
  stateLimit,
  clientsCut,
  slowAnswers,
  clientStorm,
  reboots,
  interrupt,
  slowHandlers,
  hang,
  crashInWrite,
  wallClockStep,
  connectionReset,
  connectionDrop,
  trafficCut,
  dnsSlow,
  dnsFailure,
  commitCut,
  failover,
  electionCut,
  crashAgain,
  rollingRestart,
  oldMessages,
  clientsFrozen,
  switches,
  wrongState,
  acceptState,
  own,
] as const;

export const FAULTS: readonly Fault[] = DEFINED;

/** The words of each fault in a scenario. */
export type FaultKeys = NonNullable<(typeof DEFINED)[number]['keys']>;

const byWords = (wordsOf: (fault: Fault) => readonly string[]): ReadonlyMap<string, Fault> =>
  new Map(FAULTS.flatMap((fault) => wordsOf(fault).map((word) => [word, fault])));
const BY_NAME = byWords(({ name, aliases = [] }) => [name, ...aliases]);
const BY_STEP = byWords(({ steps = [] }) => steps);

export const faultNamed = (name: string): Fault | null => BY_NAME.get(name) ?? null;

/** Returns the fault for which a step of a schedule stands: `amnesia` for the step `wipe`. */
export const faultOfStep = (step: string): Fault | null => BY_STEP.get(step) ?? null;

/** The faults that a seed may draw for a subject. `without` names faults to leave out. */
export function drawnFaults(offer: Offer, without: readonly string[] = []): Fault[] {
  return FAULTS.filter(
    (fault) =>
      fault.inSwarms !== false &&
      unmet(offer, fault) === undefined &&
      !without.includes(fault.name),
  );
}

/** The classes of those faults that fit the subject. `without` may also name classes. */
export function drawnClasses(offer: Offer, without: readonly string[] = []): string[] {
  return drawnFaults(offer, without).flatMap((fault) =>
    classesOf(fault).filter(
      (name, at) => !without.includes(name) && !unmet(offer, fault, fault.variants?.[at]),
    ),
  );
}

/** The classes by which a fault is enabled and counted. */
export function classesOf(fault: Fault): readonly string[] {
  return fault.variants?.map((variant) => `${fault.name}:${variant}`) ?? [fault.name];
}

/**
 * Conditions of a whole run, as opposed to faults with a duration. They are part of the plan's
 * settings (knobs.ts), and are counted from the plan (`knobClassesOf`).
 */
export const KNOB_GROUPS = {
  latency: 'network',
  asymmetry: 'network',
  drop: 'network',
  duplicate: 'network',
  reorder: 'network',
  corrupt: 'network',
  truncate: 'network',
  capacity: 'network',
  'clock-offset': 'clock',
  'clock-skew': 'clock',
  'disk-latency': 'disk',
  'tiny-batch': 'raft',
  'tiny-window': 'raft',
  'tiny-snapshot-threshold': 'raft',
  'tiny-entries': 'raft',
  'tight-timeouts': 'raft',
  'no-pre-vote': 'raft',
  'no-check-quorum': 'raft',
  lease: 'raft',
  'duplicate-submit': 'clients',
  sessionless: 'clients',
  learners: 'cluster',
  turns: 'raft',
  unbound: 'cluster',
  'state-on-disk': 'cluster',
  'mixed-settings': 'raft',
} as const;
export type KnobClass = keyof typeof KNOB_GROUPS;
export const KNOB_CLASSES = Object.keys(KNOB_GROUPS) as readonly KnobClass[];

/** What a swarm draws for a cluster. Only machines with tables and the archive read its dates. */
export const CLUSTER_FAULTS: readonly Fault[] = drawnFaults(CLUSTER, [wallClockStep.name]);

/** The classes that a seed enables or disables for a cluster. */
export const FAULT_CLASSES: readonly string[] = [
  ...CLUSTER_FAULTS.flatMap(classesOf),
  ...KNOB_CLASSES,
];
