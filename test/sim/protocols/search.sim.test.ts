/**
 * Tests `search: steps`, which picks each delivery, tick and crash of many short runs. Proves that
 * it injects only faults that the protocol tolerates, that each run can be replayed from its list
 * of steps, and that end-of-run checks apply only after the step `heal` has ended all faults.
 */
import * as fc from 'fast-check';
import { shrinkRun } from 'seedraft';
import { describe, expect, test } from 'vitest';
import { defineProtocol, readScenario, run } from '../../../sim/src/index.ts';
import { pings, planOf, play, SEARCH, seeds, watching } from './play.ts';
import { chain, gossip, paxos } from './small.ts';
import { DATA_TYPES, oneServer } from './stores.ts';
import { viewstamped } from './viewstamped.ts';

const scheduled = (own, schedule) => play(own, { workload: { kind: 'protocol' }, schedule });
/**
 * Shrinks a failure. `runs` limits the runs for shrinking together with those that afterwards try
 * seeds for the generated regression test.
 */
const shrink = (own, plan, runs = Infinity, onRun = () => {}) =>
  shrinkRun(plan, run(plan, { own }), {
    own,
    origin: plan,
    budget: { runs: 3000, stop: () => runs-- <= 0, onRun },
    onProgress() {},
  });

describe('the choice between a search by steps and a timed run', () => {
  const searching = (own, scenario) =>
    seeds(40).filter((seed) => planOf(own, scenario, seed).search === 'steps').length;

  test("about half of the default swarm's seeds search, but none of a custom scenario's", () => {
    expect(searching(pings(), { swarm: 'all' })).toBeGreaterThan(12);
    expect(searching(pings(), { swarm: 'all' })).toBeLessThan(28);
    for (const written of [
      { swarm: ['network'] },
      { swarm: 'all', cluster: { voters: 3 } },
      { swarm: 'all', faults: [{ at: '1s', crash: 'n1' }] },
      { swarm: 'all', search: 'time' },
    ])
      expect(searching(pings(), written)).toBe(0);
  });

  test.each(['drop', 'pause', 'partition', 'partition:bridge', 'hold', 'old-messages', 'network'])(
    'no seed searches if the protocol excludes %s, and asking for it gives a warning',
    (excluded) => {
      const own = pings({ without: [excluded] });
      expect(searching(own, { swarm: 'all' })).toBe(0);
      const result = play(own, { search: 'steps', workload: { for: '1s' } });
      expect(result).toMatchObject({ verdict: 'pass', warnings: [expect.stringMatching(/time/)] });
      expect(result.schedule).toBeUndefined();
    },
  );

  test.each([[{ f: 'add', input: new Uint8Array(1) }], [{ f: 'add one' }]])(
    'a workload with the operation %o falls back to a timed run',
    (operation) => {
      const own = pings({ workload: () => ({ next: () => operation }) });
      const result = play(own, SEARCH);
      expect(result.hash).toBe(play(own, { swarm: 'all', search: 'time' }).hash);
      expect(result.warnings.join()).toContain('not JSON');
    },
  );

  test('a search ignores the faults that a scenario lists, and reports them as not injected', () => {
    const { missedFaults } = play(pings(), {
      search: 'steps',
      faults: [{ at: '1s', crash: 'n1' }],
    });
    expect(missedFaults).toMatchObject([{ fault: 'crash' }]);
  });
});

test('rules see the same events when the schedule of a search is replayed', async () => {
  const protocols = [viewstamped(), chain(), gossip(), paxos(), oneServer(DATA_TYPES.queue)];
  const property = fc.property(fc.constantFrom(...protocols), fc.nat(), (protocol, seed) => {
    const runs = [];
    const watch = () => {
      const events = [];
      runs.push(events);
      return { check: ({ now }, event) => void events.push(JSON.stringify([now, event])) };
    };
    const rules = [...(protocol.rules ?? []), { name: 'all', definition: '', watch }];
    const { verdict, searched } = play({ ...protocol, rules }, SEARCH, seed, { record: {} });
    expect([verdict, runs.length]).toEqual(['pass', searched.runs + 1]);
    expect(runs.at(-1).join('\n')).toBe(runs.at(-2).join('\n'));
  });
  await fc.assert(property, { numRuns: 8 });
});

test('a passing search has the same result with and without a replay of its schedule', () => {
  for (const own of [viewstamped(), chain(), gossip(), paxos(), oneServer(DATA_TYPES.queue)]) {
    const { trace, ...replayed } = play(own, SEARCH, 1, { record: { trace: true } });
    expect(trace.length).toBeGreaterThan(0);
    expect(play(own, SEARCH, 1)).toEqual(replayed);
  }
});

