/**
 * Runs a plan again and records it. The recorder observes each step before the rules do, so the
 * step that breaks a rule is recorded. It changes nothing: the run keeps its hash.
 */

import { soughtBy } from '../../engine/findings.ts';
import type { SimulatedPrograms } from '../../engine/programs.ts';
import type { PlayOptions, RunResult } from '../../engine/result.ts';
import { type Directories, keepingOpen } from '../../machine/directories.ts';
import { withHandlerLogs } from '../../machine/handler-logs.ts';
import { type UserSystem, withoutClusterFor } from '../../machine/system.ts';
import type { Observer } from '../../plan/observer.ts';
import type { Plan } from '../../plan/plan.ts';
import { ProtocolWorld } from '../../protocol/world.ts';
import type { World } from '../../raft/world.ts';
import { withFound } from '../../run/found.ts';
import { findingsOf, type RunOptions, run } from '../../run/run.ts';
import { SPACED } from '../../run/sampled.ts';
import { subjectOfPlan, whyUnfit } from '../../run/subject.ts';
import { decodeChoices } from '../../time/choices.ts';
import { showableJson } from '../../values/show.ts';
import { needsSkew } from '../diagnosis/clock-skew.ts';
import { diagnose } from '../diagnosis/diagnose.ts';
import type { Evidence } from '../diagnosis/evidence.ts';
import { definitionInspector, PLAIN_INSPECTOR, storeInspector } from '../diagnosis/inspector.ts';
import { MachineLog } from '../diagnosis/machine-log.ts';
import { ProtocolLog } from '../diagnosis/protocol-log.ts';
import type { Recording } from '../format/recording.ts';
import { withSubject } from '../subject/about.ts';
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
  record(plan: Plan, options?: PlayOptions): Recorded;
}

type AnyWorld = World | ProtocolWorld;

interface RecordOptions extends Omit<RunOptions, 'earlyObservers'> {
  /** The number of events that the run has had before. For a protocol it saves a run. */
  readonly events?: number | undefined;
}

/** Records a run. The options are those of `run`, but no trace is made. */
export function record(plan: Plan, options: RecordOptions = {}): Recorded {
  // Silence the handlers' logs, since the diagnosis runs the user's machine again.
  if (subjectOfPlan(plan, options.own).kind !== 'machine') return recorded(plan, options);
  return withHandlerLogs(undefined, () => recorded(plan, options));
}

function recorded(given: Plan, { events, ...options }: RecordOptions): Recorded {
  const { own } = options;
  const withoutCluster = withoutClusterFor(given, own);
  if (withoutCluster !== undefined)
    return findingsOf(given, options).during(() =>
      withoutCluster.record(given, options.record),
    ) as Recorded;
  const { observers: _observers, debugging: _debugging, ...plain } = options;
  // How closely a protocol's states are followed depends on the distance to the end.
  const subject = subjectOfPlan(given, own);
  const { kind } = subject;
  const searches = given.search !== undefined && given.schedule === undefined;
  const isKnown = kind === 'protocol' && events !== undefined && !searches;
  const runsTwice = (kind === 'protocol' && !isKnown) || given.series !== undefined;
  const first = runsTwice ? run(given, { ...plain, record: {} }) : null;
  const plan = first === null ? given : withFound(given, first);
  const newRecorder = (): RunRecorder =>
    new RunRecorder(plan, new ProtocolLog(first?.events ?? events ?? 0));
  let recorder = newRecorder();
  // `run` refuses a plan that does not fit.
  if (kind === 'programs' && 'record' in own! && whyUnfit(subject, plan) === null) {
    const ran = (own as RecordingPrograms).record(plan, { sought: soughtBy(own) });
    return asJson(diagnosed(ran, plan, options, recorder));
  }

  const { trace: _, ...asked } = options.record ?? {};
  const result = run(plan, {
    ...options,
    record: { ...asked, choices: true },
    earlyObservers(world) {
      recorder = newRecorder();
      return recorder.watch(world as AnyWorld);
    },
    observersRestart: kind === 'machine' && options.observers === undefined,
  });
  // The code has changed since.
  if (isKnown && result.events !== events) return recorded(given, options);
  return asJson(
    diagnosed({ result, recording: recorder.recording(result) }, plan, options, recorder),
  );
}

