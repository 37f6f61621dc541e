/**
 * The machine of a simulated member, in either version. The reference checks each of its steps, or
 * those that the sampler chooses.
 */

import {
  type FarDeadlines,
  MachineFailure,
  NEWER_MACHINE,
  NO_DIGEST,
  type RunSetting,
  type SpacedMachine,
  snapshotOf,
} from '../../../../../sim/src/index.ts';
import type { Digest } from '../../../../codec/src/index.ts';
import {
  type Answer,
  DefinedMachine,
  encodeAnswer,
  type Request,
  SnapshotError,
  type Spec,
  type Validation,
} from '../../../../machine/src/index.ts';
import {
  type ApplyContext,
  type Definition,
  type MachineInfo,
  MemberStopped,
  type StateMachine,
} from '../../../../replica/src/index.ts';
import type { Checker } from '../checks/checker.ts';
import { farDeadline } from '../look-ahead.ts';
import { type MemberState, Positions, type Progress } from '../progress.ts';
import {
  isSameDigest,
  type MachineStep,
  markNew,
  type Outcome,
  type Outcomes,
  stepText,
  takeStep,
} from '../step.ts';
import { EMPTY_READ } from '../workload.ts';
import type { DateProbe } from './date-probe.ts';
import type { OnAnswer, Reference } from './reference.ts';
import type { CheckSetting, Sampler } from './sampler.ts';

/** What the machines of a run share. */
export interface Shared extends CheckSetting {
  readonly checker: Checker;
  readonly outcomes: Outcomes;
  readonly reference: Reference;
  readonly progress: Progress;
  readonly dates: DateProbe;
  readonly onApplied: RunSetting['onApplied'];
  readonly onQueried: RunSetting['onQueried'];
  readonly sampler: Sampler;
}

export class MemberMachine implements StateMachine, SpacedMachine, FarDeadlines {
  readonly #shared: Shared;
  readonly #member: MemberState;
  /** The cluster time of the latest entry. */
  #time = 0;
  readonly #machine: DefinedMachine;
  /**
   * The state in the current version: the machine itself, or a converted copy of an earlier one.
   */
  readonly #current: DefinedMachine;
  readonly #positions = new Positions();
  readonly machineInfo: MachineInfo;
  readonly definedMachine: Definition;
  /**
   * The digest of `#current`, so that members of both versions can be compared. A failed step does
   * not update it. It is null after an unchecked step, and a converted copy is then stale too.
   */
  #digest: Digest | null = null;

  /** `earlier` is the version that this member runs, unless it runs the current one. */
  constructor(shared: Shared, earlier?: Spec) {
    const { checker, reference, progress } = shared;
    this.#shared = shared;
    this.#current = reference.create(progress.counting(reference.spec));
    this.#machine =
      earlier === undefined
        ? this.#current
        : checker.guarded(() => new DefinedMachine(progress.counting(earlier)), true);
    const machine = this.#machine;
    this.#member = {
      spec: earlier ?? reference.spec,
      get state() {
        return machine.state;
      },
    };

    this.stateDigest();
    if (earlier !== undefined) reference.checkConverted(this.#current);
    this.machineInfo = this.#machine.machineInfo;
    this.definedMachine = this.#forGuards();
  }

