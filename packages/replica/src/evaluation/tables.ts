/**
 * The part of a member that only a definition with tables has. The loop calls it after each input.
 */
import type { Entry, MemberId, Propose, Receive } from '../../../core/src/index.ts';
import { decodeProposal, TICK } from '../contract/envelope.ts';
import type { Evaluation } from '../contract/evaluation.ts';
import type { About } from '../contract/messages.ts';
import type { MachineInfo } from '../contract/ports.ts';
import { whyWrong } from '../guards/wrong-state.ts';
import type { Member } from '../member.ts';
import { type IndexJump, MIN_JUMP } from '../membership/index-jump.ts';
import type { KnownPeers } from '../membership/known-peers.ts';
import type { RaiseLevel } from '../membership/raise-level.ts';
import type { Snapshots } from '../snapshots/snapshots.ts';
import { Announcements } from './announcements.ts';
import { Budget, type Work } from './budget.ts';
import { Deployment } from './deployment.ts';
import { EffectGrace } from './effect-grace.ts';
import { Evaluator, type Output } from './evaluator.ts';
import { LiveSchedule } from './live-schedule.ts';
import { proposeTick } from './tick.ts';

export interface TablesOptions {
  readonly machine: Evaluation;
  readonly info: MachineInfo;
  readonly peers: KnownPeers;
  readonly snapshots: Snapshots;
  readonly jump: IndexJump;
  readonly raiseLevel: RaiseLevel;
  readonly wallClock: () => number;
  readonly effectGrace: number;
  isFull(): boolean;
  freeBytes(): number;
}

/** The queries whose index has been applied. */
export interface WaitingReads {
  readonly isDue: boolean;
  serve(budget: number): void;
}

/** The least time between two entries for timers and migrations, in ms. */
const TICK_INTERVAL = 10;

export class Tables {
  readonly machine: Evaluation;
  readonly grace: EffectGrace;
  readonly #member: Member;
  readonly #options: TablesOptions;
  readonly #announcements: Announcements;
  readonly #deployment: Deployment;
  readonly #evaluator: Evaluator;
  readonly #live: LiveSchedule;
  readonly #budget: Budget;
  /** The loop sets these three through `connect`. */
  #work!: Work[];
  #reads!: WaitingReads;
  #output!: Output;
  /** While further messages of the same turn follow, the user's code waits for them. */
  #isGathering = false;
  /** Live queries and the dry run wait for a tick, which comes after all entries of a turn. */
  #hasTicked = false;
  /** When effects are due, on the local clock. */
  #effectsAt = Infinity;
  /** When an entry without commands is due, on the local clock; and the id of the one in flight. */
  #tickAt = Infinity;
  #tickId = 0;
  #notBefore = 0;
  /**
   * This is a copy, since a driver asks for announcements outside the loop, which reads the rows.
   */
  #differences: Deployment['differences'] = {};

