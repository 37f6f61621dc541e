/**
 * Checks the history of a definition with tables. A real member's clock and chance cannot be
 * repeated, so this follows the rows in the log, and repeats only the calls that use neither.
 */

import { setTraps, withSubstitutes } from '../../../sim/src/index.ts';
import type { HistoryEvent, Model, Operation } from '../../check/src/index.ts';
import { defaultConfig, EMPTY_CONFIGURATION, type Entry } from '../../core/src/index.ts';
import {
  type Answer,
  decodeAnswer,
  type EntryWithSteps,
  type Spec,
  TableMachine,
} from '../../machine/src/index.ts';
import { ClusterTime, COMMAND, decodeEnvelope, ReplicatedState } from '../../replica/src/index.ts';
import {
  agree,
  type EntryInput,
  ignoringPromises,
  showRequest,
  showReturned,
  type TimerRun,
} from '../../testbed/src/index.ts';
import type { HistoryVerdict } from './check.ts';
import { CommittedLog, identify } from './committed-log.ts';
import { checkMachineHistory, type MachineEvidence, type Request } from './machine-history.ts';

/** These depend on a member's load, and say nothing about the rows. */
const NOT_RUN: readonly unknown[] = ['TRY_AGAIN', 'LIMIT_EXCEEDED', 'STATE_LIMIT'];

export const hasNotRun = (answer: unknown): boolean => NOT_RUN.includes((answer as Answer)[1]);

export function checkTablesHistory(
  events: readonly HistoryEvent[],
  evidence: MachineEvidence,
): HistoryVerdict {
  const { system, requests, log } = evidence;
  const answered = [...requests.values()].filter(({ index }) => index !== undefined);
  if (log.hasGaps || answered.some(({ index }) => index! >= log.next)) {
    return {
      verdict: 'unknown',
      explained:
        "the history could not be decided, since chaos could not copy all of the members' log; try a lower --rate",
    };
  }

  const replay = new Replay((system.machine() as TableMachine).spec);
  const wrong = replay.check(log.entries, answered);
  if (wrong !== null) return { verdict: 'illegal', explained: wrong };

  const { repeated, unrepeatable, usesHost } = replay;
  // The order must still agree with the clients' times.
  const anyAnswer: Model = {
    name: system.model.name,
    initial: () => true,
    step: () => true,
    key: () => '',
    isReadOnly: (one) => system.model.isReadOnly(one),
  };
  const withTimers: Model = {
    ...system.model,
    step: (state, operation) => system.model.step(state, replay.withTimers(operation)),
    expects: (state, operation) => system.model.expects?.(state, replay.withTimers(operation)),
  };
  const model = usesHost ? anyAnswer : withTimers;
  const verdict = checkMachineHistory(events, {
    system: { ...system, model },
    requests,
    log: replay.log,
  });
  const checked = `commands agree with the log, and ${repeated} calls gave the same answer when they were run again on rows rebuilt from the log`;
  const unchecked = `. Handlers use the real clock or random numbers, so ${unrepeatable} calls were not run again, and the history was not checked against a model. Use fuzz to check those calls`;
  return { ...verdict, checked: checked + (usesHost ? unchecked : '') };
}

type Timers = Pick<EntryInput, 'timers' | 'isBehind'>;

class Replay {
  /** The commands that took effect, with their dates. */
  readonly log = new CommittedLog();
  repeated = 0;
  unrepeatable = 0;
  /** Whether a handler or a timer has used the clock or chance. */
  usesHost = false;
  readonly #machine: TableMachine;
  readonly #state: ReplicatedState;
  /** The runs of timers since the last command, by index: before its command, and at its end. */
  readonly #timersAt = new Map<number, { readonly before: Timers; readonly after: Timers }>();
  #timers: Timers = { timers: [], isBehind: false };
  /** After its handler, a transaction draws the keys of its effects. No answer depends on them. */
  #hasReturned = false;

  constructor(spec: Spec) {
    const noting = <Handler extends { readonly run: (...given: never[]) => unknown }>(
      all: ReadonlyMap<string, Handler>,
    ): Map<string, Handler> =>
      new Map(
        Array.from(all, ([name, handler]) => {
          const run = (...given: never[]): unknown => {
            const returned = handler.run(...given);
            this.#hasReturned = true;
            return returned;
          };
          return [name, { ...handler, run }];
        }),
      );
    const noted = { ...spec, commands: noting(spec.commands), timers: noting(spec.timers) };
    const machine = new TableMachine(noted, spec.state());
    machine.executor.around = (_, run) => {
      this.#hasReturned = false;
      return ignoringPromises(run);
    };
    this.#machine = machine;
    this.#state = new ReplicatedState(machine, new ClusterTime(0), EMPTY_CONFIGURATION, undefined);
  }

