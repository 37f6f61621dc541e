/**
 * Proves that each event of `interrupt` strikes in the middle of each kind of work, and that a
 * crash strikes in each step of the store. Only the time of a strike is taken from the fault's own
 * report.
 */
import { describe, expect, test } from 'vitest';
import { STORE_STEPS } from '../../../sim/src/plan/observer.ts';
import { watch } from './seen.ts';

/** The seed draws the stage of the work, and the victim. */
const SEEDS = Array.from({ length: 20 }, (_, n) => n + 1);

function play(faults, seed, observer, more = {}) {
  const cluster = {
    voters: 3,
    raft: { snapshotChunkBytes: 32 },
    snapshot: { keep: 0, storedBytes: 0 },
    turn: 0,
    unbound: false,
  };
  const workload = { for: '2s', rate: 30, mix: { put: 1 } };
  const seen = watch(
    'key-value store',
    { cluster, workload, faults, bytes: false, blackBox: false, liveness: false, ...more },
    seed,
    observer,
  );
  expect(seen.result.verdict, seen.result.sentence ?? seen.result.reason).toBe('pass');
  return seen;
}

const count = (list, type) => list.filter((one) => one.type === type).length;

/** Returns the part of all records whose times are wanted. */
function part({ result: _, ...lists }, isWanted) {
  return Object.fromEntries(
    Object.entries(lists).map(([name, list]) => [name, list.filter(({ at }) => isWanted(at))]),
  );
}

/** These get the records up to the strike. The work must have begun, and must not have ended. */
const IS_HALF_DONE = {
  change: ({ events, configurations }) =>
    count(events, 'ChangeMembership') > 0 &&
    configurations.every(({ outgoing }) => outgoing !== null),
  'catch-up': ({ received, events }) =>
    count(received, 'InstallSnapshot') > 0 && count(events, 'restore') === 0,
  transfer: ({ events, leaders }) =>
    count(events, 'TransferLeadership') > 0 && leaders.length === 0,
};

/** These get the records of the moment of the strike, and those that follow it. */
const HAS_STRUCK = {
  election: ({ events }, { leaders }) => count(events, 'told of a death') > 0 && leaders.length > 0,
  restart: ({ crashes }, { restarts }) => crashes.length > 0 && restarts.length === crashes.length,
  overwrite: (_, { events, leaders }) => leaders.length > 0 && count(events, 'truncation') > 0,
  change: ({ events }, { configurations }) =>
    count(events, 'ChangeMembership') > 0 && configurations.length > 0,
};

describe.each(Object.keys(IS_HALF_DONE))('a %s is interrupted', (work) => {
  test.each(Object.keys(HAS_STRUCK))('by: %s', (by) => {
    const isSeen = (seed) => {
      let struckAt = NaN;
      const seen = play([{ at: '500ms', interrupt: work, by }], seed, (world) => ({
        onFault(_fault, _phase, message) {
          if (message.startsWith('during')) struckAt = world.now / 1000;
        },
      }));
      const before = part(seen, (at) => at >= 500 && at <= struckAt);
      const isAskedTwice = count(before.events, 'ChangeMembership') > 1;
      if (work === 'change' && by === 'change' && !isAskedTwice) return false;
      return (
        IS_HALF_DONE[work](before) &&
        HAS_STRUCK[by](
          part(seen, (at) => at === struckAt),
          part(seen, (at) => at > struckAt),
        )
      );
    };
    expect(SEEDS.some(isSeen)).toBe(true);
  });
});

/** n3 takes a snapshot, falls behind, and receives a newer one from 1.3 s on. */
const CATCH_UP = [
  { at: '0s', campaign: 'n1' },
  { at: '400ms', snapshot: 'n3' },
  { at: '500ms', partition: { around: 'n3' }, for: '800ms' },
  { at: '1100ms', snapshot: 'n1' },
];

/** Records how far n3 has got with the received snapshot, and returns that as of its crash. */
function progressAtCrash(when) {
  const progress = { chunks: 0, isInstalled: false, isDurable: false, isLoaded: false, deletes: 0 };
  let installation = Infinity;
  let atCrash;
  const observer = () => ({
    onBoot({ name, disk }) {
      if (name !== 'n3') return;
      const write = disk.write.bind(disk);
      disk.write = (token, batch) => {
        progress.deletes = batch.deletes.length;
        write(token, batch);
      };
    },
    onStep({ name }, message, { snapshotChunk, persist }) {
      if (name !== 'n3') return;
      if (snapshotChunk !== null) progress.chunks += 1;
      if (persist?.snapshot) installation = persist.seq;
      progress.isInstalled = installation < Infinity;
      progress.isDurable ||= message.type === 'Persisted' && message.seq >= installation;
    },
    onRestore() {
      progress.isLoaded = true;
    },
    onCrash({ disk }) {
      atCrash = { ...progress, isWriting: disk.pending };
    },
  });
  play([...CATCH_UP, { at: '1200ms', crash: 'n3', when, restart: '10ms' }], 1, observer, {
    bytes: true,
  });
  return atCrash;
}

const IS_IN_STEP = {
  'snapshot-partial': ({ chunks, isInstalled }) => chunks > 1 && !isInstalled,
  'snapshot-sealing': ({ isInstalled, isDurable }) => isInstalled && !isDurable,
  'snapshot-loading': ({ isDurable, isLoaded }) => isDurable && !isLoaded,
  deleting: ({ deletes, isWriting }) => deletes > 0 && isWriting,
};

test.each(STORE_STEPS)('a crash strikes at %s', (step) => {
  expect(progressAtCrash(step)).toSatisfy(IS_IN_STEP[step]);
});
