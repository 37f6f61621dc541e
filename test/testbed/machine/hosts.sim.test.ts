/** Proves: odd inputs and other hosts expose a machine, and correct code gets at most a note. */
import { defineMachine, reject, simulate } from 'seedraft';
import { describe, expect, test } from 'vitest';
import { z } from 'zod';
import { fixedDraw, inputsOf } from '../../../packages/testbed/src/machine/inputs/inputs.ts';
import { runAlone } from '../../../packages/testbed/src/machine/replayed/run-alone.ts';
import { definedSystem } from '../../../packages/testbed/src/machine/system.ts';
import { HOSTS, onHost, withoutAmbient } from '../../../sim/src/index.ts';
import { SAMPLED } from '../../machine/fixtures.ts';
import { runProgram } from '../../tools/command.ts';

const machineOf = (input, run, more = {}) =>
  defineMachine({ state: () => ({ rows: {} }), commands: { put: { input, run } }, ...more });

/** Runs 600 operations without a cluster. */
function alone(machine) {
  const draw = { ...fixedDraw(), client: 0, pick: (all) => all[0] };
  const steps = Array.from({ length: 600 }, (_, at) => ({
    time: at,
    draw: { ...draw, id: at + 1 },
  }));
  return () => runAlone(definedSystem({ machine }), steps, {});
}

const CALM = { name: 'calm', workload: { clients: 2, rate: 80, for: '800ms' }, liveness: false };
const depthOf = (value) =>
  value && typeof value === 'object' ? 1 + Math.max(0, ...Object.values(value).map(depthOf)) : 0;
const tree = z.object({
  get children() {
    return z.array(tree);
  },
});

describe('drawn inputs', () => {
  test.each([
    [
      'an inherited key',
      z.string(),
      ({ rows }, key) => (rows[key] ?? []).push(1),
      /inherits the key/,
    ],
    [
      'the key of a record',
      z.record(z.string(), z.int()),
      (_, all) => Object.keys(all).map((key) => ({})[key]?.no.no),
      /threw TypeError/,
    ],
    [
      'a cut emoji',
      z.string().regex(/^\P{Cs}*$/u),
      (_, text) => encodeURIComponent(text.slice(0, 140)).length,
      /URIError/,
    ],
    [
      'a cut emoji, at an odd position',
      z.string().regex(/^\P{Cs}*$/u),
      (_, text) => encodeURIComponent(text.slice(0, 21)).length,
      /URIError/,
    ],
    [
      'a leap day',
      z.date(),
      (_, day) => (day.toJSON().includes('-02-29') ? null.no : 0),
      /2032-02-29/,
    ],
  ])('find %s', (_, input, run, message) => {
    expect(alone(machineOf(input, run))).toThrow(message);
  });

  test('find a change of a built-in object, and undo it', () => {
    const run = ({ rows }, name) =>
      void (name === '__proto__' && Object.assign(rows[name], { age: 3 }));
    expect(alone(machineOf(z.string(), run))).toThrow(
      /put\("__proto__"\) changed Object.prototype.age/,
    );
    expect('age' in {}).toBe(false);
  });

  test('find a built-in function that was overwritten, and put it back', () => {
    const run = ({ rows }, name) =>
      void (name === 'constructor' && Object.assign(rows[name], { values: 3 }));
    expect(alone(machineOf(z.string(), run))).toThrow(/changed Object.values/);
    expect(Object.values({ a: 1 })).toEqual([1]);
  });

  test.each([
    ['any value', z.object({ body: z.unknown() })],
    ['JSON', z.json()],
    ['a tree', tree],
  ])('nest deeply for %s', (_, input) => {
    const [inputs, draw] = [inputsOf('commands.a', { input }), fixedDraw()];
    const depths = Array.from({ length: 1500 }, () => depthOf(inputs(draw)));
    expect(Math.max(...depths)).toBeGreaterThan(100);
    expect(depths.filter((depth) => depth > 10).length).toBeLessThan(200);
    expect(depths.filter((depth) => depth > 25).length).toBeLessThan(50);
  });

  test('pass a machine that keeps them all in a Map', () => {
    const input = z.object({
      key: z.string(),
      value: z.json(),
      more: z.record(z.string(), z.unknown()),
    });
    const machine = machineOf(input, ({ rows }, one) => rows.set(one.key, one).get(one.key), {
      state: () => ({ rows: new Map() }),
    });
    expect(simulate(machine, SAMPLED, 1)).toMatchObject({ verdict: 'pass' });
  });
});

