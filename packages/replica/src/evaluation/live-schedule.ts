/** Decides when a member runs its live queries, and ends them if it cannot keep them current. */
import type { LiveQueries } from '../contract/evaluation.ts';
import type { Member } from '../member.ts';
import { CommitProbe } from './commit-probe.ts';
import { proposeTick } from './tick.ts';

interface Conditions {
  /** Whether the member has its rows, and the budget for the user's code is not exhausted. */
  mayRun(): boolean;
  /** Whether its version of the machine answers queries. */
  canServe(): boolean;
  isDateOld(maxAge: number): boolean;
}

/** How often the time is brought up to date for live queries that read it, in ms. */
const TIME_INTERVAL = 1000;

export class LiveSchedule {
  readonly #member: Member;
  readonly #live: LiveQueries;
  readonly #conditions: Conditions;
  readonly #probe: CommitProbe;
  /** On the local clock. */
  #notBefore = 0;
  #timeAt = 0;
  #leaderlessSince = Infinity;
  #tickId = 0;

  constructor(member: Member, live: LiveQueries, conditions: Conditions) {
    this.#member = member;
    this.#live = live;
    this.#conditions = conditions;
    this.#probe = new CommitProbe(member);
  }

  get dueAt(): number {
    return this.#live.size === 0
      ? Infinity
      : Math.min(this.#runAt, this.#tickAt, this.#probe.dueAt);
  }

  get #runAt(): number {
    const isDue = this.#live.isDue(this.#member.state.index) && this.#conditions.mayRun();
    return isDue && this.#conditions.canServe() ? this.#notBefore : Infinity;
  }

  get #tickAt(): number {
    return this.#live.readsTime && this.#tickId === 0 ? this.#timeAt : Infinity;
  }

  get isDue(): boolean {
    return this.#live.size > 0 && this.#runAt <= this.#member.now;
  }

  run(budget: number): void {
    const { state, now } = this.#member;
    const milliseconds = this.#live.run(state.index, budget);
    // Live queries get at most half of the member's time.
    this.#notBefore =
      now + Math.max(Math.floor(2 * milliseconds), Number(this.#live.isDue(state.index)));
  }

  runDue(at: number): void {
    const member = this.#member;
    if (this.#live.size === 0) return;
    if (this.#probe.dueAt <= at) this.#probe.send(at);
    if (this.#tickAt > at) return;
    this.#timeAt = at + TIME_INTERVAL;
    if (this.#conditions.isDateOld(TIME_INTERVAL / 10)) this.#tickId = proposeTick(member, at);
  }

  /**
   * A member that is cut off, or whose disk is full, would leave its subscribers silently stale.
   */
  afterInput(): void {
    const { raft, state, now, config } = this.#member;
    this.#leaderlessSince = raft.leader === 0 ? Math.min(this.#leaderlessSince, now) : Infinity;
    if (this.#live.size === 0) return;
    const isCutOff =
      this.#probe.takeFailure() || now - this.#leaderlessSince >= config.electionTimeoutMin;
    if (isCutOff || state.disk?.isRefused || !this.#conditions.canServe()) state.watches.loseAll();
  }

  /** Ends a request to the core, and returns whether it came from here. */
  ended(id: number, isRefused: boolean): boolean {
    if (id !== this.#tickId) return this.#probe.ended(id, isRefused);
    this.#tickId = 0;
    return true;
  }
}
