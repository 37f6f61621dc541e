/**
 * Proves that every fault strikes in every kind of run, or is refused there: its effect is seen
 * from outside, and is absent from the same run without it. A new fault needs a proof in faults.ts.
 */

import { describe, expect, test } from 'vitest';
import { FAULTS } from '../../../sim/src/faults/index.ts';
import { slowHandlers } from '../../../sim/src/faults/slow-handlers.ts';
import { switches } from '../../../sim/src/faults/switches.ts';
import { wallClockStep } from '../../../sim/src/faults/wall-clock-step.ts';
import { classesOf, Randomness } from '../../../sim/src/index.ts';
import { withSomeSeed } from '../../tools/seeds.ts';
import { FAULT_PROOFS, REFUSED } from './faults.ts';
import { KINDS, play, SYSTEMS } from './kinds.ts';
import { watch } from './seen.ts';

/** Their proofs need programs (programs/proofs) or tables (testbed/machine). */
const OTHERS = [
  ...FAULTS.filter(({ needs }) => needs.includes('programs')),
  wallClockStep,
  slowHandlers,
  switches,
];
/** Slow links are added by hand, since they are not among the variants of the `network` fault. */
const CLASSES = FAULTS.filter((one) => !OTHERS.includes(one))
  .flatMap(classesOf)
  .concat('network:bandwidth', 'network:queueBytes');

function scenarioOf({ with: given = {}, before = [] }, ...faults) {
  return {
    ...given,
    cluster: { voters: 3, ...given.cluster },
    workload: { for: '1500ms', callers: 1, ...given.workload },
    faults: [...before, ...faults.map((fault) => ({ at: '500ms', ...fault }))],
    blackBox: false,
    liveness: false,
  };
}

function proofIn(kind, { protocol = {}, ...proof }) {
  if (kind !== 'protocol') return proof;
  return protocol === REFUSED ? { fault: proof.fault, effect: REFUSED } : { ...proof, ...protocol };
}

function expectRefusal(kind, scenario, name) {
  const { verdict, reason, sentence } = play(SYSTEMS[kind], scenario, 1);
  expect([verdict, reason ?? sentence]).toEqual(['mistake', expect.stringContaining(name)]);
}

const controls = new Map();

function controlOf(kind, scenario, seed) {
  const key = JSON.stringify([kind, scenario, seed]);
  if (!controls.has(key)) controls.set(key, watch(kind, scenario, seed));
  return controls.get(key);
}

function isSeen(kind, proof, seed) {
  const { fault, effect, unlike = [], measure } = proof;
  const seen = watch(kind, scenarioOf(proof, fault), seed);
  expect(seen.result.verdict, seen.result.sentence ?? seen.result.reason).toBe('pass');
  const differs = (other) =>
    measure(watch(kind, scenarioOf(proof, { ...fault, ...other }), seed)) !== measure(seen);
  return effect(seen) && unlike.every(differs);
}

test('every class of faults has a proof, and every proof a class', () => {
  expect(Object.keys(FAULT_PROOFS).sort()).toEqual(CLASSES.toSorted());
});

test('late-messages with types holds only those', () => {
  const fault = { 'late-messages': 'leader', direction: 'inbound', length: '100%', times: 1 };
  const repliesWith = (types) =>
    watch('key-value store', scenarioOf({}, { ...fault, types }), 1).received.filter(
      ({ at, type }) => type === 'AppendEntriesReply' && at > 520 && at < 650,
    ).length;
  expect(repliesWith(['AppendEntriesReply'])).toBe(0);
  expect(repliesWith(['InstallSnapshotReply'])).toBeGreaterThan(0);
});

test('a member of a Raft cluster takes no other own fault than SIGTERM', () => {
  expectRefusal('key-value store', scenarioOf({}, { own: 'hoarse' }), 'own: SIGTERM');
});

describe.each(KINDS)('in a run of a %s', (kind) => {
  test.each(Object.keys(FAULT_PROOFS))('%s', (name) => {
    const proof = proofIn(kind, FAULT_PROOFS[name]);
    if (proof.effect === REFUSED || (proof.needsRows && kind !== 'key-value store')) {
      const cause = proof.effect === REFUSED ? name.split(':')[0] : 'state: disk';
      expectRefusal(kind, scenarioOf(proof, proof.fault), cause);
      return;
    }

    // Where a fault lands depends on the seed: a flipped bit may hit a byte that nothing reads.
    const seed = withSomeSeed(
      `the effect of ${name}`,
      proof.seed ?? 1,
      (tried) => isSeen(kind, proof, tried) && tried,
    );
    expect(proof.effect(controlOf(kind, scenarioOf(proof), seed)), 'without the fault').toBe(false);
  });

  const refused = OTHERS.filter(({ name }) => name !== 'wall-clock-step' || kind === 'protocol');
  test.each(refused.map((fault) => [fault.name, fault]))('%s is refused', (name, fault) => {
    const drawn = fault.draw(new Randomness([1, 2, 3, 4]).draw('proof', 0));
    const given =
      name === 'wall-clock-step' ? { by: '1s' } : drawn.target ? { target: drawn.target } : {};
    expectRefusal(kind, scenarioOf({}, { [name]: given }), name);
  });
});