/** This comes after the diagnosis, which passes the original inputs to the machine. */
function asJson({ result, recording }: Recorded): Recorded {
  const operations = recording.operations.map((one) => ({
    ...one,
    input: showableJson(one.input),
    output: showableJson(one.output),
  }));
  return { result, recording: { ...recording, operations } };
}

/** Adds the diagnosis if a rule was broken. It may run the plan again. */
function diagnosed(
  { result, recording }: Recorded,
  plan: Plan,
  { observers: _, ...options }: RunOptions,
  { machines, protocol, hadFewerChecks }: RunRecorder,
): Recorded {
  if (recording.header.violation === null) return { result, recording };

  const gather = (directories: Directories): Evidence => ({
    ...systemOf(plan, options, machines, directories),
    result,
    recording,
    machines,
    protocol,
    needsSkew: needsSkew(result, options.own as UserSystem, (own) => run(plan, { own })),
    again: (watch) =>
      run(plan, {
        ...options,
        ...(hadFewerChecks && SPACED),
        record: {},
        earlyObservers: (world) => watch(world as AnyWorld),
      }),
  });
  const header = { ...recording.header, ...keepingOpen((open) => diagnose(gather(open))) };
  return { result, recording: { ...recording, header } };
}

function systemOf(
  plan: Plan,
  { own }: RunOptions,
  { entries }: MachineLog,
  directories: Directories,
): Pick<Evidence, 'system' | 'inspector' | 'create'> {
  const { kind } = subjectOfPlan(plan, own);
  if (kind === 'protocol' || kind === 'programs') {
    return { system: 'protocol', inspector: PLAIN_INSPECTOR, create: null };
  }
  if (kind !== 'machine') {
    const inspector = storeInspector(() => [...entries.values()]);
    return { system: 'store', inspector, create: null };
  }

  const { view, machine } = own as UserSystem;
  return view === undefined
    ? { system: 'class', inspector: PLAIN_INSPECTOR, create: () => directories.open(machine()) }
    : { system: 'definition', inspector: definitionInspector(view), create: null };
}

class RunRecorder implements Moment {
  readonly #plan: Plan;
  readonly #states = new StateLog(this);
  readonly #faults: FaultLog;
  readonly machines = new MachineLog(this);
  readonly protocol: ProtocolLog;
  /** The simulated world. Null if the run ended before it was created. */
  #world: AnyWorld | null = null;
  #messages = new MessageLog(this, RAFT_CONTENTS);
  #notes = new EventNotes(this);

  constructor(plan: Plan, protocol: ProtocolLog) {
    this.protocol = protocol;
    this.#plan = plan;
    this.#faults = new FaultLog(this, plan.schedule !== undefined);
  }

  get event(): number {
    return (this.#world?.choices.events ?? 0) - 1;
  }
  get now(): number {
    return this.#world?.now ?? 0;
  }
  get hadFewerChecks(): boolean {
    const world = this.#world;
    return !(world instanceof ProtocolWorld) && world?.spacedStates?.omitsDigests === true;
  }

  watch(world: AnyWorld): readonly Observer[] {
    this.#world = world;
    if (world instanceof ProtocolWorld) {
      this.#messages = new MessageLog(this, protocolContents(world.protocol), world.endpointName);
      const notes = new ProtocolNotes(this, this.#states, world, this.#faults, this.protocol);
      world.earlyObserver = notes.observer;
      this.#notes = notes;
    } else {
      this.#notes = new RaftNotes(this, this.#states, world);
    }

    world.network.trace = this.#messages;
    return [this.#notes, this.#faults, this.machines];
  }

  recording(result: RunResult): Recording {
    const choices = decodeChoices(result.choices ?? new Int32Array(0));
    const label = this.#world instanceof ProtocolWorld ? this.#world.endpointName : undefined;
    const events = recordEvents(choices, this.#messages, this.#notes, label);
    const messages = this.#messages.rows;
    const operations = this.#notes.operations(messages);
    const header = headerOf(this.#plan, result, this.#notes, this.#world);
    const [states, faults] = [this.#states.changes, this.#faults.bars];
    const recording = withSubject({ header, events, messages, states, faults, operations }, result);
    this.#messages.noteFirstDeliveries(recording.header.about, operations);
    return recording;
  }
}
