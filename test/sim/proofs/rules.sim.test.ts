/**
 * Proves that every built-in rule fails in a real run of every kind that offers it: it catches a
 * planted bug, and passes the same run without the bug. A new rule needs a proof in rules.ts. The
 * checks of MACHINE have theirs in test/testbed/machine/mistakes.sim.test.ts.
 */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { CHECKS, EVERYTHING, expectedOf } from '../../../sim/src/index.ts';
import { buildWith } from '../../mutants/build.ts';
import { MUTANTS } from '../../mutants/mutants.ts';
import { ROOT } from '../../mutants/root.ts';
import { switchable } from '../../mutants/switchable.ts';
import { withSomeSeed } from '../../tools/seeds.ts';
import { beater, beats, KINDS, play } from './kinds.ts';
import { CALM, RULE_PROOFS } from './rules.ts';

const ruleOf = (id) => id.split('.')[0];
const bugOf = (id, { bug }) =>
  typeof bug === 'string' ? MUTANTS.find((one) => one.id === bug) : { id, ...bug };

let folder;
let lab;

beforeAll(async () => {
  const bugs = new Set(Object.entries(RULE_PROOFS).map(([id, proof]) => bugOf(id, proof)));
  folder = mkdtempSync(path.join(tmpdir(), 'seedraft-proofs-'));
  const file = path.join(folder, 'lab.mjs');
  await buildWith([switchable([...bugs])], 'test/sim/proofs/lab.ts', file);
  // Vitest would transform what it imports, which makes the simulator slow.
  lab = createRequire(import.meta.url)(file);
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

function scenarioOf({ in: given = CALM }) {
  if (typeof given !== 'string') return given;
  const text = readFileSync(path.join(ROOT, 'scenarios', `${given}.yaml`), 'utf8');
  return lab.parseScenario(text).scenario;
}

function withBug(id, action) {
  globalThis.plantedBug = id;
  try {
    return action();
  } finally {
    delete globalThis.plantedBug;
  }
}

/** Other rules are off, since one of them may see the bug first. */
function expectCaught(id, proof, own, changes = {}) {
  const scenario = { ...scenarioOf(proof), ...changes };
  const rules = [ruleOf(id), ...(proof.needs ?? [])];
  withSomeSeed(`a violation of ${id}`, proof.seed ?? 1, (seed) => {
    const result = withBug(bugOf(id, proof).id, () => lab.play(own, scenario, seed, { rules }));
    expect(['error', 'mistake'], result.reason).not.toContain(result.verdict);
    if ((result.check ?? result.rule) !== id) return false;
    expect(result.subject, 'a built-in rule gives its subject as data').toBeDefined();
    const control = lab.play(own, scenario, seed, { rules, stopAt: result.events + 1 });
    expect(control.verdict, `without the bug: ${control.sentence}`).toBe('pass');
    return true;
  });
}

test('every rule and every check has a proof, and every proof a rule', () => {
  // Each violation of these names one of their checks.
  const rules = EVERYTHING.rules.filter((id) => !['S22', 'S23', 'S25'].includes(id));
  // These have theirs in test/testbed/machine, and in test/mutants/planted/applications.ts.
  // Those of DRIVER are in test/programs/drivers.sim.test.ts, and of S34 in archive.sim.test.ts.
  const others = ['DRIVER', 'MACHINE', 'S30', 'S31', 'S32', 'S33', 'S34'];
  // The first needs a protocol, and the second tables (test/mutants/planted/tables.ts).
  const elsewhere = ['S22.contract', 'S22.unique'];
  const checks = CHECKS.filter(({ id, rule }) => !others.includes(rule) && !elsewhere.includes(id));
  // Only steady runs check L10, so a campaign does not expect it.
  const ids = [...rules, 'L10', ...checks.map(({ id }) => id)];
  expect(Object.keys(RULE_PROOFS).sort()).toEqual(ids.sort());
});

describe.each(KINDS.filter((kind) => kind !== 'protocol'))('in a run of a %s', (kind) => {
  const offered = Object.entries(RULE_PROOFS).filter(
    ([, { onlyStore, only = KINDS }]) =>
      only.includes(kind) && (onlyStore === undefined || kind === 'key-value store'),
  );
  test.each(offered)('%s', (id, proof) =>
    expectCaught(id, proof, proof.isUpgraded ? lab.UPGRADED : lab.SYSTEMS[kind]),
  );
});

test('a read that waits for room in its connection is no lost wake-up', () => {
  const { in: burst } = RULE_PROOFS['S22.read-room'];
  const result = play(undefined, burst, 1, { rules: ['S23'] });
  expect(result).toMatchObject({ sentence: null, verdict: 'pass' });
});

describe.each(['definition', 'class'])('with sampled checks of a %s', (kind) => {
  const SAMPLED = { checks: 'sampled' };
  const RESTORED = {
    ...CALM,
    ...SAMPLED,
    cluster: { voters: 3, snapshot: { everyEntries: 5 } },
    faults: [{ at: '1s', crash: 'follower', restart: '100ms' }],
  };

  test('the rules are those that are proved here', () => {
    const { rules } = lab.play(lab.SYSTEMS[kind], RESTORED, 1);
    expect(Object.keys(rules).sort()).toEqual(['LIN', 'S18', 'S20']);
  });

  test.each(['S18', 'LIN', 'S22.error'])('%s', (id) => {
    expectCaught(id, RULE_PROOFS[id], lab.SYSTEMS[kind], SAMPLED);
  });

  test('S20 sees a follower that restores nothing, although no client asks it', () => {
    const own = lab.SYSTEMS[kind];
    const forgetful = (create) => () => Object.assign(create(), { restore() {} });
    const forRun = (...given) => {
      const checked = own.forRun(...given);
      return { ...checked, machine: forgetful(checked.machine) };
    };
    const broken = { ...own, machine: forgetful(own.machine), ...(own.forRun && { forRun }) };
    expect(lab.play(broken, RESTORED, 1, { rules: ['S20'] }).rule).toBe('S20');
  });
});

describe('in a run of a protocol', () => {
  const zero = { name: 'zero', initial: () => 0, key: String, isReadOnly: () => false };
  const model = { ...zero, step: (state, { output = 0 }) => (output === 0 ? state : null) };
  const protocol = (member = beater) => beats({ model, recovers: 3000, member });
  const answering = (type, effects) => (ports) => {
    const member = beater(ports);
    const step = (input) => (input.type === type ? effects(input) : member.step(input));
    return { ...member, step };
  };

  const BUGS = {
    LIN: answering('Request', ({ request }) => ({ replies: [{ request: request.id, output: 1 }] })),
    recovers: answering('Request', () => undefined),
    'S22.contract': answering('Tick', () => ({ send: [{ to: 'n9', message: { type: 'Beat' } }] })),
    'S22.livelock': answering('Tick', ({ at }) => ({ deadline: at })),
  };
  const scenario = { cluster: { voters: 3 }, workload: { for: '500ms' } };

  test('every rule has a proof', () => {
    expect(Object.keys(BUGS)).toEqual(expect.arrayContaining(expectedOf(protocol()).rules));
    expect(play(protocol(), scenario, 1).verdict).toBe('pass');
  });

  test.each(Object.entries(BUGS))('%s', (id, member) => {
    const { check, rule } = play(protocol(member), scenario, 1);
    expect(check ?? rule).toBe(id);
  });
});
