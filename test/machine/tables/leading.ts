/** A state machine whose commands request side effects, and a test leader that performs them. */
import { defineMachine, reject, table } from 'seedraft';
import { z } from 'zod';
import { encodeAnswer } from '../../../packages/machine/src/index.ts';
import { addEffects } from '../../../packages/machine/src/tables/built-in/effects.ts';
import { encodeValue } from '../../../packages/machine/src/values/cbor.ts';
import { Alone, anything, Disk, handlers, resultOf } from './alone.ts';

export const definitionOf = (effect = {}, outside = {}) =>
  defineMachine({
    state: () => ({ results: table(), alarm: null }),
    effects: {
      call: {
        input: z.union([z.int(), z.string()]),
        run() {},
        onResult: 'called',
        concurrency: 2,
        ...effect,
      },
      other: { run() {} },
    },
    commands: {
      ...handlers({
        emit(_, inputs, { emit }) {
          for (const input of inputs) emit.call(input);
        },
        other: (_, __, { emit }) => emit.other(),
        refuse: (_, __, { emit }) => emit.call(0) ?? reject('NO'),
        alarm(state, at) {
          state.alarm = at;
        },
      }),
      called: {
        internal: true,
        input: outside.resultSchema ?? anything,
        run({ results }, { input, result }) {
          if (outside.isBroken) throw new Error('a bug');
          results.set(results.size, [input, result]);
          return result === 'unwanted' ? reject('NO') : undefined;
        },
      },
    },
    queries: { results: ({ results }) => [...results.values()] },
    timers: {
      ring: {
        at: ({ alarm }) => alarm ?? undefined,
        run(state, { emit }) {
          state.alarm = null;
          emit.call('alarm');
        },
      },
    },
  });

export class Leading extends Alone {
  /** Adds an effect as a leader below feature level 6 did: without an owner, bounds or a handle. */
  emitBelowLevel6(name, input) {
    const emitted = { name, input: encodeValue(input, 'input') };
    this.writeDirectly((transaction) =>
      addEffects(transaction, [emitted], this.date, false, [crypto.randomUUID()]),
    );
  }

  /** The keys of the attempts that were aborted. */
  aborted = [];

  constructor(definition = definitionOf(), isReal = false) {
    super(definition, new Disk());
    this.isReal = isReal;
  }

  /** Starts the side effects that are due. Returns the attempts, which `end` can finish. */
  begin() {
    const { effects, evaluation } = this.machine;
    const runs = [];
    const perform = (run, done) => {
      runs.push({ ...run, done });
      return () => this.aborted.push(run.key);
    };
    if (!this.isReal) effects.perform = perform;
    if (evaluation.effects.dueAt() <= this.date) evaluation.effects.start(this.date);
    return runs;
  }

  /**
   * Finishes an attempt that `begin` returned, and commits the commands that the machine proposes.
   */
  end(run, ending) {
    run?.done(ending);
    for (const { command, done } of this.proposed.splice(0))
      done(encodeAnswer(this.send(command) ?? null));
  }

  get status() {
    return this.machine.evaluation.effects.status();
  }

  get listed() {
    return resultOf(this.machine.query({ effects: ['list', ''] }, { time: 0 }));
  }
}