  constructor(member: Member, options: TablesOptions) {
    const { machine, info, peers, wallClock, isFull } = options;
    this.#member = member;
    this.#options = options;
    this.#announcements = new Announcements(member, peers, wallClock);
    const mayCommit = (): boolean => !member.raft.isDiskFull && this.#dateForEffects() !== null;
    this.grace = new EffectGrace(member, () => machine.effects, mayCommit, options.effectGrace);
    this.#deployment = new Deployment(
      member,
      machine,
      info.version,
      this.#announcements,
      this.grace,
    );
    this.machine = machine;
    this.#budget = new Budget(member.config, machine);
    this.#evaluator = new Evaluator(member, machine, this.#budget, {
      date: () => this.#dateToEvaluate(),
      isFull,
      freeBytes: options.freeBytes,
      isRestored: () => this.#isRestored,
      keepsUnique: () => this.#deployment.keepsUnique,
    });
    this.#live = new LiveSchedule(member, machine.live, {
      mayRun: () => this.#hasRows && !this.#budget.isSpent,
      canServe: () => this.whyNoQueries === null,
      isDateOld: (maxAge) => !options.jump.isPending && this.isDateOld(maxAge),
    });
    peers.setMachine(info, () => ({
      date: Math.max(0, Math.floor(wallClock())),
      isReady: this.#hasRows && this.#deployment.hasPassed,
      declared: machine.indexes.declared,
      ...this.#differences,
    }));
  }

  connect(output: Output, reads: WaitingReads): void {
    const budget = this.#budget;
    this.#output = output;
    this.#reads = reads;
    this.#work = [
      { isDue: () => this.#evaluator.isDue, run: () => this.#evaluator.run(output) },
      { isDue: () => reads.isDue, run: () => this.#afterCheck((left) => reads.serve(left)) },
      {
        isDue: () => this.#hasTicked && this.#live.isDue,
        run: () => this.#afterCheck((left) => this.#live.run(left)),
      },
      {
        isDue: () => this.#hasTicked && this.#dryRunAt <= this.#member.now,
        run: () => this.#deployment.continueDryRun(budget.left),
      },
    ];
  }

  /**
   * The loop calls this when it has no further input, so that as much as possible runs together.
   */
  runUserCode(): void {
    if (this.#isGathering) return;
    const { now, raft } = this.#member;
    const hasRun = this.#budget.spendOn(this.#work, now);
    this.#hasTicked = false;
    // A tick that the core has just refused frees its reads, whose turn may have passed.
    if (hasRun && this.#reads.isDue) this.#budget.spendOn(this.#work, now);
    if (raft.leader === 0 && this.#reads.isDue) this.#reads.serve(0);
    if (hasRun) this.afterInput();
  }

  /** A query can follow the entries that a start replays before any check of the indexes does. */
  #afterCheck(query: (budget: number) => void): void {
    if (!this.#member.state.isWrong && this.#deployment.isChecking)
      this.#deployment.continueDryRun(this.#budget.left);
    const { left } = this.#budget;
    if (left > 0) query(left);
  }

  get #dryRunAt(): number {
    return this.#hasRows && !this.#budget.isSpent ? this.#deployment.dryRunAt : Infinity;
  }

  /** Whether the user's code may run on the rows. */
  get #hasRows(): boolean {
    const { state } = this.#member;
    return this.#options.snapshots.isReady && !state.isHeld && !state.isWrong;
  }

  /** A leader has the current state once it has applied an entry of its own term. */
  get #isCurrentLeader(): boolean {
    const { isLeader, state, raft } = this.#member;
    return (
      isLeader && state.term === raft.currentTerm && this.#hasRows && !this.#options.jump.isPending
    );
  }

  /** Only a jump leaves the last change so far behind. */
  get #isRestored(): boolean {
    return this.#member.state.index - this.machine.head().index >= MIN_JUMP;
  }

  #dateToEvaluate(): number | null {
    if (this.#options.raiseLevel.isBelowFloor()) return null;
    return this.#isCurrentLeader && this.#deployment.mayEvaluate
      ? this.#announcements.date()
      : null;
  }

  /** Whether the date of the last entry is more than `maxAge` ms behind. */
  isDateOld(maxAge: number): boolean {
    return (this.#announcements.date() ?? 0) - this.machine.head().date > maxAge;
  }

  /**
   * How far the dry run or the leader's migration has got, or null if neither has work that is due.
   * One that has failed waits for its retry, which is not due.
   */
  get migrationProgress(): string | null {
    const { machine } = this;
    if (!this.#hasRows) return null;
    const dryRun = machine.dryRun();
    if (dryRun?.status === 'running') return `dry run ${dryRun.tests}`;
    const date = this.#dateToEvaluate();
    if (
      date === null ||
      Math.max(machine.dueAt(), machine.migrationAt()) > Math.max(date, machine.head().date)
    )
      return null;
    const migrating = machine
      .tables()
      .filter(({ name }) => machine.indexes.declared.includes(name))
      .filter(({ migratedRows }) => migratedRows !== null);
    return migrating.map(({ name, migratedRows }) => `${name} ${migratedRows}`).join() || null;
  }

  get whyNoQueries(): string | null {
    return whyWrong(this.#member.state) ?? this.#deployment.whyNoQueries;
  }

  /** On the local clock. */
  get dueAt(): number {
    const userCodeAt = Math.min(this.#budget.dueAt, this.#live.dueAt, this.#dryRunAt);
    const leaderAt = Math.min(this.#evaluator.dueAt, this.#tickAt, this.#effectsAt);
    return Math.min(this.#announcements.dueAt, this.grace.dueAt, leaderAt, userCodeAt);
  }

  runDue(at: number): void {
    if (this.#announcements.dueAt <= at) {
      if (this.#hasRows) this.#differences = this.#deployment.differences;
      this.#announcements.send();
    }
    this.#budget.onTick(at);
    this.#hasTicked = true;
    this.#live.runDue(at);
    const date = this.#effectsAt <= at ? this.#dateForEffects() : null;
    // The core may have begun a transfer in this very tick.
    this.grace.update();
    if (date !== null) this.machine.effects.start(date);
    if (this.#tickAt > at || !this.#member.isLeader) return;
    this.#notBefore = at + TICK_INTERVAL;
    this.#tickId = proposeTick(this.#member, at);
  }

  /**
   * The first change after a restore pauses the effects, and that of a later version is the switch.
   */
  #dateForEffects(): number | null {
    const { machine, info } = this.#options;
    const head = machine.head();
    const date = head.version === info.version && !this.#isRestored ? this.#dateToEvaluate() : null;
    return date === null ? null : Math.max(date, head.date);
  }

  #scheduleEffects(): void {
    const dueAt = this.machine.effects.dueAt();
    const date = dueAt === Infinity ? null : this.#dateForEffects();
    if (date !== null) this.#effectsAt = this.#member.now + Math.max(0, Math.ceil(dueAt - date));
  }

  /** See `Evaluator.takes`. The jump of a restored cluster comes before any evaluation. */
  takes(input: Propose | Receive): boolean {
    if (this.#options.jump.isPending) return false;
    // Sessions expire under a leader of another version too, so its ticks do not wait.
    const isIdle =
      input.type === 'Propose' &&
      this.#isCurrentLeader &&
      !this.#deployment.mayEvaluate &&
      !this.#deployment.isChecking;
    if (isIdle && input.proposals.every((one) => decodeProposal(one)?.kind === TICK)) return false;
    return this.#evaluator.takes(input);
  }

  /** Whether this member, as a leader, would leave the lead to `id`, whose code fits better. */
  wouldHandOverTo(id: MemberId): boolean {
    return this.#hasRows && this.#deployment.isSuccessor(id);
  }

  /** See `Replica.receiveTogether`. */
  gather(receive: () => void): void {
    this.#isGathering = true;
    receive();
    this.#isGathering = false;
  }

  afterInput(): void {
    this.#evaluator.afterInput(this.#output);
    this.#live.afterInput();
    this.grace.afterInput();
    this.#tickAt = Infinity;
    this.#effectsAt = Infinity;
    if (!this.#isCurrentLeader) return;
    this.#deployment.transferIfDue();
    this.#scheduleEffects();

    const dueAt = this.machine.dueAt(this.#deployment.keepsUnique);
    const date = dueAt === Infinity || this.#tickId !== 0 ? null : this.#dateToEvaluate();
    if (date === null) return;
    // The time of the state may be ahead of this leader's clock.
    const wait = dueAt <= this.machine.head().date ? 0 : dueAt - date;
    this.#tickAt = Math.max(this.#member.now + Math.max(0, Math.ceil(wait)), this.#notBefore);
  }

  onAbout(about: About, at: number): void {
    this.#announcements.note(about, at);
    if (this.#isCurrentLeader) this.#deployment.recheck(about.machine?.tables?.edited ?? []);
  }

  forget(id: MemberId): void {
    this.#announcements.forget(id);
  }

  onApplied(entry: Entry): void {
    this.#deployment.noteApplied(entry.term);
    this.#evaluator.onApplied(entry);
  }

  /** Ends a request to the core, and returns whether it came from here. */
  ended(id: number, isRefused: boolean): boolean {
    if (id !== this.#tickId)
      return this.#deployment.ended(id, isRefused) || this.#live.ended(id, isRefused);
    this.#tickId = 0;
    const { now, config } = this.#member;
    if (isRefused) this.#notBefore = now + config.heartbeatInterval;
    return true;
  }
}
