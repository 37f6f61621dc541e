/** What the log of a run tells a model about each operation, besides its input. */
import {
  type Answer,
  type Call,
  decodeAnswer,
  decodeWritten,
  encodeRequest,
  inputOf,
  type Request,
  type Spec,
  toJson,
} from '#machine';
import type { InternalCommand, PlacedOperation } from '#simulator';
import { inputFromJson, inputToJson, outputToJson, type Sent, sentFromJson } from '../view.ts';
import type { Seed, Seeds } from './seeded.ts';

/** The clock and chance of a handler. With `isBehind`, timers that were due may not have run. */
export interface Moment {
  readonly time: number;
  readonly seed: Seed;
  readonly isBehind: boolean;
}

export interface TimerRun extends Moment {
  readonly name: string;
}

/** The input of an operation in a history. */
export interface EntryInput extends Moment, Sent {
  /** The timers that have run since the last command before it. */
  readonly timers: readonly TimerRun[];
  /** Of a command: the output that its entry holds, or none if it is in no entry. */
  readonly logged?: readonly unknown[];
  /** Its handler has not run to its end, for a reason that a model does not know. */
  readonly isVoid?: true;
}

export interface Command {
  readonly request: Request;
  readonly call: Call | undefined;
  readonly answer: Answer;
  readonly seed: Seed;
  readonly isVoid: boolean;
}

interface Entry {
  readonly index: number;
  readonly time: number;
  readonly isBehind: boolean;
  readonly results: readonly Answer[];
  readonly commands: (Command & { readonly timers: readonly TimerRun[] })[];
  timers: readonly TimerRun[];
}

const FIRST: Entry = { index: 0, time: 0, isBehind: true, results: [], commands: [], timers: [] };

export const textOf = ([name, input]: Request): string => `${name} ${input?.join() ?? ''}`;

export class Timeline {
  readonly internalCommands: InternalCommand[] = [];
  readonly #spec: Spec;
  readonly #seeds: Seeds;
  readonly #entries: Entry[] = [FIRST];

  constructor(spec: Spec, seeds: Seeds) {
    this.#spec = spec;
    this.#seeds = seeds;
  }

  get #last(): Entry {
    return this.#entries.at(-1)!;
  }

  begin(entry: Pick<Entry, 'index' | 'time' | 'isBehind' | 'results'>): void {
    this.#entries.push({ ...entry, commands: [], timers: this.#last.timers });
  }

  timer(name: string, seed: Seed): void {
    const entry = this.#last;
    entry.timers = [...entry.timers, { name, seed, time: entry.time, isBehind: entry.isBehind }];
  }

  command(command: Command): void {
    const entry = this.#last;
    entry.commands.push({ ...command, timers: entry.timers });
    if (command.isVoid) return;
    const { request, call, answer, seed } = command;
    if (call?.effect !== undefined) {
      const { index, time, isBehind, timers } = entry;
      const [f] = request;
      const input = inputToJson(this.#spec, f, inputOf(request));
      this.internalCommands.push({
        f,
        input: { input, time, isBehind, seed, timers } satisfies EntryInput,
        output: outputToJson(decodeAnswer(answer)),
        index,
      });
    }
    entry.timers = [];
  }

  inputAt({ f, input, readOnly, trailing }: PlacedOperation, index: number): EntryInput {
    const entry = this.#entries.findLast((one) => one.index <= index)!;
    const { time, isBehind, results } = entry;
    const text = textOf(encodeRequest(f, inputFromJson(this.#spec, f, input)));
    const unrun = {
      ...sentFromJson(input),
      time,
      isBehind,
      seed: this.#seeds.at(text, entry.index),
      timers: entry.timers,
    };
    // Before the first entry no timer has run, and the initial rows are not there yet.
    if (readOnly) return entry === FIRST ? { ...unrun, isVoid: true } : unrun;

    const at = entry.index === index ? results.length - 1 - trailing : -1;
    const command = entry.commands[at];
    if (at < 0 || (command !== undefined && command.request[0] !== f))
      return { ...unrun, logged: [] };
    const logged = [outputToJson(decodeAnswer(results[at]))];
    if (command === undefined || command.isVoid) return { ...unrun, logged, isVoid: true };
    // Equal commands whose outcomes are unknown may have each other's entries.
    const { caller: _, ...anonymous } = unrun;
    const { seed, timers, call } = command;
    const caller = call?.caller && { caller: toJson(decodeWritten(call.caller)) };
    return { ...anonymous, ...caller, seed, timers, logged };
  }
}
