/** The machine of a simulated member, in either version. The reference checks each of its steps. */
import type { Digest } from 'seedraft/codec';
import { type ApplyContext, MemberStopped, type StateMachine } from 'seedraft/replica';
import { DefinedMachine, encodeAnswer, type Request, SnapshotError, type Spec } from '#machine';
import { NEWER_MACHINE } from '#simulator';
import { thrownBy, unreadableSnapshot } from './findings.ts';
import { type Reference, type Step, snapshotOf, takeStep } from './reference.ts';
import { EMPTY_READ } from './workload.ts';

export class CheckedMachine implements StateMachine {
  readonly #reference: Reference;
  readonly #machine: DefinedMachine;
  /**
   * The state in the current version: the machine itself, or a converted copy of an earlier one.
   */
  readonly #current: DefinedMachine;
  /** Of `#current`, so that members of both versions can be compared. A failed step leaves it. */
  #digest: Digest;

  /** `earlier` is the version that this member runs, unless it runs the current one. */
  constructor(reference: Reference, earlier?: Spec) {
    this.#reference = reference;
    this.#current = reference.create();
    this.#machine =
      earlier === undefined
        ? this.#current
        : reference.guarded(() => new DefinedMachine(earlier), true);

    this.#convert();
    this.#digest = reference.digestOf(this.#current);
    if (earlier !== undefined) reference.assertInitial(this.#current);
  }

  get state(): object {
    return (this.#reference.failed ?? this.#current).state;
  }

  apply(command: unknown, { index, time }: ApplyContext): unknown {
    return this.#take({ kind: 'command', request: command as Request, index, time });
  }

  query(query: unknown, { index, time }: Omit<ApplyContext, 'sessionId'>): unknown {
    const request = query as Request;
    if (request[0] === EMPTY_READ.f) return encodeAnswer(null);
    return this.#take({ kind: 'query', request, index, time });
  }

  nextDeadline(): number {
    return this.#machine.nextDeadline();
  }

  onTime(time: number, index: number): void {
    const due = Math.min(this.#machine.nextDeadline(), this.#current.nextDeadline());
    if (due <= time) this.#take({ kind: 'timers', index, time });
  }

  snapshot(): Iterator<unknown> {
    return this.#machine.snapshot();
  }

  restore(chunks: Iterable<unknown>): void {
    try {
      this.#machine.restore(chunks);
    } catch (thrown) {
      if (thrown instanceof SnapshotError) throw new MemberStopped(NEWER_MACHINE, thrown.message);
      throw thrown;
    }
    this.#convert();
    this.#digest = this.#reference.digestOf(this.#current);
  }

  digest(): Digest {
    return this.#digest;
  }

  size(): number {
    return this.#machine.size();
  }

  neverGrows(command: unknown): boolean {
    return this.#machine.neverGrows(command);
  }

  #take(step: Step): unknown {
    const isEarlier = this.#machine !== this.#current;
    const before = { member: this.#current, digest: this.#digest, isEarlier };
    const outcome = this.#reference.check(step, before, () => {
      const answer = takeStep(this.#machine, step);
      this.#convert();
      return this.#reference.outcomeOf(this.#current, answer);
    });
    this.#digest = outcome.digest;
    return outcome.answer;
  }

  #convert(): void {
    if (this.#machine === this.#current) return;
    const snapshot = this.#reference.guarded(() => snapshotOf(this.#machine), true);
    try {
      this.#current.restore(snapshot);
      this.#current.digest();
    } catch (thrown) {
      const isRefused = thrown instanceof SnapshotError;
      this.#reference.fail(
        isRefused ? unreadableSnapshot(thrown.message) : thrownBy('migrate()', thrown),
      );
    }
  }
}