/** Returns the kinds of faults that members and rules can notice in some seeds of a search. */
function faultsSeen(options) {
  const seen = new Set();
  const member = ({ name, members, records, damaged, suffers, draw }) => {
    const boot = draw.integer(1, 1e9);
    const heard = new Map();
    let count = 0;
    if (damaged.length > 0) seen.add('bit rot');
    if (records.get('a') !== records.get('b') && damaged.length === 0) seen.add('torn');
    return {
      state: () => 0,
      step({ type, at, from, message }) {
        if (options.faults && suffers('noise')) seen.add('noise');
        if (type === 'Receive') {
          const earlier = heard.get(`${from} ${message.boot}`) ?? [];
          if (earlier.includes(message.count)) seen.add('duplicate');
          else if (earlier.some((one) => one > message.count)) seen.add('reorder');
          heard.set(`${from} ${message.boot}`, [...earlier, message.count]);
        }
        if (type !== 'Start' && type !== 'Tick') return undefined;
        count += 1;
        const ping = { type: 'Ping', boot, count };
        const send = members.filter((to) => to !== name).map((to) => ({ to, message: ping }));
        return { deadline: at + 100, send, persist: { records: { a: at, b: at }, tag: at } };
      },
    };
  };
  const watch = () => {
    const [firsts, written, begun] = [new Map(), new Set(), new Map()];
    const check = ({ now, members }, { type, member: name, input }) => {
      const down = members.filter(({ status }) => status === 'down').length;
      if (type === 'crash') seen.add(down > 1 ? 'two down' : 'crash');
      const { records } = members.find((one) => one.name === name);
      if (records.size > 0) written.add(name);
      else if (type === 'boot' && written.has(name)) seen.add('wipe');
      if (type !== 'step') return;
      if (!firsts.has(name)) firsts.set(name, input.at);
      const error = Math.abs(input.at - firsts.get(name) - now / 1000) - 2;
      if (error > 0) seen.add(error > now / 1000 / 50 ? 'clock beyond 2 %' : 'drift');
      if (input.type !== 'Persisted') begun.set(`${name} ${input.at}`, now);
      else if (now - begun.get(`${name} ${input.tag}`) > 20_000) seen.add('stall');
    };
    return { check };
  };
  const rules = [{ name: 'notes', definition: '', watch }];
  const own = defineProtocol({
    name: 'p',
    sizes: [3],
    messages: ['Ping'],
    member,
    rules,
    ...options,
  });
  for (const seed of seeds(3)) expect(play(own, SEARCH, seed).searched).toBeDefined();
  return [...seen];
}

test.each([
  [
    {},
    ['duplicate', 'reorder', 'two down', 'torn', 'stall', 'clock beyond 2 %'],
    ['wipe', 'bit rot'],
  ],
  [{ mayLose: 1, faults: ['noise'] }, ['wipe', 'bit rot', 'noise'], []],
  [{ mayLose: 1, faults: ['noise'], without: ['bit-rot', 'own'] }, ['wipe'], ['bit rot', 'noise']],
  [{ without: ['duplicate', 'crash:torn'] }, ['reorder', 'crash'], ['duplicate', 'torn']],
  [{ without: ['reorder', 'disk-stall'] }, ['duplicate'], ['reorder', 'stall']],
  [{ without: ['clock', 'crash'] }, ['stall'], ['drift', 'clock beyond 2 %', 'crash']],
  [{ mayBeDown: 1, clockDriftBound: 0.02 }, ['crash', 'drift'], ['two down', 'clock beyond 2 %']],
])('with the options %j, a search injects %j but never %j', (options, wanted, excluded) => {
  const seen = faultsSeen(options);
  expect(seen).toEqual(expect.arrayContaining(wanted));
  expect(seen.filter((fault) => excluded.includes(fault))).toEqual([]);
});

test('a search reports a workload that throws, and is inconclusive if nothing is answered', () => {
  const next = (draw) => (draw.id < 5 ? { f: 'add' } : draw.missing());
  expect(play(pings({ workload: () => ({ next }) }), SEARCH).verdict).toBe('mistake');
  const member = () => ({ state: () => 0, step: () => undefined });
  const deaf = pings({ member, workload: () => ({ next: () => ({ f: 'add' }) }) });
  expect(play(deaf, SEARCH).verdict).toBe('inconclusive');
});

test('a member that writes without a pause is not taken for a livelock', () => {
  const member = () => ({ state: () => 0, step: () => ({ persist: { records: { a: 1 } } }) });
  expect(play(pings({ member, without: ['disk-stall'] }), SEARCH).verdict).toBe('pass');
});

