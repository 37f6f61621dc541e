/**
 * Proves, by being compiled with the build: examples, workloads and models get their names, inputs
 * and results from the definition. Nothing here runs.
 */
import { defineConfig, defineMachine, reject, type StateMachine, simulate } from 'seedraft';
import { counter } from 'seedraft/check';
import { runCommands } from 'seedraft/fast-check';
import { z } from 'zod';

const machine = defineMachine({
  state: () => ({ since: new Map<number, Date>() }),
  commands: {
    book: {
      input: z.object({ seat: z.int(), at: z.date().default(new Date(0)) }),
      examples: [{ seat: 1 }],
      run: ({ since }, { seat, at }) =>
        since.has(seat) ? reject('TAKEN', { seat }) : since.set(seat, at).size,
    },
    clear: ({ since }) => since.clear(),
  },
  queries: { all: ({ since }) => since },
});

defineMachine({
  state: () => ({}),
  // @ts-expect-error: a wrong example.
  commands: { add: { input: z.int(), examples: ['1'], run: () => 1 } },
});

const config = defineConfig({
  machine,
  before: defineMachine({ state: () => ({}), commands: { clear: () => {} } }),
  workload: () => ({
    next(draw) {
      if (draw.chance(0.1)) return { f: 'all', mode: 'lease' };
      return draw.chance(0.1) ? { f: 'clear' } : { f: 'book', input: { seat: 1 } };
    },
    learn(done) {
      if (done.f === 'all') done.result satisfies Map<number, Date>;
      if (done.f !== 'book') return;
      done.input.seat satisfies number;
      if (done.rejection === undefined) done.result satisfies number;
      else done.rejection.details.seat satisfies number;
      // @ts-expect-error: it may have been rejected.
      done.result satisfies number;
    },
  }),
  model: {
    state: () => ({ seats: [] as number[] }),
    commands: {
      book: ({ seats }, { seat, at }, { time }) =>
        at.getTime() > time ? reject('TAKEN', { seat }) : seats.push(seat),
      clear: ({ seats }) => void seats.splice(0),
    },
  },
  settled: ({ state }) => state.since satisfies Map<number, Date>,
});

for (const tested of [machine, config, defineConfig({ machine, model: counter() })]) {
  simulate(tested, 'swarm', 1);
  runCommands(tested, []);
}

// @ts-expect-error: a wrong name.
defineConfig({ machine, workload: () => ({ next: () => ({ f: 'bok' }) }) });
// @ts-expect-error: a wrong input.
defineConfig({ machine, workload: () => ({ next: () => ({ f: 'book', input: { seat: '1' } }) }) });
// @ts-expect-error: a missing input.
defineConfig({ machine, workload: () => ({ next: () => ({ f: 'book' }) }) });

const state = (): object => ({});
const clear = (): void => {};
defineConfig({ machine, model: { state, commands: { book: () => 1, clear } } });
// @ts-expect-error: a wrong result.
defineConfig({ machine, model: { state, commands: { book: () => '1', clear } } });
// @ts-expect-error: a missing command.
defineConfig({ machine, model: { state, commands: { clear } } });
// @ts-expect-error: a wrong name.
defineConfig({ machine, model: { state, commands: { book: () => 1, clear, claer: clear } } });

declare class Queue implements StateMachine<{ op: 'take' }, number, 'size', number> {
  apply(command: { op: 'take' }): number;
  query(query: 'size'): number;
  snapshot(): Iterator<unknown>;
  restore(): void;
}
const queue = { machine: () => new Queue(), model: counter() };
const take = { f: 'take', command: { op: 'take' } } as const;
const typo = { f: 'take', command: { op: 'tkae' } } as const;

defineConfig<Queue>({ ...queue, workload: () => ({ next: () => take }) });
defineConfig<Queue>({ ...queue, workload: () => ({ next: () => ({ f: 'size', query: 'size' }) }) });
// @ts-expect-error: a wrong command.
defineConfig<Queue>({ ...queue, workload: () => ({ next: () => typo }) });
// Without the type argument, what compiled against 0.2.0 still does.
defineConfig({ ...queue, workload: () => ({ next: () => typo }) });
