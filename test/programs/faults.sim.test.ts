/**
 * Proves what the faults of programs do and leave alone, which of them a seed draws, that a spared
 * program is spared, and how a load balancer chooses.
 */

import { describe, expect, test } from 'vitest';
import {
  defineScenario,
  planToScenario,
  readScenario,
  run,
  scenarioToPlan,
  subjectOf,
} from '../../sim/src/index.ts';
import { recorderOf } from './recorded.ts';

const { planOf, play, system } = await recorderOf('probes/seedraft.config.ts');

/** Runs the first `clients` probes of probes/client.js for two seconds. */
function probe(clients: number, ...faults: object[]) {
  const { result, recording } = play({
    workload: { clients, rate: 10 * clients, for: '2s' },
    faults,
  });
  expect(result.sentence ?? result.reason).toBeNull();
  const lines = recording.events.flatMap(({ time, did }) =>
    did.map(({ line }) => ({ time, line })),
  );
  return {
    result,
    named: (name: string) => recording.operations.filter(({ f }) => f === name),
    /** In ms. */
    timeOf: (text: string) =>
      (lines.find(({ line }) => line.includes(text))?.time ?? Infinity) / 1000,
  };
}

const errorsOf = ({ outcomes }, name: string) =>
  outcomes.find(({ operation }) => operation === name).errors.map(({ message }) => message);

test('a program that hangs answers late, but its kernel accepts at once; a paused one does not', () => {
  const slowest = (fault: string) =>
    probe(2, { at: '500ms', [fault]: 'app-1', for: '1s' })
      .named('fresh')
      .find(({ invokedAt, completedAt }) => completedAt - invokedAt > 500_000);
  const hung = slowest('hang');
  expect(hung.completedAt).toBeGreaterThan(1_500_000);
  expect(hung.output).toMatchObject({ answer: 'app-1 hello' });
  expect(hung.output.connecting).toBeLessThan(20);
  expect(slowest('pause').output.connecting).toBeGreaterThan(500);
});

test('a hang without an end is over when all faults are, or when the program is killed', () => {
  const hang = { at: '500ms', hang: 'app-1' };
  const answeredAt = (...faults: object[]) =>
    probe(2, ...faults)
      .named('fresh')
      .find((one) => one.completedAt > 520_000 && one.outcome === 'ok').completedAt;
  expect(answeredAt(hang)).toBeGreaterThan(2_000_000);
  expect(answeredAt(hang, { at: '1s', crash: 'app-1', disk: 'kept', restart: '1ms' })).toBeLessThan(
    1_500_000,
  );
});

test('the wall clock steps back, and the monotonic clock goes on', () => {
  const { named, result } = probe(3, { at: '1s', 'wall-clock-step': 'app-1', by: '-500ms' });
  const offsets = named('clock').map(({ output }) => output.date - output.now);
  expect(Math.abs(offsets.at(-1) - offsets[0] + 500)).toBeLessThan(2);
  const times = named('clock').map(({ output }) => output.now);
  expect(times).toEqual(times.toSorted((one, other) => one - other));
  expect(result.sometimes).toEqual({ 'the date steps by 500 ms': 1 });
});

describe('one connection', () => {
  const struck = (fault: object) => probe(1, { at: '500ms', for: '1s', ...fault });

  const isSoonAfterFault = (ms: number) => ms > 1500 && ms < 3000;

  test('is reset at both ends', () => {
    const { timeOf } = struck({ 'connection-reset': 'db-1' });
    expect([timeOf('kept: ECONNRESET'), timeOf('echo: ECONNRESET')]).toEqual([500, 500]);
  });

  test('is reset at the client, and the server hears nothing meanwhile', () => {
    const { timeOf } = struck({ 'connection-reset': 'db-1', side: 'client' });
    expect(timeOf('kept: ECONNRESET')).toBe(500);
    expect(timeOf('echo: ECONNRESET')).toBeGreaterThan(1500);
  });

  test('is reset at the server, and the client learns by sending after the fault', () => {
    const { timeOf } = struck({ 'connection-reset': 'db-1', side: 'server' });
    expect(timeOf('echo: ECONNRESET')).toBe(500);
    expect(timeOf('kept: ECONNRESET')).toSatisfy(isSoonAfterFault);
  });

  test('goes silent, while others work', () => {
    const { timeOf, result } = probe(2, { at: '500ms', 'connection-drop': 'db-1', for: '1s' });
    expect(timeOf('kept: ECONNRESET')).toSatisfy(isSoonAfterFault);
    expect(errorsOf(result, 'fresh')).toEqual([]);
  });

  test('is awaited if there is none', () => {
    const { result } = probe(2, { at: '1us', 'connection-reset': 'app-1' });
    expect(errorsOf(result, 'fresh')).toEqual([expect.stringContaining('ECONNRESET')]);
  });
});

