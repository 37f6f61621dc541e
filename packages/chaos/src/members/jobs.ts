/**
 * A test application with tables. Each of its jobs waits for a timer, then runs an effect (async
 * work outside the state machine), and is then deleted. Clients also use the application to store
 * strings of any size.
 */
import { setTimeout as wait } from 'node:timers/promises';
import { defineMachine, table } from '../../../machine/src/index.ts';
import { unchecked } from './unchecked.ts';

/** In ms. */
const DELAY = 300;
const FAILING_RUNS = 0.2;

/** A job fails at most once in a process, which bounds its delay. */
const failed = new Set<string>();

export const jobs = defineMachine({
  state: () => ({
    waiting: table<string, number>(),
    running: table<string, true>(),
    texts: table<string, string>(),
  }),
  commands: {
    add: {
      input: unchecked<string>(),
      run: ({ waiting }, id, { time }) => void waiting.set(id, time + DELAY),
    },
    write: {
      input: unchecked<[key: string, text: string]>(),
      run: ({ texts }, [key, text]) => void texts.set(key, text),
    },
    erase: {
      input: unchecked<string>(),
      run({ texts }, prefix) {
        for (const key of [...texts.keys({ prefix })]) texts.delete(key);
      },
    },
    finish: {
      internal: true,
      input: unchecked<{ input: string; result: null }>(),
      run: ({ running }, { input }) => void running.delete(input),
    },
  },
  queries: {
    text: { input: unchecked<string>(), run: ({ texts }, key) => texts.get(key) },
    texts: {
      input: unchecked<string>(),
      run: ({ texts }, prefix) => [...texts.values({ prefix })],
    },
    open: ({ waiting, running }) => [
      ...[...waiting.keys()].map((id) => `${id} waits for its timer`),
      ...[...running.keys()].map((id) => `${id} waits for its effect`),
    ],
  },
  timers: {
    begin: {
      at: ({ waiting }) => Math.min(...waiting.values()),
      run({ waiting, running }, { time, emit }) {
        for (const [id, due] of [...waiting.entries()]) {
          if (due > time) continue;
          waiting.delete(id);
          running.set(id, true);
          emit.work(id);
        }
      },
    },
  },
  effects: {
    work: {
      input: unchecked<string>(),
      // With few slots, a slot that is never freed soon stops all runs.
      concurrency: 2,
      onResult: 'finish',
      async run(id, { signal }) {
        await wait(DELAY, null, { signal });
        if (failed.has(id) || Math.random() >= FAILING_RUNS) return null;
        failed.add(id);
        throw new Error('the work has failed, as planned');
      },
    },
  },
});