  /** Describes the first wrong answer, or returns null. */
  check(entries: readonly Entry[], answered: readonly Request[]): string | null {
    const byIndex = Map.groupBy(answered, ({ index }) => index);

    const removeTraps = setTraps();
    try {
      for (const entry of entries) {
        const wrong = this.#checkEntry(entry, byIndex.get(entry.index) ?? []);
        if (wrong !== null) return `at entry ${entry.index}, ${wrong}`;
      }
      return null;
    } finally {
      removeTraps();
    }
  }

  /** A model's timers run at the dates at which the machine's have run. */
  withTimers(operation: Operation): Operation {
    const { index, read } = operation.witness!;
    const timers = this.#timersAt.get(index)?.[read ? 'after' : 'before'];
    return { ...operation, input: { ...(operation.input as object), ...timers } };
  }

  #noteTimers(index: number, again: EntryWithSteps | undefined, hasRun: boolean): void {
    let before = this.#timers;
    for (const { task, outcome } of again?.steps ?? []) {
      const { isBehind } = again!;
      const { timers } = this.#timers;
      this.#timers = { timers, isBehind };
      if (task.kind === 'command' && hasRun)
        [before, this.#timers] = [this.#timers, { timers: [], isBehind }];
      if (task.kind !== 'timer' || outcome!.failure !== null) continue;
      const run: TimerRun = {
        name: task.name,
        time: task.time,
        seed: [0, 0],
        isBehind,
        ...(task.row && { row: task.row.id }),
      };
      this.#timers = { timers: [...timers, run], isBehind };
    }
    this.#timersAt.set(index, { before, after: this.#timers });
  }

  #checkEntry(entry: Entry, answered: readonly Request[]): string | null {
    const { evaluation } = this.#machine;
    const again = this.#evaluate(entry);
    const outcome = this.#state.apply(entry, 0)!;
    const { index, date } = evaluation.head();
    const hasRun = index === entry.index && !(again?.isCommand && hasNotRun(outcome.value));
    this.log.add(entry, { date, hasRun });
    this.#noteTimers(entry.index, index === entry.index ? again?.entry : undefined, hasRun);
    if (hasRun && again?.isCommand) {
      const wrong = this.#compare(again.request, outcome.value, again.answer);
      if (wrong !== null) return wrong;
    }

    for (const { command, sent, answer } of answered) {
      if (command === null) {
        const wrong = this.#compare(
          sent,
          answer,
          this.#repeat(() => this.#machine.query(sent, { time: 0 })),
        );
        if (wrong !== null) return wrong;
        continue;
      }
      const isLogged =
        outcome.refused === null &&
        this.log.commands.get(this.log.firstIndexOf(entry.index)) === command;
      if (!isLogged)
        return `${showRequest(sent)} was acknowledged, but the log shows that it had no effect`;
      if (identify(answer) !== identify(outcome.value))
        return `${showRequest(sent)} answered ${shown(answer)}, but the log has the answer ${shown(outcome.value)}`;
    }
    return null;
  }

  /**
   * Runs the timers and the command of an entry on the rows before it, and forgets their changes.
   */
  #evaluate(
    entry: Entry,
  ): { isCommand: boolean; request: unknown; answer: unknown; entry: EntryWithSteps } | null {
    const { kind, body, evaluated } = entry.kind === 'command' ? decodeEnvelope(entry) : {};
    if (!evaluated) return null;
    const { evaluation } = this.#machine;
    const isCommand = kind === COMMAND;
    const [date] = evaluated[2] as [number];
    const context = { date, maxBytes: defaultConfig.maxEntryBytes, isFull: false };
    let again!: EntryWithSteps;
    const answer = this.#repeat(() => {
      again = evaluation.evaluate([isCommand ? [body] : []], context).entries[0] as EntryWithSteps;
      return again.results[0];
    });
    evaluation.resign();
    return { isCommand, request: body, answer, entry: again };
  }

  /** Returns undefined if it has used the clock or chance. */
  #repeat(run: () => unknown): unknown {
    let usesHost = false;
    const note = (name: string): undefined => {
      usesHost ||= !(this.#hasReturned && name === 'crypto.randomUUID');
    };
    const answer = withSubstitutes(note, run);
    this.usesHost ||= usesHost;
    return usesHost ? undefined : answer;
  }

  #compare(request: unknown, answer: unknown, again: unknown): string | null {
    if (again === undefined) this.unrepeatable += 1;
    else this.repeated += 1;
    // This rejection lists the operations, and the members also have the slow ones.
    const isUnknown = (one: unknown): boolean =>
      (one as Answer | undefined)?.[1] === 'UNKNOWN_OPERATION';
    if (isUnknown(answer) && isUnknown(again)) return null;
    if (again === undefined || agree(decodeAnswer(again), decodeAnswer(answer))) return null;
    return `${showRequest(request)} answered ${shown(answer)}, but running it again on rows rebuilt from the log gives ${shown(again)}`;
  }
}

const shown = (answer: unknown): string => showReturned(decodeAnswer(answer));
