/**
 * The reference of a run: the current version of the machine, which restores a member's snapshot
 * and takes each step before the member does. What is wrong with a step in itself shows here, at
 * once. What depends on anything but the state shows when the member then gets another outcome.
 */
import type { Digest } from 'seedraft/codec';
import {
  type Answer,
  DefinedMachine,
  decodeAnswer,
  digestOfState,
  encodeAnswer,
  type Operation,
  Rejection,
  type Request,
  type Spec,
} from '#machine';
import {
  type Difference,
  firstDifference,
  HOSTS,
  MachineFailure,
  onHost,
  sorted,
} from '#simulator';
import * as findings from './findings.ts';
import { copyOf, showRequest, showReturned } from './view.ts';
import type { Watch } from './watch.ts';

export type Step = { readonly index: number; readonly time: number } & (
  | { readonly kind: 'command' | 'query'; readonly request: Request }
  | { readonly kind: 'timers' }
);

export interface Outcome {
  /** Null for timers. */
  readonly answer: Answer | null;
  readonly state: object;
  readonly digest: Digest;
}

/** A step that the reference has taken. */
interface Trial {
  readonly step: Step;
  readonly snapshot: readonly unknown[];
  /** The digest of the state before the step, including its order. */
  readonly from: Digest;
  readonly outcome: Outcome;
  /** The timer that ran last, if any. */
  readonly timer: string | null;
}

/** Trials are kept for the other members, which mostly take the same step soon. */
const KEPT_TRIALS = 128;
/** In one step. A timer that stays due runs far more often before the machine gives up. */
const CHECKED_TIMER_RUNS = 1_000;
/**
 * Results that look like a new state, before a machine that never changed is taken for a reducer.
 */
const RETURNED_STATES = 5;

/** With sampled checks: the further steps of an operation that are compared between hosts. */
const HOST_TRIALS = 100;

/**
 * What `state()` returned in the first run of this thread. An object that it shares would otherwise
 * begin later runs as an earlier one left it, and be found by its consequences only.
 */
const initialStates = new WeakMap<Spec, object>();

export class Reference {
  /** The definition, watched. */
  readonly spec: Spec;
  /** After a step that failed here, before any member took it: the machine as it left it. */
  failed: DefinedMachine | null = null;
  /** The size of the state in the latest trial. */
  stateBytes = 0;
  /**
   * In an upgrade the order of keys and entries does not count, since `migrate` seldom keeps it.
   */
  readonly #isUpgrade: boolean;
  readonly #given: Spec;
  readonly #watch: Watch;
  /** For operations that have used the time zone or the locale: the trials that they still get. */
  readonly #suspects = new Map<string, number>();
  readonly #trials = new Map<string, Trial>();
  /** The latest trial of each operation. */
  readonly #latest = new Map<string, Trial>();
  #machine: DefinedMachine | null = null;
  /** With sampled checks: takes every step of the log, for the invariants. */
  #follower: DefinedMachine | null = null;
  #initial: object = {};
  /** Null while the machine starts. */
  #step: Step | null = null;
  #timer: string | null = null;
  #timerRuns = 0;
  /** Commands that returned another state. Null once a step has changed the state in place. */
  #returnedStates: number | null = 0;

  constructor(spec: Spec, watch: Watch, isUpgrade: boolean) {
    this.spec = watch.of(spec);
    this.#given = spec;
    this.#watch = watch;
    this.#isUpgrade = isUpgrade;
  }

