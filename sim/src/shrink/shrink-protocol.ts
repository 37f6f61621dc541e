/**
 * Stage two of shrinking for a user's protocol: its run is recorded as steps, and steps are removed
 * while the same rule still fails. Removing a step loses a message or delays a member, so this
 * stage needs a protocol that tolerates both.
 */

import type { RunResult } from '../engine/result.ts';
import type { Plan } from '../plan/plan.ts';
import type { Invocation } from '../protocol/early-observer.ts';
import { classesFor } from '../protocol/fault-classes.ts';
import type { Protocol } from '../protocol/protocol.ts';
import { formatProtocolStep, hasText } from '../protocol/schedule/step.ts';
import { ProtocolSystem } from '../protocol/system.ts';
import { Run } from '../run/run.ts';
import { derived } from '../scenario/plan-common.ts';
import { withSchedule } from '../scenario/plan-schedule.ts';
import { setRunTraps } from '../time/ambient.ts';
import { isSame } from '../values/compare.ts';
import { ddmin } from './ddmin.ts';
import {
  FEW_STEPS,
  groupEdits,
  joinWaits,
  moves,
  pairsAndRanges,
  renumbered,
  type Steps,
  smallerClusters,
} from './protocol-edits.ts';
import { protocolStepsOf } from './protocol-steps-of-run.ts';
import { type Failure, isFailure } from './same-failure.ts';
import type { ShrinkBudget } from './shrink-plan.ts';
import type { ScheduleShrink } from './shrink-steps.ts';

/** Returns null if the failure cannot be written as steps. */
export function shrinkProtocol(
  plan: Plan,
  protocol: Protocol,
  failure: Failure,
  budget: ShrinkBudget,
): ScheduleShrink | null {
  const classes = classesFor(protocol);
  if (!classes.has('pause') || !classes.has('drop') || budget.runs < 2) return null;
  // Setting the traps for each run would cost more than a short run does.
  const removeTraps = setRunTraps(true);
  try {
    const { search: _, ...idle } = withSchedule(plan, []);
    const shrink = (keepsHeal: boolean): ScheduleShrink | null => {
      const recorded = protocolStepsOf(plan, protocol, keepsHeal);
      if (!recorded.every(hasText)) return null;
      return new Search(protocol, failure, budget, idle, recorded).shrink();
    };
    // First try to list every step of the run's fault-free end, so that those can be shrunk too.
    // Only if that fails, keep the single step `heal`, which stands for all of them.
    return shrink(false) ?? shrink(true);
  } finally {
    removeTraps();
  }
}

class Search {
  readonly #protocol: Protocol;
  readonly #failure: Failure;
  readonly #budget: ShrinkBudget;
  /** Whether clients choose their operations by the answers to earlier ones. */
  readonly #clientsLearn: boolean;
  #plan: Plan;
  #steps: Steps;
  #operations: readonly Invocation[] | null = null;
  /** The recording was the first run. */
  #runs = 1;
  #isSpent = false;

  constructor(
    protocol: Protocol,
    failure: Failure,
    budget: ShrinkBudget,
    plan: Plan,
    steps: Steps,
  ) {
    this.#protocol = protocol;
    this.#failure = failure;
    this.#budget = budget;
    this.#clientsLearn = protocol.workload?.(0).learn !== undefined;
    this.#plan = plan;
    this.#steps = steps;
  }