describe('the time zone and the locale', () => {
  const store = (compute) => (state, input) => void Object.assign(state, { last: compute(input) });
  const names = z.array(z.string());

  test.each([
    ['a local getter', z.date(), (day) => day.getDay()],
    ['a local setter', z.date(), (day) => day.setHours(0)],
    ['a date as text', z.date(), (day) => `${day}`],
    ['a date from its fields', z.int(), (day) => new Date(2030, 0, day)],
    ['a text without a zone', z.int(), () => Date.parse('2030-01-01 09:00')],
    ['a coerced date', z.coerce.date(), (day) => day],
    ['a number as text', z.int(), (n) => (n * 1000).toLocaleString()],
    ['a comparison', names, (all) => [...all, 'a', 'A'].sort((a, b) => a.localeCompare(b))],
    ['the zone of Temporal', z.int(), () => Temporal.Now.timeZoneId()],
    ['an instant as text', z.date(), (day) => day.toTemporalInstant().toLocaleString('en')],
    ['a plain date as text', z.int(), () => new Temporal.PlainDate(2030, 1, 2).toLocaleString()],
    ['a duration as text', z.int(), () => new Intl.DurationFormat().format({ hours: 2 })],
    ['Intl', z.date(), (day) => new Intl.DateTimeFormat('en').format(day)],
  ])('are a finding if they change an outcome: %s', (_, input, compute) => {
    expect(alone(machineOf(input, store(compute)))).toThrow(
      /on a host with UTC and en-US, and .* on one with/,
    );
  });

  test('are found with sampled checks, in state(), and in a class', () => {
    const weekday = machineOf(z.date(), (_, day) => day.getDay());
    expect(simulate(weekday, SAMPLED, 1).check).toBe('MACHINE.host');
    const initial = machineOf(z.int(), () => 1, { state: () => ({ since: new Date(2030, 0, 1) }) });
    expect(simulate(initial, CALM, 1).check).toBe('MACHINE.host');

    const machine = () => ({
      apply: (at) => new Date(at).getHours(),
      query: () => 0,
      snapshot: () => [].values(),
      restore() {},
    });
    const model = {
      name: 'any',
      initial: () => 0,
      step: () => 0,
      key: String,
      isReadOnly: () => false,
    };
    const workload = () => ({ next: () => ({ f: 'hour', command: 1 }) });
    expect(simulate({ machine, model, workload }, CALM, 1)).toMatchObject({
      verdict: 'violation',
      warnings: [expect.stringMatching(/^hosts.sim.test.ts:\d+:\d+ uses getHours\(\)/)],
    });
  });

  test('are found with sampled checks in a command that is sent only once', () => {
    const commands = { wait: () => 0, hour: () => new Date(0).getHours() };
    const machine = defineMachine({ state: () => ({}), commands });
    const workload = () => ({ next: ({ id }) => ({ f: id === 50 ? 'hour' : 'wait' }) });
    expect(simulate({ machine, workload }, SAMPLED, 1).check).toBe('MACHINE.host');
  });

  const PROBE = `(() => {
    const day = new Date('2030-03-01T05:06:07Z');
    const later = new Date(day);
    later.setMonth(5, 31);
    return [day.getFullYear(), day.getDate(), day.getDay(), day.getMinutes(), day.getTimezoneOffset(), +later,
      +new Date(2030, 1, 30, 4), Date.parse('2030-03-01T05:06'), Date.parse('March 1, 2030'), Date.parse('2030-03-01'),
      Date.parse('2030-03-01T05:06+02:00'), day.toString().split(' (')[0], day.toLocaleString(), (1234.5).toLocaleString(),
      'A'.localeCompare('a'), new Date(NaN).getDay(), String(new Date(NaN))];
  })()`;

  test.each(HOSTS)('are simulated as a real host with $name has them', async (host) => {
    const env = { TZ: host.timeZone, LC_ALL: host.locale.replace('-', '_') };
    const { stdout } = await runProgram(process.execPath, ['-p', `JSON.stringify(${PROBE})`], {
      env,
    });
    const simulated = withoutAmbient(() => onHost(host, new Function(`return ${PROBE}`)), true);
    expect(JSON.stringify(simulated)).toBe(stdout.trim());
  });
});

