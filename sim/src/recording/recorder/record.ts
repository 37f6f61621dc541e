/**
 * Runs a plan again and records it. The recorder observes each step before the rules do, so the
 * step that breaks a rule is recorded. It changes nothing: the run keeps its hash.
 */
import type { SimulatedPrograms } from '../../engine/programs.ts';
import type { RunResult } from '../../engine/result.ts';
import type { Observer } from '../../plan/observer.ts';
import type { Plan } from '../../plan/plan.ts';
import { ProtocolWorld } from '../../protocol/world.ts';
import type { World } from '../../raft/world.ts';
import type { RunOptions } from '../../run/run.ts';
import { run } from '../../run/run.ts';
import { ScheduleWorld } from '../../steps/world.ts';
import { decodeChoices } from '../../time/choices.ts';
import { repeatedRefusal } from '../explanation/refusals.ts';
import type { Recording } from '../format/recording.ts';
import { explained, MachineLog } from './disagreement.ts';
import { EventNotes } from './event-notes.ts';
import { recordEvents } from './events.ts';
import { FaultLog } from './fault-log.ts';
import { headerOf } from './header.ts';
import { MessageLog, type Moment } from './message-log.ts';
import { protocolContents } from './protocol-contents.ts';
import { ProtocolNotes } from './protocol-notes.ts';
import { RAFT_CONTENTS } from './raft-contents.ts';
import { RaftNotes } from './raft-notes.ts';
import { comparedWithReference } from './reference.ts';
import { StateLog } from './state-log.ts';

export interface Recorded {
  readonly result: RunResult;
  readonly recording: Recording;
}

/** Programs that can also record a run. */
export interface RecordingPrograms extends SimulatedPrograms {
  record(plan: Plan): Recorded;
}

type AnyWorld = World | ScheduleWorld | ProtocolWorld;

/** Records a run. The options are those of `run`, but no trace is made. */
export function record(
  plan: Plan,
  options: Omit<RunOptions, 'earlyObservers' | 'witnesses'> = {},
): Recorded {
  const { own } = options;
  if (plan.workload.kind === 'programs' && own !== undefined && 'record' in own) {
    return (own as RecordingPrograms).record(plan);
  }

  const recorder = new RunRecorder(plan);
  const { trace: _, ...asked } = options.record ?? {};
  const result = run(plan, {
    ...options,
    record: { ...asked, choices: true },
    earlyObservers: (world) => recorder.watch(world as AnyWorld),
  });
  const recording = recorder.recording(result);
  const again = (watch: (world: AnyWorld) => readonly Observer[]) =>
    run(plan, { ...options, record: {}, earlyObservers: (world) => watch(world as AnyWorld) });
  let { disagreement } = recorder.machines;
  if (result.rule === 'LIN' && options.own !== undefined && 'machine' in options.own) {
    const { about } = recording.header;
    const named = recording.operations.filter(({ id }) => about.operations.includes(id));
    disagreement = comparedWithReference(named, options.own.machine, again);
  }

  let cause: string | null = null;
  if (result.verdict === 'liveness') cause = repeatedRefusal(recording);
  else if (disagreement !== null && OF_MACHINES.has(result.rule ?? '')) {
    cause = explained(disagreement, again);
  }
  if (cause === null) return { result, recording };
  return { result, recording: { ...recording, header: { ...recording.header, cause } } };
}

/** Rules that a state machine breaks if members compute different states. */
const OF_MACHINES: ReadonlySet<string> = new Set(['S18', 'S19', 'S20', 'LIN']);

class RunRecorder implements Moment {
  readonly #plan: Plan;
  readonly #states = new StateLog(this);
  readonly #faults: FaultLog;
  readonly machines = new MachineLog(this);
  /** The simulated world. Null if the run ended before it was created. */
  #world: AnyWorld | null = null;
  #messages = new MessageLog(this, RAFT_CONTENTS);
  #notes = new EventNotes(this);

  constructor(plan: Plan) {
    this.#plan = plan;
    this.#faults = new FaultLog(this, plan.schedule !== undefined);
  }

  get event(): number {
    return (this.#world?.choices.events ?? 0) - 1;
  }
  get now(): number {
    return this.#world?.now ?? 0;
  }

  watch(world: AnyWorld): readonly Observer[] {
    this.#world = world;
    if (world instanceof ProtocolWorld) {
      this.#messages = new MessageLog(this, protocolContents(world.protocol));
      const notes = new ProtocolNotes(this, this.#states, world, this.#faults);
      world.earlyObserver = notes.witness;
      this.#notes = notes;
    } else this.#notes = new RaftNotes(this, this.#states, world);

    if (world instanceof ScheduleWorld) world.mail = this.#messages;
    else world.network.trace = this.#messages;
    // Only a user's state machine is explained.
    const isOwn = world.plan.workload.kind === 'own';
    return [this.#notes, this.#faults, ...(isOwn ? [this.machines] : [])];
  }

  recording(result: RunResult): Recording {
    const choices = decodeChoices(result.choices ?? new Int32Array(0));
    const events = recordEvents(choices, this.#messages, this.#notes);
    const messages = this.#messages.rows;
    const operations = this.#notes.operations(messages);
    const header = headerOf(this.#plan, result, operations, this.#notes, this.#world);
    if (header.about.values !== undefined) this.#messages.markFirst(header.about.values);
    return {
      header,
      events,
      messages,
      states: this.#states.changes,
      faults: this.#faults.bars,
      operations,
    };
  }
}
