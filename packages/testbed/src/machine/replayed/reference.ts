/**
 * The reference is an extra instance of the machine's current version. Before a member takes a
 * step, the reference restores that member's snapshot and takes the same step. A bug in the step
 * itself appears here immediately. A dependence on anything but the state appears when the member
 * then gets a different outcome.
 *
 * The reference makes no verdicts. It reports what happened to the checks in ../checks/checks.ts.
 */

import { firstDifferingPart, type Host, onHost, snapshotOf } from '../../../../../sim/src/index.ts';
import type { Digest } from '../../../../codec/src/index.ts';
import {
  type Answer,
  DefinedMachine,
  decodeAnswer,
  digestOfState,
  type Spec,
} from '../../../../machine/src/index.ts';
import type { Checker } from '../checks/checker.ts';
import type { ReferenceStep, Start, Taken } from '../checks/hooks.ts';
import {
  handlerOf,
  isSameAnswer,
  isSameDigest,
  type MachineStep,
  type Outcome,
  type Outcomes,
  restored,
  stepText,
  takeStep,
} from '../step.ts';

/** A member before a step. */
export interface Before {
  /** This machine holds the member's state, converted to the current version. */
  readonly machine: DefinedMachine;
  /** The digest of the member's last outcome. */
  readonly digest: Digest;
  readonly isEarlier: boolean;
}

export type OnAnswer = (answer: Answer | null) => void;

interface Initial {
  readonly outcome: Outcome;
  /** The digest of the state, including its order. */
  readonly exact: Digest;
}

interface CachedStep extends ReferenceStep {
  /** The digest of the state before the step, including its order. */
  readonly from: Digest;
  readonly outcome: Outcome;
  /** The timer that ran last, if any. */
  readonly timer: string | null;
}

/** Steps are cached for the other members, which usually take the same step soon afterwards. */
const CACHED_STEPS = 128;

/**
 * Caches what `state()` returned in this thread's first run. If `state()` returns a shared object,
 * later runs would otherwise start from a mutated baseline, and report only the consequences.
 */
const initialStates = new WeakMap<Spec, object>();

/** All methods throw MachineFailure when a check fails. */
export class Reference {
  /** The definition, wrapped by `Watch`. */
  readonly spec: Spec;
  /** If a step has failed on the reference, this is the machine as that step left it. */
  failed: DefinedMachine | null = null;
  readonly #given: Spec;
  readonly #checker: Checker;
  readonly #outcomes: Outcomes;
  /** The cached steps, keyed by the state's digest and the step. */
  readonly #cache = new Map<string, CachedStep>();
  /** The latest step of each operation. */
  readonly #latest = new Map<string, CachedStep>();
  /** These are set when the first member starts, so that a failure is attributed to that member. */
  #machine!: DefinedMachine;
  #initial!: Initial;

  constructor(spec: Spec, checker: Checker, outcomes: Outcomes) {
    this.spec = checker.watch.of(spec);
    this.#given = spec;
    this.#checker = checker;
    this.#outcomes = outcomes;
  }

