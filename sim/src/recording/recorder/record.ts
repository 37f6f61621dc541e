/**
 * Runs a plan again and records it. The recorder observes each step before the rules do, so the
 * step that breaks a rule is recorded. It changes nothing: the run keeps its hash.
 */
import type { SimulatedPrograms } from '../../engine/programs.ts';
import type { RunResult } from '../../engine/result.ts';
import type { UserSystem } from '../../machine/system.ts';
import type { Observer } from '../../plan/observer.ts';
import type { Plan } from '../../plan/plan.ts';
import { ProtocolWorld } from '../../protocol/world.ts';
import type { World } from '../../raft/world.ts';
import type { RunOptions } from '../../run/run.ts';
import { run } from '../../run/run.ts';
import { ScheduleWorld } from '../../steps/world.ts';
import { decodeChoices } from '../../time/choices.ts';
import { diagnose } from '../diagnosis/diagnose.ts';
import type { Evidence } from '../diagnosis/evidence.ts';
import { MachineLog } from '../diagnosis/machine-log.ts';
import { ProtocolLog } from '../diagnosis/protocol-log.ts';
import { PLAIN_TERMS, termsOfDefinition, termsOfStore } from '../diagnosis/terms.ts';
import { repeatedRefusal } from '../explanation/refusals.ts';
import type { Recording } from '../format/recording.ts';
import { EventNotes } from './event-notes.ts';
import { recordEvents } from './events.ts';
import { FaultLog } from './fault-log.ts';
import { headerOf } from './header.ts';
import { MessageLog, type Moment } from './message-log.ts';
import { protocolContents } from './protocol-contents.ts';
import { ProtocolNotes } from './protocol-notes.ts';
import { RAFT_CONTENTS } from './raft-contents.ts';
import { RaftNotes } from './raft-notes.ts';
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
  const recorder = new RunRecorder(plan);
  if (plan.workload.kind === 'programs' && own !== undefined && 'record' in own) {
    return diagnosed((own as RecordingPrograms).record(plan), plan, options, recorder);
  }

  const { trace: _, ...asked } = options.record ?? {};
  const result = run(plan, {
    ...options,
    record: { ...asked, choices: true },
    earlyObservers: (world) => recorder.watch(world as AnyWorld),
  });
  const recording = recorder.recording(result);
  const cause = result.verdict === 'liveness' ? repeatedRefusal(recording) : null;
  const header = { ...recording.header, ...(cause !== null && { cause }) };
  return diagnosed({ result, recording: { ...recording, header } }, plan, options, recorder);
}

/** Adds the diagnosis if a rule was broken. It may run the plan again. */
function diagnosed(
  { result, recording }: Recorded,
  plan: Plan,
  { observers: _, ...options }: RunOptions,
  { machines, protocol }: RunRecorder,
): Recorded {
  if (recording.header.violation === null) return { result, recording };

  const own = plan.workload.kind === 'own' ? (options.own as UserSystem) : null;
  const evidence: Evidence = {
    ...systemOf(plan, own, machines),
    result,
    recording,
    machines,
    again: (watch) =>
      run(plan, { ...options, record: {}, earlyObservers: (world) => watch(world as AnyWorld) }),
  };
  const create = evidence.system === 'class' ? own!.machine : null;
  const diagnosis = diagnose(evidence, { create, protocol });

  const { headline, details } = diagnosis;
  const isNews = headline !== (result.summary ?? result.sentence);
  const cause = [`${headline}.`, ...details].join(' ');
  const header = { ...recording.header, diagnosis, ...(isNews && { cause }) };
  return { result, recording: { ...recording, header } };
}

function systemOf(
  { workload: { kind } }: Plan,
  own: UserSystem | null,
  { entries }: MachineLog,
): Pick<Evidence, 'system' | 'terms'> {
  if (own?.view !== undefined) return { system: 'definition', terms: termsOfDefinition(own.view) };
  if (own !== null) return { system: 'class', terms: PLAIN_TERMS };
  if (kind === 'protocol' || kind === 'programs') return { system: 'protocol', terms: PLAIN_TERMS };
  return { system: 'store', terms: termsOfStore(() => [...entries.values()]) };
}

class RunRecorder implements Moment {
  readonly #plan: Plan;
  readonly #states = new StateLog(this);
  readonly #faults: FaultLog;
  readonly machines = new MachineLog(this);
  readonly protocol = new ProtocolLog();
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
      const notes = new ProtocolNotes(this, this.#states, world, this.#faults, this.protocol);
      world.earlyObserver = notes.witness;
      this.#notes = notes;
    } else this.#notes = new RaftNotes(this, this.#states, world);

    if (world instanceof ScheduleWorld) world.mail = this.#messages;
    else world.network.trace = this.#messages;
    return [this.#notes, this.#faults, this.machines];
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