describe('the step heal', () => {
  const failing = (end) => ({ rules: [{ name: 'end', definition: '', watch: () => ({ end }) }] });

  test('restarts members, ends their writes, and only then lets rules check the end', () => {
    const end = ({ members }) =>
      members.map(({ status, records }) => `${status} ${records.get('ticks')}`).join();
    const own = pings({ members: 2, settles: 250, ...failing(end) });
    const steps = ['stall n1', 'tick n1', 'crash n2'];
    expect(scheduled(own, steps).verdict).toBe('pass');
    expect(scheduled(own, [...steps, 'heal']).sentence).toBe('up 3,up 2');
  });

  test('adds new clients, of which one must be answered in time', () => {
    const member = () => {
      let isStuck = false;
      const step = ({ request }) => {
        isStuck ||= request?.f === 'jam';
        return request && !isStuck ? { replies: [{ request: request.id }] } : undefined;
      };
      return { state: () => isStuck, step };
    };
    const workload = () => ({ next: () => ({ f: 'add' }) });
    const own = pings({ members: 1, member, workload, recovers: 1000 });
    expect(scheduled(own, ['c0#7 jam at n1']).verdict).toBe('pass');
    expect(scheduled(own, ['c0#7 add at n1', 'heal']).rules.recovers).toBe(1);
    expect(scheduled(own, ['c0#7 jam at n1', 'heal']).rule).toBe('recovers');
  });

  test('is replaced by explicit steps when a safety violation is shrunk', () => {
    const check = (_, { input }) => (input?.type === 'Receive' ? 'a ping arrived' : undefined);
    const own = pings({ members: 2, ...watching(check) });
    const plan = planOf(own, { workload: { kind: 'protocol' }, schedule: ['heal'] });
    expect(shrink(own, plan, 100).plan.schedule).toEqual([expect.stringMatching(/^deliver/)]);
  });

  test('must be the last step of a schedule', () => {
    const scenario = { name: 'a', workload: { kind: 'protocol' }, schedule: ['heal', 'tick n1'] };
    expect(readScenario(scenario).problems[0].message).toContain('must be the last step');
  });

  test.each([SEARCH, { swarm: 'all', search: 'time' }])(
    'is kept when shrinking a failed end-of-run check of %j',
    (scenario) => {
      const own = gossip('refutes only higher versions');
      const seed = seeds(50).find((one) => play(own, scenario, one).rule !== null);
      const { schedule } = shrink(own, planOf(own, scenario, seed), 300).plan;
      expect(schedule.at(-1)).toBe('heal');
      expect(schedule.length).toBeLessThan(15);
    },
  );
});

describe('a correct protocol passes', () => {
  const verdicts = (own, count = 4) => seeds(count).map((seed) => play(own, SEARCH, seed).rule);
  const serving = (answer, options) =>
    pings({
      members: 1,
      without: ['crash', 'crash-all'],
      member: () => {
        const state = {};
        const step = ({ request, at }) =>
          request && { replies: [{ request: request.id, ...answer(request, state, at) }] };
        return { state: () => state, step };
      },
      ...options,
    });

  test('with a workload that draws until two values differ', () => {
    const next = (draw) => {
      const from = draw.integer(0, 3);
      for (let tries = 0; tries < 1000; tries += 1)
        if (draw.integer(0, 3) !== from) return { f: 'transfer' };
      throw new Error('the draw repeats one value');
    };
    const own = serving(() => ({ output: 1 }), { workload: () => ({ next }) });
    expect(play(own, SEARCH).verdict).toBe('pass');
  });

  test('with `recovers`, although the holder of its lock is gone after `heal`', () => {
    const lock = ({ f, input }, state) => {
      if ((state.holder ?? input) !== input) return { refused: 'held' };
      state.holder = f === 'acquire' ? input : null;
      return { output: f };
    };
    const workload = (client, holds = false) => ({
      next: () => ({ f: holds ? 'release' : 'acquire', input: client }),
      learn: ({ f }) => {
        holds = f === 'acquire';
      },
    });
    const own = serving(lock, { workload, recovers: 1000 });
    expect(scheduled(own, ['c0#1 acquire 0 at n1', 'heal'])).toMatchObject({
      reason: null,
      rule: 'recovers',
    });
    expect(verdicts(own, 2)).toEqual([null, null]);
  });

  test('with a rule that reads what the workload has noted', () => {
    const proposed = new Set();
    const next = ({ id }) => {
      proposed.add(id);
      return { f: 'add', input: id };
    };
    const check = (_, { type, operation }) =>
      type === 'invoke' && !proposed.has(operation.input) ? 'nobody proposed it' : undefined;
    const watch = () => {
      proposed.clear();
      return { check };
    };
    const rules = [{ name: 'valid', definition: '', watch }];
    const own = serving(() => ({ output: 1 }), { workload: () => ({ next }), rules });
    const { verdict, warnings } = play(own, SEARCH);
    expect([verdict, warnings.join()]).toEqual(['pass', expect.stringContaining('the workload')]);
  });

  test('with a shrunk schedule whose inputs use draw.id values from a longer run', () => {
    const once = ({ input }, state) => {
      if (state[input]) throw new Error(`${input} is not unique`);
      state[input] = true;
      return { output: 1 };
    };
    const workload = () => ({ next: ({ id }) => ({ f: 'add', input: id }) });
    const result = scheduled(serving(once, { workload }), ['c0#1 add 3 at n1', 'heal']);
    expect(result).toMatchObject({ verdict: 'pass' });
    expect(result.operations.acknowledged).toBeGreaterThan(3);
  });
});