  /** Creates a member's machine of the current version, and checks its initial state. */
  create(spec: Spec): DefinedMachine {
    this.#checker.index = 0;
    this.#initial ??= this.#startItself();
    const { local } = this.#checker.watch;
    const machine = this.#newMachine(spec);
    this.#checker.call(
      'onStart',
      this.#startOf(machine, { usesHost: this.#checker.watch.local > local }),
    );
    return machine;
  }

  /** Checks the initial state of the earlier version, after its conversion. */
  checkConverted(machine: DefinedMachine): void {
    this.#checker.call('onStart', this.#startOf(machine, { isEarlier: true }));
  }

  /**
   * Compares a member's step, which `take` executes, with the reference machine. If the member and
   * the reference give the same answer, `onAnswer` receives that answer. This happens even if the
   * step then throws for a bug that the config lists as `known`.
   */
  check(step: MachineStep, before: Before, take: () => Outcome, onAnswer: OnAnswer): Outcome {
    let outcome!: Outcome;
    this.#checker.together(() => {
      outcome = this.#compare(step, before, take, onAnswer);
    });
    return outcome;
  }

  #compare(
    step: MachineStep,
    { machine, digest, isEarlier }: Before,
    take: () => Outcome,
    onAnswer: OnAnswer,
  ): Outcome {
    const checker = this.#checker;
    checker.index = step.index;
    const from = machine.digest();
    const key = `${digest.hi} ${digest.lo} ${step.time} ${step.kind} ${'request' in step && step.request}`;
    const reference = this.#cache.get(key) ?? this.#try(key, step, machine);

    checker.begin(step, reference.timer);
    let outcome = checker.guarded(take, isEarlier);
    if (checker.holdsFinding) {
      // Recompute the digest. The member caches it across a query, but a faulty query may have
      // changed the state.
      const { state, answer } = outcome;
      const fresh = { state, digest: () => digestOfState(state) };
      outcome = checker.guarded(() => this.#outcomes.of(fresh, answer), isEarlier);
    }
    const difference = this.#outcomes.difference(reference.outcome, outcome);
    if (difference === null || isSameAnswer(reference.outcome.answer, outcome.answer))
      onAnswer(outcome.answer);
    if (difference !== null) {
      const isReordered = !isSameDigest(from, reference.from);
      checker.call('onMismatch', { reference, difference, isEarlier, isReordered });
    }
    return outcome;
  }

  #try(key: string, step: MachineStep, member: DefinedMachine): CachedStep {
    const previous = this.#latest.get(handlerOf(step));
    if (previous !== undefined) this.#checker.call('beforeStep', previous);

    this.failed = this.#machine;
    const reference = this.#referenceStep(step, member);
    this.#checker.call('afterStep', this.#takenOf(step, reference, member));
    this.failed = null;

    this.#latest.set(handlerOf(step), reference);
    this.#cache.set(key, reference);
    if (this.#cache.size > CACHED_STEPS) this.#cache.delete(this.#cache.keys().next().value!);
    return reference;
  }

  /** Takes a step from the member's state. */
  #referenceStep(step: MachineStep, member: DefinedMachine): CachedStep {
    const snapshot = snapshotOf(member);
    const take = (): Outcome => {
      this.#checker.begin(step);
      return this.#checker.guarded(() => {
        this.#machine.restore(snapshot);
        return this.#outcomes.of(this.#machine, takeStep(this.#machine, step));
      });
    };

    const { local } = this.#checker.watch;
    const outcome = take();
    const { timer } = this.#checker;
    return {
      kind: step.kind,
      from: member.digest(),
      outcome,
      timer,
      usesHost: this.#checker.watch.local > local,
      operation: () => stepText(step, timer),
      repeat: (host) => this.#outcomes.difference(outcome, on(host, take)),
      restart: () => this.#startOf(this.#newMachine(this.spec)),
    };
  }

  #takenOf(step: MachineStep, reference: CachedStep, member: DefinedMachine): Taken {
    const { answer, state } = reference.outcome;
    const after = this.#machine.digest();
    const isChanged = !isSameDigest(reference.from, after);
    return {
      reference,
      run: this,
      operation: () => stepText(step),
      rejection: answer?.[1],
      result: () => answer && decodeAnswer(answer),
      state,
      isInitial: !isChanged && isSameDigest(after, this.#initial.exact),
      isChanged,
      // The digest is recomputed, since the member's cached one dates from its last step.
      change: () =>
        isSameDigest(after, digestOfState(member.state))
          ? null
          : firstDifferingPart('state', member.state, state),
    };
  }

  #startItself(): Initial {
    this.#machine = this.#newMachine(this.#checker.withStateChecks(this.spec, 'copy'));
    return this.#checker.guarded(() => {
      const state = initialStates.get(this.#given) ?? restored(this.#machine.state);
      initialStates.set(this.#given, state);
      this.#checker.checkState(this.spec, state, 'copy');
      const exact = digestOfState(state);
      return { outcome: this.#outcomes.of({ state, digest: () => exact }, null), exact };
    });
  }

  #newMachine(spec: Spec): DefinedMachine {
    this.#checker.begin(null);
    return this.#checker.guarded(() => new DefinedMachine(spec));
  }

  #startOf(machine: DefinedMachine, { usesHost = false, isEarlier = false } = {}): Start {
    const compare = (one: DefinedMachine): Start['difference'] => {
      const outcome = this.#checker.guarded(() => this.#outcomes.of(one, null));
      return this.#outcomes.difference(this.#initial.outcome, outcome);
    };
    return {
      difference: compare(machine),
      isShared: machine.state === this.#machine.state,
      isEarlier,
      usesHost,
      operation: () => stepText(null),
      repeat: (host) => compare(on(host, () => this.#newMachine(this.spec))),
    };
  }
}

function on<T>(host: Host | undefined, action: () => T): T {
  return host === undefined ? action() : onHost(host, action);
}