  /** Creates a machine of the current version. Like all methods, it throws MachineFailure. */
  create(spec = this.spec): DefinedMachine {
    this.#begin(null);
    return this.guarded(() => {
      if (this.#machine === null) {
        this.#machine = new DefinedMachine(this.#withInvariants(copyOf));
        this.#initial = initialStates.get(this.#given) ?? copyOf(this.#machine.state);
        initialStates.set(this.#given, this.#initial);
        this.#assertInvariants(this.#initial, copyOf);
        if (this.#watch.local > 0)
          this.#assertSameOnHosts(() => this.outcomeOf(new DefinedMachine(this.spec), null));
      }
      return this.#createInitial(spec);
    });
  }

  /** Checks the initial state of the earlier version, after its conversion. */
  assertInitial(converted: DefinedMachine): void {
    const initial = this.create();
    if (isSame(this.digestOf(initial), this.digestOf(converted))) return;
    this.fail(findings.changedInitialState(this.#stateDifference(initial.state, converted.state)));
  }

  digestOf(machine: DefinedMachine): Digest {
    const digest = machine.digest();
    return this.#isUpgrade ? digestOfState(sorted(machine.state, 'everything')) : digest;
  }

  outcomeOf(machine: DefinedMachine, answer: Answer | null): Outcome {
    const digest = this.digestOf(machine);
    return { answer: this.#comparable(answer), state: machine.state, digest };
  }

  /** Members compare the bytes of their answers. */
  #comparable(answer: Answer | null): Answer | null {
    if (answer === null || !this.#isUpgrade) return answer;
    const returned = decodeAnswer(answer);
    const ordered =
      returned instanceof Rejection
        ? new Rejection(returned.code, sorted(returned.details, 'keys'))
        : sorted(returned, 'keys');
    return encodeAnswer(ordered);
  }

  /** Lets a member's machine take a step that is not checked, and returns its answer. */
  unchecked(step: Step, machine: DefinedMachine, isEarlier: boolean): Answer | null {
    this.#begin(step);
    const { local } = this.#watch;
    const answer = this.guarded(() => takeStep(machine, step), isEarlier);
    if (this.#watch.local > local && !this.#suspects.has(nameOf(step))) {
      this.#suspects.set(nameOf(step), HOST_TRIALS);
    }
    return this.#comparable(answer);
  }

  /** Whether a step is to be checked although the sampler has not chosen it. */
  suspects(step: Step): boolean {
    const left = this.#suspects.get(nameOf(step)) ?? 0;
    if (left > 0) this.#suspects.set(nameOf(step), left - 1);
    return left > 0;
  }

  /**
   * Checks the invariants after the next step of the log, without copying the state. They may
   * change it, so whatever fails here is only a reason to run every check.
   */
  follow(step: Step): void {
    if (this.spec.invariants.size === 0) return;
    this.#begin(step);
    try {
      this.#follower ??= new DefinedMachine(this.#withInvariants((state) => state));
      this.#follower.onTime(step.time);
      takeStep(this.#follower, step);
    } catch (thrown) {
      const operation = this.#running();
      this.fail(['MACHINE.invariant', { problem: String(thrown), operation }]);
    }
  }

  /**
   * Checks a step of a member, which `take` carries out. `member` holds its state in the current
   * version, whose digest is `digest`.
   */
  check(
    step: Step,
    { member, digest, isEarlier }: { member: DefinedMachine; digest: Digest; isEarlier: boolean },
    take: () => Outcome,
  ): Outcome {
    const from = member.digest();
    const key = `${digest.hi} ${digest.lo} ${step.time} ${step.kind} ${'request' in step && step.request}`;
    const trial = this.#trials.get(key) ?? this.#try(key, step, member);

    this.#begin(step, trial.timer);
    const outcome = this.guarded(take, isEarlier);
    const difference = this.#difference(trial.outcome, outcome);
    if (difference === null) return outcome;

    // The result of a toggle is the same at every second repetition.
    this.#assertRepeatable(trial);
    this.#assertRepeatable(trial);
    this.guarded(() => this.#createInitial());
    const operation = this.#running();
    if (isEarlier) this.fail(findings.changedMeaning(operation, step.kind, difference));
    if (!isSame(from, trial.from)) this.fail(findings.changedOrder(operation, difference));
    this.fail(findings.lostBySnapshot(operation, difference));
  }

  /** Runs code of the user, and blames what it throws on the current step. */
  guarded<T>(action: () => T, isEarlier = false): T {
    try {
      return action();
    } catch (thrown) {
      if (thrown instanceof MachineFailure) throw thrown;
      const version = isEarlier ? ' of the earlier version' : '';
      const { failedTimer } = this.#watch;
      if (failedTimer !== null)
        this.fail(findings.thrownByDeadline(failedTimer, this.#running() + version, thrown));
      const canReject = this.#timer === null && this.#step !== null && 'request' in this.#step;
      this.fail(findings.thrownBy(this.#running() + version, thrown, canReject));
    }
  }

  fail([check, finding]: findings.Found): never {
    throw new MachineFailure(this.#step?.index ?? 0, check, finding);
  }

  #createInitial(spec = this.spec): DefinedMachine {
    const machine = new DefinedMachine(spec);
    if (machine.state === this.#machine!.state) this.fail(findings.sharedInitialState(null));
    if (isSame(machine.digest(), digestOfState(this.#initial))) return machine;
    this.fail(findings.sharedInitialState(firstDifference('state', this.#initial, machine.state)));
  }

  #try(key: string, step: Step, member: DefinedMachine): Trial {
    // An earlier step of this kind gets another outcome by now if it reads what others have
    // written.
    const name = nameOf(step);
    const earlier = this.#latest.get(name);
    if (earlier !== undefined)
      this.#assertRepeatable({ ...earlier, step: { ...earlier.step, index: step.index } });

    const snapshot = snapshotOf(member);
    this.stateBytes = member.size();
    this.failed = this.#machine;
    const { local } = this.#watch;
    const outcome = this.#take(step, snapshot);
    const trial = { step, snapshot, from: member.digest(), outcome, timer: this.#timer };
    const code = outcome.answer?.[1];
    if (step.kind === 'query' || code !== undefined) this.#assertUnchanged(member, code);
    else this.#assertChangesInPlace(trial);
    if (this.#watch.local > local) this.#assertSameOnHosts(() => this.#take(step, snapshot));
    this.failed = null;

    this.#latest.set(name, trial);
    this.#trials.set(key, trial);
    if (this.#trials.size > KEPT_TRIALS) this.#trials.delete(this.#trials.keys().next().value!);
    return trial;
  }

  #take(step: Step, snapshot: readonly unknown[]): Outcome {
    const machine = this.#machine!;
    this.#begin(step);
    return this.guarded(() => {
      machine.restore(snapshot);
      return this.outcomeOf(machine, takeStep(machine, step));
    });
  }

  #assertRepeatable({ step, snapshot, outcome }: Trial): void {
    const difference = this.#difference(outcome, this.#take(step, snapshot));
    if (difference !== null) this.fail(findings.notRepeatable(this.#running(), difference));
  }

  #assertSameOnHosts(take: () => Outcome): void {
    const [usual, ...others] = HOSTS;
    const expected = take();
    for (const host of others) {
      const difference = this.#difference(expected, onHost(host, take));
      if (difference === null) continue;
      // Module state, too, makes a repetition differ.
      const repeated = this.#difference(expected, take());
      if (repeated !== null) this.fail(findings.notRepeatable(this.#running(), repeated));
      this.fail(findings.differsBetweenHosts(this.#running(), difference, [usual, host]));
    }
  }

  #assertUnchanged(member: DefinedMachine, code: string | undefined): void {
    const machine = this.#machine!;
    if (isSame(machine.digest(), member.digest())) return;

    const operation = this.#running(null);
    if (isSame(machine.digest(), digestOfState(member.state))) {
      this.guarded(() => this.#createInitial());
      this.fail(findings.changedMeanwhile(operation));
    }
    const change = firstDifference('state', member.state, machine.state);
    if (this.#step!.kind === 'query') this.fail(findings.changedByQuery(operation, change));
    this.fail(findings.changedByRejection(operation, code!, change));
  }

  /** A reducer breaks no other rule: its state stays the initial one. */
  #assertChangesInPlace({ from, outcome: { answer, state } }: Trial): void {
    if (this.#returnedStates === null) return;
    if (!isSame(from, this.#machine!.digest()) || !isSame(from, digestOfState(this.#initial))) {
      this.#returnedStates = null;
      return;
    }

    const result = answer === null ? null : decodeAnswer(answer);
    if (!hasSameKeys(state, result) || isSame(from, digestOfState(result))) return;
    this.#returnedStates += 1;
    if (this.#returnedStates < RETURNED_STATES) return;
    this.fail(findings.returnedState(this.#running(null), firstDifference('state', state, result)));
  }

  #difference(expected: Outcome, actual: Outcome): Difference | null {
    if (!isSameAnswer(expected.answer, actual.answer)) {
      const [one, other] = [expected, actual].map(({ answer }) => decodeAnswer(answer));
      return { path: findings.RESULT, expected: showReturned(one), actual: showReturned(other) };
    }
    if (isSame(expected.digest, actual.digest)) return null;
    return this.#stateDifference(expected.state, actual.state);
  }

  #stateDifference(...states: [object, object]): Difference {
    const [one, other] = this.#isUpgrade
      ? states.map((state) => sorted(state, 'everything'))
      : states;
    return firstDifference('state', one, other);
  }

  #begin(step: Step | null, timer: string | null = null): void {
    this.#step = step;
    this.#timer = timer;
    this.#timerRuns = 0;
    this.#watch.failedTimer = null;
  }

  #running(timer = this.#timer): string {
    const step = this.#step;
    if (timer !== null) return `the timer ${timer}`;
    if (step === null) return 'state()';
    return step.kind === 'timers' ? `the time ${step.time}` : showRequest(step.request);
  }

  #withInvariants(copy: (state: object) => object): Spec {
    const commands = Array.from(this.spec.commands, ([name, command]) => {
      const run: Operation['run'] = (state, input, context) => {
        const returned = command.run(state, input, context);
        if (!(returned instanceof Rejection)) this.#assertInvariants(state, copy);
        return returned;
      };
      return [name, { ...command, run }] as const;
    });
    const timers = Array.from(this.spec.timers, ([name, timer]) => {
      const run: typeof timer.run = (state, context) => {
        this.#timer = name;
        timer.run(state, context);
        this.#timerRuns += 1;
        if (this.#timerRuns <= CHECKED_TIMER_RUNS) this.#assertInvariants(state, copy);
      };
      return [name, { ...timer, run }] as const;
    });
    return { ...this.spec, commands: new Map(commands), timers: new Map(timers) };
  }

  #assertInvariants(state: object, copy: (state: object) => object): void {
    if (this.spec.invariants.size === 0) return;
    // Members do not run invariants, so one that sorts a list must not change the state.
    const given = copy(state);
    for (const [name, holds] of this.spec.invariants) {
      let returned: unknown;
      try {
        returned = this.#watch.invariant(name, () => holds(given));
      } catch (thrown) {
        this.fail(findings.thrownBy(`the invariant "${name}" after ${this.#running()}`, thrown));
      }
      if (!returned) this.fail(findings.brokenInvariant(this.#running(), name, state, returned));
    }
  }
}

export function takeStep(machine: DefinedMachine, step: Step): Answer | null {
  if (step.kind === 'command') return machine.apply(step.request, step);
  if (step.kind === 'query') return machine.query(step.request, step);
  machine.onTime(step.time);
  return null;
}

export function snapshotOf(machine: Pick<DefinedMachine, 'snapshot'>): unknown[] {
  return [...{ [Symbol.iterator]: () => machine.snapshot() }];
}

const nameOf = (step: Step): string => (step.kind === 'timers' ? '' : step.request[0]);

const isSame = (one: Digest, other: Digest): boolean => one.hi === other.hi && one.lo === other.lo;

function hasSameKeys(state: object, result: unknown): result is object {
  if (typeof result !== 'object' || result === null) return false;
  const [own, other] = [state, result].map((one) => Object.keys(one).sort().join());
  return own !== '' && own === other;
}

function isSameAnswer(one: Answer | null, other: Answer | null): boolean {
  if (one === null || other === null) return one === other;
  return one[1] === other[1] && Buffer.compare(one[0], other[0]) === 0;
}
