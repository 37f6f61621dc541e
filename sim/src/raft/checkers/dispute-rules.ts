/**
 * Checks that the manual's advice ends a dispute (S23.dispute-ends): start the voter that is down,
 * or accept one state. It also checks that each member has saved its state by then. This needs
 * healthy links and disks, so only runs whose faults are those of such a story are checked.
 */
import type { Index, MemberId } from '../../../../packages/core/src/index.ts';
import type { MemberView, Observer } from '../../plan/observer.ts';
import type { FaultPlan } from '../../plan/plan.ts';
import { seconds } from '../../properties/rule.ts';
import { EventKind } from '../../time/choices.ts';
import type { Micros } from '../../time/clock.ts';
import { BOUNDS } from '../../violations/bounds.ts';
import { msg, ref } from '../../violations/text.ts';
import { violated } from '../../violations/violation.ts';
import type { SimMember } from '../member.ts';
import type { World } from '../world.ts';
import { hasSoundSettings } from './sound-plan.ts';

const HARMLESS: readonly string[] = ['accept-state', 'crash', 'own', 'snapshot', 'transfer'];
const POLL: Micros = 250_000;
const ALLOWED: Micros = BOUNDS.disputeSeconds * 1_000_000;

const isDivergence = ({ fault, parameters }: FaultPlan): boolean =>
  fault === 'wrong-state' && parameters.kind === 'diverged';

export class DisputeRules implements Observer {
  readonly #world: World;
  /** The last index that each member has applied, in any boot. */
  readonly #applied: Index[] = [];
  /** When each disputed member began to report it, and its applied index then. */
  readonly #disputes = new Map<MemberId, { since: Micros; applied: Index }>();
  /** Since when the operator has done all that the manual advises. */
  #advisedAt: Micros = Infinity;
  #isEnded = false;

  static of(world: World): DisputeRules | null {
    const { faults } = world.plan;
    const isStory =
      faults.some(isDivergence) &&
      faults.every((planned) => isDivergence(planned) || HARMLESS.includes(planned.fault));
    const isChecked = world.rules?.includes('S23') ?? true;
    return isChecked && isStory && hasSoundSettings(world.plan) ? new DisputeRules(world) : null;
  }

  private constructor(world: World) {
    this.#world = world;
    world.schedule(POLL, EventKind.Later, 0, () => this.#poll());
  }

  onApply({ id }: MemberView, { index }: { readonly index: Index }): void {
    this.#applied[id] = Math.max(this.#applied[id] ?? 0, index);
  }

  onStep({ id }: MemberView): void {
    const { replica } = this.#world.member(id);
    if (replica === null) return;
    if (replica.dispute === null) this.#disputes.delete(id);
    else if (!this.#disputes.has(id))
      this.#disputes.set(id, { since: this.#world.now, applied: replica.appliedIndex });
  }

  onLiveness(): void {
    this.#isEnded = true;
  }

  #poll(): void {
    const world = this.#world;
    if (this.#isEnded || world.now > world.plan.duration) return;
    world.schedule(POLL, EventKind.Later, 0, () => this.#poll());
    const voters = world.committedConfiguration.members
      .filter(({ role }) => role === 'voter')
      .map(({ id }) => world.member(id));
    const isMajority = ({ length }: readonly SimMember[]): boolean => 2 * length > voters.length;
    const running = voters.filter(({ isRunning, stopping }) => isRunning && stopping === null);
    if (isMajority(running)) for (const member of running) this.#checkSaved(member);

    const advice = this.#advice(running, isMajority);
    const isServed = isMajority(running.filter(({ replica }) => replica!.whyWrong === null));
    this.#advisedAt = advice === null || isServed ? Infinity : Math.min(this.#advisedAt, world.now);
    if (world.now - this.#advisedAt <= ALLOWED) return;
    throw violated(
      'S23.dispute-ends',
      msg`no majority of the voters serves again, although ${advice!} for ${seconds(ALLOWED)}`,
    );
  }

  /** Says which advice has been followed, or returns null. */
  #advice(
    running: readonly SimMember[],
    isMajority: (some: readonly SimMember[]) => boolean,
  ): string | null {
    const accepted = this.#world.members.filter(({ checks }) => checks.wrongState.isAccepted);
    if (accepted.length > 0) {
      const isChosen = accepted.length === 1 && running.includes(accepted[0]!);
      return isChosen && isMajority(running) ? 'one state has been accepted' : null;
    }
    // A voter cannot catch up if the others had dropped the entries that it lacks before the dispute.
    const disputed = Array.from(this.#disputes.keys(), (id) => this.#world.member(id));
    const compacted = Math.max(0, ...disputed.map(({ checks }) => checks.wrongState.compacted));
    const able = running.filter(({ id }) => (this.#applied[id] ?? 0) >= compacted);
    const byState = Map.groupBy(able, ({ checks }) => checks.wrongState.salt);
    return [...byState.values()].some(isMajority) ? 'a majority with one state has run' : null;
  }

  #checkSaved(member: SimMember): void {
    const dispute = this.#disputes.get(member.id);
    const { machine, hasTables, raft, startedAt } = member;
    if (dispute === undefined || machine!.isKeyValueStore || hasTables) return;
    const waited = this.#world.now - Math.max(dispute.since, startedAt);
    if (2 * waited <= ALLOWED || (raft!.snapshot?.lastIncludedIndex ?? 0) >= dispute.applied)
      return;
    throw violated(
      'S23.dispute-saved',
      msg`${member} has been in a dispute for ${seconds(waited)}, and has no snapshot of its state at index ${ref.index(dispute.applied)}`,
    );
  }
}
