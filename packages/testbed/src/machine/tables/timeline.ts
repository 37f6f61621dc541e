/** Records what a model needs from the log about each operation: its time, seed and timers. */

import type { InternalCommand, PlacedOperation } from '../../../../../sim/src/index.ts';
import {
  type Answer,
  type Call,
  decodeAnswer,
  decodeWritten,
  encodeRequest,
  inputOf,
  type Outcome,
  type Request,
  type Spec,
  type Task,
  toJson,
} from '../../../../machine/src/index.ts';
import {
  callerFromJson,
  inputFromJson,
  inputToJson,
  outputFromJson,
  outputToJson,
  type Sent,
  sentFromJson,
} from '../view.ts';
import { cancelledBy } from './abandonment.ts';
import type { QueryReadings } from './query-readings.ts';
import { type Seed, type Seeds, withReading } from './seeded.ts';

/** The time and random seed of a handler. If `isBehind` is set, due timers may not have run. */
export interface Moment {
  readonly time: number;
  readonly seed: Seed;
  readonly isBehind: boolean;
  /** The effects that the real handler has cancelled; see `cancellationOf`. */
  readonly cancelled?: readonly string[];
}

export interface TimerRun extends Moment {
  readonly name: string;
  /** The encoded key of the row, if the timer runs row by row. */
  readonly row?: string;
}

export function timerRunOf(
  { name, time, row }: Task,
  outcome: Outcome,
  seed: Seed,
  isBehind: boolean,
): TimerRun {
  return { name, seed, time, isBehind, ...(row && { row: row.id }), ...cancelledBy(outcome) };
}

/** The input of an operation in a history. */
export interface EntryInput extends Moment, Sent {
  /** The timers that ran between the previous command and this operation. */
  readonly timers: readonly TimerRun[];
  /**
   * For a command: the output in its log entry. The list is empty if no entry holds the command.
   */
  readonly logged?: readonly unknown[];
  /** The handler did not run to completion, for a reason that a model cannot know. */
  readonly isVoid?: true;
}

export interface Command extends Pick<Moment, 'cancelled'> {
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

export const requestKey = ([name, input]: Request): string => `${name} ${input?.join() ?? ''}`;

export class Timeline {
  readonly internalCommands: InternalCommand[] = [];
  readonly #spec: Spec;
  readonly #seeds: Seeds;
  readonly #readings: QueryReadings;
  readonly #entries: Entry[] = [FIRST];

  constructor(spec: Spec, seeds: Seeds, readings: QueryReadings) {
    this.#spec = spec;
    this.#seeds = seeds;
    this.#readings = readings;
  }

  get #last(): Entry {
    return this.#entries.at(-1)!;
  }

  /** How many commands of the last entry are not recorded yet. */
  get commandsLeft(): number {
    return this.#last.results.length - this.#last.commands.length;
  }

  begin(entry: Pick<Entry, 'index' | 'time' | 'isBehind' | 'results'>): void {
    this.#entries.push({ ...entry, commands: [], timers: this.#last.timers });
  }

  timer(task: Task, outcome: Outcome, seed: Seed): void {
    const entry = this.#last;
    entry.timers = [...entry.timers, timerRunOf(task, outcome, seed, entry.isBehind)];
  }

  command(command: Command): void {
    const entry = this.#last;
    entry.commands.push({ ...command, timers: entry.timers });
    if (command.isVoid) return;
    const { request, call, answer, seed, cancelled } = command;
    if (call?.effect !== undefined) {
      const { index, time, isBehind, timers } = entry;
      const [f] = request;
      const input = inputToJson(this.#spec, f, inputOf(request));
      this.internalCommands.push({
        f,
        input: {
          input,
          time,
          isBehind,
          seed,
          timers,
          ...(cancelled && { cancelled }),
        } satisfies EntryInput,
        output: outputToJson(decodeAnswer(answer)),
        index,
        trailing: this.commandsLeft,
      });
    }
    entry.timers = [];
  }

  inputAt({ f, input, output, readOnly, trailing }: PlacedOperation, index: number): EntryInput {
    const entry = this.#entries.findLast((one) => one.index <= index)!;
    const { time, isBehind, results } = entry;
    const request = encodeRequest(f, inputFromJson(this.#spec, f, input));
    const sent = sentFromJson(input);
    const reading =
      readOnly && !this.#readings.isEmpty
        ? this.#readings.find({
            request,
            index: entry.index,
            caller: callerFromJson(sent.caller),
            returned: outputFromJson(output),
          })
        : undefined;
    const unrun = {
      ...sent,
      time,
      isBehind,
      seed: withReading(this.#seeds.at(requestKey(request), entry.index), reading),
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
    // The caller comes from the entry, since equal commands with unknown outcomes may be swapped.
    const { caller: _, ...anonymous } = unrun;
    const { seed, timers, call, cancelled } = command;
    const caller = call?.caller && { caller: toJson(decodeWritten(call.caller)) };
    return { ...anonymous, ...caller, seed, timers, logged, ...(cancelled && { cancelled }) };
  }
}
