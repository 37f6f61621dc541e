/** The kinds of run that the simulator plays by itself, each with a correct system to test. */
import { defineMachine } from 'seedraft';
import { z } from 'zod';
import { definedSystem } from '../../../packages/testbed/src/machine/system.ts';
import {
  defineProtocol,
  defineScenario,
  run,
  scenarioToPlan,
  subjectOf,
} from '../../../sim/src/index.ts';
import { counters } from '../user-machines.ts';

const name = z.enum(['a', 'b']);

/** Its timer gives the leader a reason to write while clients are silent. */
const COUNTERS = {
  state: () => ({ counts: new Map(), resetAt: undefined }),
  commands: {
    add: {
      input: z.object({ name, by: z.int().min(1).max(9) }),
      run(state, input, { time }) {
        state.resetAt ??= time + 1500;
        state.counts.set(input.name, (state.counts.get(input.name) ?? 0) + input.by);
        return state.counts.get(input.name);
      },
    },
  },
  queries: { count: { input: name, run: ({ counts }, key) => counts.get(key) ?? 0 } },
  timers: {
    reset: {
      at: ({ resetAt }) => resetAt,
      run(state) {
        state.counts.clear();
        state.resetAt = undefined;
      },
    },
  },
};

const BEAT = 50;

/** Each member writes and sends its next number every 50 ms. The first one that is heard leads. */
export function beater(ports) {
  const heard = new Map();
  let count = ports.records.get('c') ?? 0;
  let leads = false;
  const tick = (at) => {
    count += 1;
    leads = ![...heard].some(([other, when]) => other < ports.name && at - when < 4 * BEAT);
    const message = { type: ports.suffers('hoarse') ? 'Croak' : 'Beat', count };
    return {
      send: ports.members.filter((to) => to !== ports.name).map((to) => ({ to, message })),
      persist: { records: { a: count, b: count, c: count }, tag: count },
      deadline: at + BEAT,
    };
  };
  return {
    state: () => ({ count, leads }),
    step(input) {
      if (input.type === 'Start') return { deadline: input.at + BEAT };
      if (input.type === 'Tick') return tick(input.at);
      if (input.type === 'Request') return { replies: [{ request: input.request.id, output: 0 }] };
      if (input.type === 'Receive') heard.set(input.from, input.at);
      return undefined;
    },
  };
}

export const beats = (changes = {}) =>
  defineProtocol({
    name: 'beats',
    messages: ['Beat', 'Croak'],
    faults: ['hoarse'],
    mayLose: 1,
    member: beater,
    leads: ({ leads }) => leads,
    workload: () => ({ next: () => ({ f: 'ask' }) }),
    ...changes,
  });

/** The user's system in each kind of run. */
export const SYSTEMS = {
  'key-value store': undefined,
  definition: definedSystem({ machine: defineMachine(COUNTERS) }),
  class: counters(),
  protocol: beats(),
};

/** A definition whose members are upgraded one by one. */
export const UPGRADED = definedSystem({
  machine: defineMachine({ ...COUNTERS, version: 2, migrate: (state) => state }),
  before: defineMachine(COUNTERS),
});

export const KINDS = Object.keys(SYSTEMS);

/** Runs a scenario that was parsed from a file, or one without a name as people write it. */
export function play(own, scenario, seed, options = {}) {
  const defined = 'name' in scenario ? scenario : defineScenario({ name: 'proof', ...scenario });
  return run(scenarioToPlan(defined, String(seed), subjectOf(own)), { own, ...options });
}