test('DNS is slow or fails, and open connections do not care', () => {
  const slow = probe(2, { at: '500ms', 'dns-slow': 'app-1', delay: '300ms', for: '1s' });
  const times = slow.named('fresh').map(({ output }) => Math.round(output.connecting / 100));
  expect(new Set(times)).toEqual(new Set([0, 3]));

  const { result, named } = probe(2, { at: '500ms', 'dns-failure': 'all', for: '1s' });
  expect(errorsOf(result, 'fresh')).toEqual(['getaddrinfo EAI_AGAIN app-1']);
  expect(errorsOf(result, 'kept')).toEqual([]);
  expect(named('fresh').at(-1).outcome).toBe('ok');
});

test('a spared program suffers only from the network, and from faults that name it', () => {
  const errors = (...faults: object[]) => errorsOf(probe(1, ...faults).result, 'kept');
  const crash = { at: '1s', disk: 'kept', restart: '500ms' };
  expect(errors({ ...crash, crash: 'all' })).toEqual([]);
  expect(errors({ ...crash, 'crash-all': true })).toEqual([]);
  expect(errors({ ...crash, crash: 'db-1' })).not.toEqual([]);
  for (let seed = 1; seed <= 20; seed += 1) {
    expect(planOf({ swarm: 'all' }, seed).members[2]!.clock).toEqual({ offset: 0, drift: 0 });
  }
});

describe('a load balancer', () => {
  const answers = ({ named }, from = 0, to = Infinity) => {
    const within = (name) =>
      named(name).filter((one) => one.invokedAt > from && one.invokedAt < to);
    return {
      request: within('request').map(({ output }) => output.name ?? output),
      connection: within('connection').map(({ output }) => output?.answer.split(' ')[0]),
    };
  };

  test('takes the instances in turn', () => {
    for (const names of Object.values(answers(probe(5)))) {
      expect(names.slice(0, 4)).toEqual(['app-1', 'app-2', 'app-1', 'app-2']);
    }
  });

  test.each(['kept', 'dropped'])('skips an instance that is down (disk: %s)', (disk) => {
    const run = probe(5, { at: '1us', crash: 'app-1', disk });
    for (const names of Object.values(answers(run, 0, 900_000))) {
      expect(new Set(names)).toEqual(new Set(['app-2']));
    }
  });

  test('answers 502 if all are down, which counts as a failure', () => {
    const { result } = probe(5, { at: '1us', crash: 'all', disk: 'kept' });
    expect(errorsOf(result, 'request')).toEqual(['HTTP 502']);
  });
});

describe('plans', () => {
  const drawn = (swarm: unknown) =>
    Array.from({ length: 60 }, (_, seed) => planOf({ swarm }, seed));
  const faultsOf = (swarm: unknown) =>
    [...new Set(drawn(swarm).flatMap(({ faults }) => faults.map(({ fault }) => fault)))]
      .sort()
      .join(' ');

  test('have the faults of the named groups only', () => {
    expect(faultsOf(['clock'])).toBe('clock-drift clock-freeze clock-step wall-clock-step');
    expect(faultsOf(['process'])).toBe(
      'crash crash-again crash-all crash-in-write hang own pause slow',
    );
    expect(faultsOf(['network', 'partition'])).toBe(
      'clog connection-drop connection-reset dns-failure dns-slow hold network partition swizzle traffic-cut',
    );
  });

  test('say when a cut strikes', () => {
    const programs = { ...system, lacks: ['cores'] };
    const scenario = defineScenario({ name: 'cuts', swarm: ['network'] });
    const cuts = Array.from({ length: 20 }, (_, seed) =>
      scenarioToPlan(scenario, `${seed}`, subjectOf(programs)),
    )
      .flatMap(({ faults }) => faults)
      .filter(({ fault }) => fault === 'commit-cut' || fault === 'traffic-cut');
    expect(new Set(cuts.map(({ fault, parameters }) => `${fault} ${parameters.when}`)).size).toBe(
      5,
    );
  });

  test('have several clients unless the scenario says otherwise', () => {
    expect(planOf({}).workload.clients).toBe(4);
    expect(Math.min(...drawn('all').map(({ workload }) => workload.clients))).toBe(2);
    expect(planOf({ swarm: 'all', workload: { clients: 1 } }).workload.clients).toBe(1);
  });

  test('can be printed with their faults, as shrinking does', () => {
    for (const plan of drawn(['clock', 'network', 'process'])) {
      const { scenario } = readScenario(planToScenario(plan));
      expect(scenario.faults).toEqual(plan.faults);
    }
  });

  test('of a Raft cluster refuse these faults', () => {
    const scenario = defineScenario({ name: 'raft', faults: [{ at: '1ms', hang: 'n1' }] });
    expect(run(scenarioToPlan(scenario, '1'))).toMatchObject({
      verdict: 'mistake',
      reason: expect.stringContaining('the fault hang needs a config with programs'),
    });
  });
});