test.each([
  [
    'local time that cancels out',
    z.int(),
    (_, n) => new Date(2030, n, 0).getDate(),
    /uses new Date\(\), .* time zone/,
  ],
  [
    'a named locale',
    z.string(),
    (_, text) => text.localeCompare('b', 'en'),
    /localeCompare\(\), .* versions of Node/,
  ],
  ['Math.exp', z.int(), () => Math.exp(1), /^hosts.sim.test.ts:\d+:\d+ uses Math.exp\(\)/],
  ['a URL', z.url(), () => 1, /^the schema of put uses .*URL/],
  ['the environment', z.int(), () => process.env.NO_SUCH_LIMIT, /uses process.env.NO_SUCH_LIMIT/],
  [
    'a Date of the time and an input',
    z.int().min(1).max(1e9),
    (_, ms, { time }) => new Date(time + ms + (time % 997)),
    /makes a Date of the cluster time/,
  ],
  [
    'a time that is near a date',
    z.date(),
    (_, until, { time }) => (time > +until - 5000 ? reject('LATE') : time),
    /^put compares the cluster time with a date/,
  ],
])('%s gets a note', (_, input, run, note) => {
  const { verdict, warnings } = simulate(machineOf(input, run), CALM, 1);
  expect([verdict, warnings?.[0]]).toEqual(['pass', expect.stringMatching(note)]);
});

test('a comparison of the time with a date is a finding', () => {
  const run = (_, until, { time }) => (time > +until ? reject('LATE') : time);
  expect(simulate(machineOf(z.date(), run), CALM, 1)).toMatchObject({
    check: 'MACHINE.date',
    sentence: expect.stringContaining('compares the cluster time with a date'),
  });
});

test('an optional text with which a command is never accepted is untested', () => {
  const input = z.object({ name: z.string(), cron: z.string().optional() });
  const run = (_, { cron }) => (cron?.trim() && cron !== '0 3 * * 1' ? reject('BAD_CRON') : null);
  expect(simulate(machineOf(input, run), CALM, 1).untested).toMatchObject([
    { item: 'check put.input.cron', sentence: expect.stringContaining('examples: [...]') },
  ]);
});

test('a timer that is set to a date gets a note, and is untested', () => {
  const timers = { remind: { at: ({ at }) => at, run() {} } };
  const machine = machineOf(z.date(), (state, day) => void Object.assign(state, { at: +day }), {
    timers,
  });
  expect(simulate(machine, SAMPLED, 1)).toMatchObject({
    untested: [{ kind: 'timer', name: 'remind' }],
    warnings: [expect.stringMatching(/^the timer remind is set to a date/)],
  });
});

test('UTC, durations and drawn dates get no note, and the traps are gone afterwards', () => {
  const before = [Date, Date.prototype.getDay, Math.pow, process.env];
  const input = z.object({ day: z.iso.datetime(), ttl: z.int() });
  const run = (state, { day, ttl }, { time }) => {
    Object.assign(state, {
      weekday: new Date(day).getUTCDay(),
      wasOver: time > state.until,
      until: time + ttl,
    });
    return new Date(ttl);
  };
  const { verdict, warnings } = simulate(machineOf(input, run), CALM, 1);
  expect([verdict, warnings]).toEqual(['pass', undefined]);
  for (const [at, one] of [Date, Date.prototype.getDay, Math.pow, process.env].entries())
    expect(one).toBe(before[at]);
});

test('a handler that creates a promise gets a note', () => {
  const run = () => void Promise.resolve();
  const { verdict, warnings } = simulate(machineOf(z.int(), run), CALM, 1);
  expect([verdict, warnings]).toEqual([
    'pass',
    [expect.stringMatching(/^the command \w+ creates a promise/)],
  ]);
});
