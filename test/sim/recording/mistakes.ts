/** Small systems of users, each with one mistake, and a way to record their runs. */
import { defineConfig, defineMachine, defineProtocol, violation } from 'seedraft';
import { defineModel } from 'seedraft/check';
import { z } from 'zod';
import { systemOf } from '../../../packages/testbed/src/config/define.ts';
import { defineScenario, record, scenarioToPlan, subjectOf } from '../../../sim/src/index.ts';

const CALM = {
  cluster: { voters: 3 },
  workload: { for: '600ms', clients: 4, rate: 100, keys: 1 },
  liveness: false,
};

export function planOf(config, scenario = CALM) {
  const own = systemOf(config);
  return {
    own,
    plan: scenarioToPlan(defineScenario({ name: 'mistake', ...scenario }), '1', subjectOf(own)),
  };
}

export function recordingOf(config, scenario = CALM) {
  const { plan, own } = planOf(config, scenario);
  return record(plan, { own }).recording;
}

export const queueModel = defineModel({
  name: 'queue',
  initial: [],
  operations: {
    push: { apply: (jobs, { job }) => ({ state: [...jobs, job], output: jobs.length + 1 }) },
    take: { apply: ([first, ...rest]) => ({ state: rest, output: first ?? null }) },
  },
});

/** A queue as a class, whose jobs are removed by `take`. */
export const queueWith = (take) =>
  defineConfig({
    machine: () => {
      let jobs = [];
      return {
        apply: ({ op, job }) => (op === 'push' ? jobs.push(job) : (take(jobs) ?? null)),
        query: () => null,
        snapshot: () => [{ jobs: [...jobs] }].values(),
        restore: ([chunk]) => {
          jobs = [...chunk.jobs];
        },
      };
    },
    workload: () => ({
      next: ({ id }) =>
        id % 4 === 0
          ? { f: 'take', command: { op: 'take' } }
          : { f: 'push', command: { op: 'push', job: id } },
    }),
    model: queueModel,
  });

export const stack = queueWith((jobs) => jobs.pop());

const book = ({ seats }, { seat, guest }) => !seats.has(seat) && Boolean(seats.set(seat, guest));
const state = () => ({ seats: new Map() });
const input = z.object({ seat: z.int().min(1).max(50), guest: z.string() });

export const doubleBooking = defineConfig({
  machine: defineMachine({
    state,
    commands: { book: { input, run: book } },
    invariants: { 'one seat a guest': ({ seats }) => new Set(seats.values()).size === seats.size },
  }),
});

export const overwriting = defineConfig({
  machine: defineMachine({
    state,
    commands: {
      book: { input, run: ({ seats }, { seat, guest }) => Boolean(seats.set(seat, guest)) },
    },
  }),
  model: { state, commands: { book } },
});

/**
 * Gossip without clients or a disk. A member refutes a rumour of its death only if `refutes` says
 * so, given the incarnation in the rumour and its own, which is 0 after a restart.
 */
export const gossipWith = (refutes) =>
  defineProtocol({
    name: 'gossip',
    members: 3,
    messages: ['Ping', 'Ack'],
    member({ name, members, draw }) {
      let view = Object.fromEntries(members.map((one) => [one, { status: 'alive', inc: 0 }]));
      let waiting = null;
      const merge = (member, theirs) => {
        const { inc } = view[member];
        const isDead = theirs.status === 'dead';
        if (member !== name)
          return theirs.inc > inc || (theirs.inc === inc && isDead) ? theirs : view[member];
        return isDead && refutes(theirs.inc, inc)
          ? { status: 'alive', inc: theirs.inc + 1 }
          : view[member];
      };
      return {
        state: () => view,
        step(input) {
          if (input.type === 'Receive') {
            const { from, message } = input;
            view = Object.fromEntries(members.map((one) => [one, merge(one, message.view[one])]));
            if (message.type === 'Ping')
              return { send: [{ to: from, message: { type: 'Ack', view } }] };
            if (from === waiting) waiting = null;
            return undefined;
          }
          if (waiting) view = { ...view, [waiting]: { ...view[waiting], status: 'dead' } };
          waiting = draw.pick(members.filter((one) => one !== name));
          return {
            deadline: input.at + 300,
            send: [{ to: waiting, message: { type: 'Ping', view } }],
          };
        },
      };
    },
    settles: 3_000,
    rules: [
      {
        name: 'all alive',
        definition: 'In the end nobody is believed dead.',
        watch: () => ({
          end({ members }) {
            for (const { name, state: view } of members) {
              const dead = Object.keys(view).find((one) => view[one].status === 'dead');
              if (dead) throw violation('all alive', `${name} believes that ${dead} is dead`);
            }
          },
        }),
      },
    ],
  });

export const TWO_CRASHES = {
  workload: { for: '7s' },
  faults: ['1s', '4s'].map((at) => ({ at, crash: 'n2', restart: '1500ms' })),
};