test('a lost answer allows a retry, and deliver defaults to the latest message', () => {
  const outputs = [];
  const check = (_, { type, operation, input }) => {
    if (type === 'complete') outputs.push(operation.output);
    if (input?.type === 'Receive') outputs.push(`ping ${input.message.count}`);
  };
  const member = (_, count = 0) => ({
    state: () => count,
    step: ({ request }) =>
      request && {
        replies: [{ request: request.id, output: ++count }],
        send: [{ to: 'n2', message: { type: 'Ping', count } }],
      },
  });
  const twice = ['c0#1 add at n1, retry', 'c0#1 add at n1, retry'];
  const own = pings({ member, ...watching(check) });
  scheduled(own, twice);
  scheduled(own, ['lose answer to c0#1', ...twice, 'deliver n1->n2 Ping']);
  expect(outputs).toEqual([1, 2, 'ping 2']);
});

test('a failure shrinks to few steps with small ids, and its regression test also repeats the search', () => {
  const own = viewstamped('executes a retry again');
  const seed = seeds(50).find((one) => {
    const { rule, schedule } = play(own, SEARCH, one);
    return rule !== null && schedule.at(-1) !== 'heal';
  });
  // The callback must count every run. If shrinking is stopped at its time limit, there is no other
  // way to learn how many runs it made.
  let told = 1;
  const { plan, sample, runs } = shrink(own, planOf(own, SEARCH, seed), Infinity, () => told++);
  expect(told).toBe(runs);
  const requests = plan.schedule.filter((step) => /^c\d/.test(step));
  // Ticks are not counted, since this protocol needs several of them for one timeout.
  expect(plan.schedule.filter((step) => !step.startsWith('tick')).length).toBeLessThan(30);
  expect([plan.date, plan.search]).toEqual([undefined, undefined]);
  expect(requests.filter((step) => /^c\d#\d .*, retry$/.test(step)).length).toBeGreaterThan(1);
  expect(run(plan, { own: viewstamped() }).verdict).toBe('pass');
  expect(sample).toMatchObject({ scenario: { search: 'steps' }, failed: 10 });
});

test('in a search, most retries go to the member that the workload has named', () => {
  const retried = [];
  const watch = () => {
    const seen = new Set();
    const check = (_, { member, input }) => {
      if (input?.type !== 'Request') return;
      if (seen.has(input.request.input)) retried.push(member);
      seen.add(input.request.input);
    };
    return { check };
  };
  const own = pings({
    sizes: [5],
    member: () => ({ state: () => 0, step: () => undefined }),
    workload: () => ({ next: ({ id }) => ({ f: 'add', input: id, to: 'n2', retry: true }) }),
    rules: [{ name: 'retries', definition: '', watch }],
  });
  play(own, SEARCH);
  const share = retried.filter((member) => member === 'n2').length / retried.length;
  expect(share).toBeGreaterThan(0.6);
  expect(share).toBeLessThan(1);
});

test('state() is checked at the end of every short run, not only of the last', () => {
  const own = defineProtocol({
    name: 'boots',
    members: 3,
    messages: ['None'],
    member({ records }) {
      const boots = records.get('boots') ?? 0;
      const persist = { records: { boots: boots + 1 } };
      return {
        state: () => (boots < 3 ? boots : Number.NaN),
        step: ({ type, at }) => ({ deadline: at + 100, ...(type === 'Start' && { persist }) }),
      };
    },
  });
  expect(seeds(6).map((seed) => play(own, SEARCH, seed).verdict)).toEqual(Array(6).fill('mistake'));
});