  shrink(): ScheduleShrink | null {
    const before = this.#steps.length;
    if (!this.#take(this.#steps, this.#plan, 0)) return null;
    for (let length = Infinity; this.#steps.length < length && !this.#isSpent; ) {
      length = this.#steps.length;
      for (const edit of groupEdits(this.#steps)) this.#take(edit(this.#steps));
      this.#fewerMembers();
      this.#removeSteps(({ step }) => step === 'request');
      this.#removeSteps(({ step }) => step !== 'wait');
      this.#removeSteps(({ step }) => step === 'wait');
      while (this.#takeFirst(moves(this.#steps)));
      if (this.#steps.length === length && length <= FEW_STEPS)
        this.#takeFirst(pairsAndRanges(this.#steps));
    }
    this.#roundNumbers();
    this.#simplifyIds();
    return {
      plan: this.#best(),
      before,
      steps: this.#steps.length,
      runs: this.#runs,
      finished: !this.#isSpent,
    };
  }

  #best(): Plan {
    return { ...this.#plan, schedule: this.#steps.map(formatProtocolStep) };
  }

  #removeSteps(isCandidate: (step: Steps[number]) => boolean): void {
    ddmin(
      this.#steps.filter(isCandidate).map(({ id }) => id),
      (ids) => {
        if (this.#isSpent) return false;
        const kept = new Set(ids);
        const fewer = this.#steps.filter((step) => kept.has(step.id) || !isCandidate(step));
        // Steps that depended on removed ones are gone already.
        return fewer.length === this.#steps.length || this.#take(fewer);
      },
    );
  }

  #fewerMembers(): void {
    const { members } = this.#plan;
    for (const { kept, steps } of smallerClusters(this.#protocol, members.length, this.#steps)) {
      const fewer = kept.map((at, position) => ({ ...members[at]!, name: `n${position + 1}` }));
      if (this.#take(steps, derived({ ...this.#plan, members: fewer }), 0)) return;
    }
  }

  #roundNumbers(): void {
    const members = this.#plan.members.map((one) => ({ ...one, clock: { offset: 0, drift: 0 } }));
    this.#take(this.#steps, derived({ ...this.#plan, members }), 0);
    const rounded = (unit: number): Steps =>
      this.#steps.map((one) =>
        one.step === 'wait' ? { ...one, micros: Math.ceil(one.micros / unit) * unit } : one,
      );
    [100_000, 1_000].some((unit) => this.#take(rounded(unit), this.#plan, 0));
  }

  /**
   * Tries to number the operations from 1 and to remove the plan's `date`. Most failures do not
   * depend on large ids or timestamps, and are easier to read without them.
   */
  #simplifyIds(): void {
    // `#isPossible` looks operations up by their old ids, so turn that check off. It is not needed,
    // since renumbering leaves the operations themselves unchanged.
    this.#operations = null;
    this.#take(renumbered(this.#steps), this.#plan, 0);
    const { date, ...undated } = this.#plan;
    if (date !== undefined) this.#take(this.#steps, undated, 0);
  }

  #takeFirst(candidates: Iterable<Steps>): boolean {
    for (const steps of candidates) if (this.#isSpent || this.#take(steps)) return !this.#isSpent;
    return false;
  }

  /** Accepts a candidate that fails in the same way, with at least `gain` steps fewer. */
  #take(steps: Steps, plan = this.#plan, gain = 1): boolean {
    this.#isSpent ||= this.#runs >= this.#budget.runs || this.#budget.stop?.() === true;
    if (this.#isSpent) return false;
    this.#runs += 1;
    this.#budget.onRun?.();
    const { result, system } = this.#play({ ...plan, schedule: [] }, steps);
    if (!isFailure(this.#failure, result)) return false;
    const performed = joinWaits(system.player!.performed);
    const { operations } = system.clients;
    if (performed.length > this.#steps.length - gain || !this.#isPossible(operations)) return false;

    this.#plan = plan;
    this.#steps = performed;
    this.#operations ??= operations;
    this.#budget.onBest?.(this.#best(), result.events);
    return true;
  }

  #play(plan: Plan, steps: Steps): { result: RunResult; system: ProtocolSystem } {
    const system = new ProtocolSystem(plan, this.#protocol, {}, steps);
    return { result: new Run(plan, { own: this.#protocol }, () => system).toEnd(), system };
  }

  /**
   * A client that releases a lock must first have got it. So each operation of a client that learns
   * needs the last answer that preceded it in the recorded run.
   */
  #isPossible(operations: readonly Invocation[]): boolean {
    const recorded = this.#operations;
    if (!this.#clientsLearn || recorded === null) return true;
    const before = lastAnswers(recorded);
    return [...lastAnswers(operations)].every(([id, answer]) => isSame(answer, before.get(id)));
  }
}

/** By operation: the name and output of the last operation that was answered to its client. */
function lastAnswers(operations: readonly Invocation[]): ReadonlyMap<number, unknown> {
  const byClient = new Map<string, unknown>();
  const answers = new Map<number, unknown>();
  for (const { id, client, f, outcome, output } of operations) {
    answers.set(id, byClient.get(client));
    if (outcome === 'ok') byClient.set(client, [f, output]);
  }
  return answers;
}