  /**
   * Returns the interface that the replica's guards use, with `apply` routed through the checks.
   */
  #forGuards(): Definition {
    const real = this.#machine.definedMachine;
    return {
      ...real,
      validate: (command) => {
        // No voter lacks a command: clients send new ones only once every member is upgraded.
        // Inputs are not copied, as beside an older member, so that a changed constant is found.
        const validation = this.#shared.checker.guarded(() =>
          real.validate(command, () => null, false),
        );
        // The version of Node must not enter the log of a run.
        return typeof validation === 'string' ? true : validation;
      },
      apply: (command, context, validation) => {
        const answer = this.apply(command, context) as Answer;
        // Throws if this version cannot read a command that was valid for its proposer.
        if (answer[1] === 'UNKNOWN_OPERATION' || answer[1] === 'INVALID_INPUT')
          this.#machine.callOf(command, context, validation as Validation);
        return answer;
      },
    };
  }

  get state(): object {
    if (this.#digest === null) this.#convert();
    return (this.#shared.reference.failed ?? this.#current).state;
  }

  apply(command: unknown, { index, time }: ApplyContext): unknown {
    const step: MachineStep = { kind: 'command', request: command as Request, index, time };
    return this.#change(this.#positions.ofNextCommand(index), step);
  }

  query(query: unknown, { index, time }: Omit<ApplyContext, 'sessionId'>): unknown {
    const request = query as Request;
    if (request[0] === EMPTY_READ.f) return encodeAnswer(null);
    const step: MachineStep = { kind: 'query', request, index, time };
    this.#shared.dates.before(this.#member, request, index);
    markNew(step);
    const answer = this.#take(step, true, (given) =>
      this.#shared.onQueried?.({ index, query, answer: given }),
    );
    this.#shared.progress.answered(step, answer);
    return answer;
  }

  nextDeadline(): number {
    return this.#machine.nextDeadline();
  }

  farDeadline(runs: number): number {
    return farDeadline(this.#member, this.#time, runs, (timer) =>
      this.#shared.progress.runsOf(timer),
    );
  }

  onTime(time: number, index: number): void {
    this.#time = time;
    const converted = this.#digest === null ? Infinity : this.#current.nextDeadline();
    if (Math.min(this.#machine.nextDeadline(), converted) > time) return;
    this.#change(this.#positions.ofTimers(index), { kind: 'timers', index, time });
  }

  snapshot(): Iterator<unknown> {
    this.#shared.spacing()?.beforeSnapshot(this);
    return this.#machine.snapshot();
  }

  restore(chunks: Iterable<unknown>): void {
    (this.#shared.sampling ?? this.#shared.spacing())?.beforeRestore(this);
    try {
      this.#machine.restore(chunks);
    } catch (thrown) {
      if (thrown instanceof SnapshotError) throw new MemberStopped(NEWER_MACHINE, thrown.message);
      throw thrown;
    }
    this.#updateDigest();
  }

  digest(): Digest {
    if (this.#shared.sampling !== undefined) return NO_DIGEST;
    return this.#shared.spacing()?.digestOf(this) ?? this.stateDigest();
  }

  stateDigest(): Digest {
    return this.#digest ?? this.#updateDigest();
  }

  get stateBytes(): number {
    return this.size();
  }

  size(): number {
    return this.#machine.size();
  }

  heapBytes(): number {
    return this.#machine.heapBytes();
  }

  heapBytesOfChunk(chunk: unknown): number {
    return this.#machine.heapBytesOfChunk(chunk);
  }

  neverGrows(command: unknown): boolean {
    return this.#machine.neverGrows(command);
  }

  #change(position: number, step: MachineStep): Answer | null {
    const { progress, dates, sampler, onApplied } = this.#shared;
    const isFirst = progress.begin(position, this.#member, step.time);
    if (isFirst && 'request' in step) dates.before(this.#member, step.request, step.index);
    if (isFirst) markNew(step);
    const answer = this.#take(step, isFirst, (given) => {
      if (isFirst && 'request' in step)
        onApplied?.({ index: step.index, time: step.time, command: step.request, answer: given });
    });
    if (!isFirst) return answer;
    progress.answered(step, answer);
    sampler.taken(this, position, step, answer);
    return answer;
  }

  #take(step: MachineStep, isFirst: boolean, onAnswer: OnAnswer): Answer | null {
    const { reference, outcomes, sampler } = this.#shared;
    const isEarlier = this.#machine !== this.#current;
    if (!sampler.isDue(step, isFirst, this.stateBytes)) {
      this.#digest = null;
      const answer = outcomes.answer(sampler.unchecked(step, this.#machine, isEarlier));
      onAnswer(answer);
      return answer;
    }

    const before = { machine: this.#current, digest: this.stateDigest(), isEarlier };
    const take = (): Outcome => {
      const answer = takeStep(this.#machine, step);
      this.#convert();
      return outcomes.of(this.#current, answer);
    };
    try {
      const outcome = reference.check(step, before, take, onAnswer);
      this.#digest = outcome.digest;
      return outcome.answer;
    } catch (thrown) {
      if (thrown instanceof MachineFailure && thrown.check === 'MACHINE.invariant')
        this.#assertSoundBefore(step, before.digest);
      throw thrown;
    }
  }

  /**
   * A step is to blame for a broken invariant only if no unchecked query or rejected command has
   * changed the state before it. Otherwise this throws a failure that has the run repeated with all
   * checks. A run with sampled checks is repeated in any case.
   */
  #assertSoundBefore(step: MachineStep, digest: Digest): void {
    const { sampler, sampling, outcomes } = this.#shared;
    if (sampling !== undefined || !sampler.hasSkipped) return;
    if (isSameDigest(outcomes.of(sampler.replayAccepted(), null).digest, digest)) return;
    const problem = 'The state of a member differs from that of a replay of the accepted commands.';
    throw new MachineFailure(step.index, 'MACHINE.module-state', {
      problem,
      operation: stepText(step),
    });
  }

  #updateDigest(): Digest {
    this.#convert();
    this.#digest = this.#shared.outcomes.of(this.#current, null).digest;
    return this.#digest;
  }

  #convert(): void {
    if (this.#machine === this.#current) return;
    const { checker } = this.#shared;
    const snapshot = checker.guarded(() => snapshotOf(this.#machine), true);
    try {
      this.#current.restore(snapshot);
      this.#current.digest();
    } catch (thrown) {
      checker.blame('migrate()', thrown);
    }
  }
}

/**
 * If checks were left out, this machine applies the whole log at the end of the run. It skips the
 * commands that members rejected, so its state differs if a rejected command changed a member's
 * state.
 */
export class ReplayingMachine extends MemberMachine {
  readonly #rejections: Sampler['rejections'];
  readonly #positions = new Positions();

  constructor(shared: Shared) {
    super(shared);
    this.#rejections = shared.sampler.rejections;
  }

  override apply(command: unknown, context: ApplyContext): unknown {
    const position = this.#positions.ofNextCommand(context.index);
    return this.#rejections.get(position) ?? super.apply(command, context);
  }
}
