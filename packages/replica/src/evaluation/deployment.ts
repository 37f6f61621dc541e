/**
 * What a member may do while its code has another version, other fields or other indexes than the
 * rows. It always stores and votes, since it may be the only one that can win an election. But no
 * handler runs on rows of a later version, and the switch to a later version needs a majority with
 * it and a dry run.
 */
import { isVoterIn, type MemberId } from '../../../core/src/index.ts';
import type { Evaluation } from '../contract/evaluation.ts';
import type { TableFacts } from '../contract/messages.ts';
import type { Member } from '../member.ts';
import type { Announcements, Voter } from './announcements.ts';
import type { EffectGrace } from './effect-grace.ts';
import { UniqueIndexes } from './unique-indexes.ts';

/** A failed dry run is retried after this many ms, since commands may have fixed the rows. */
const DRY_RUN_RETRY = 10_000;
/** The ms between two steps of the check of indexes, unless commands wait for it. */
const INDEX_CHECK_INTERVAL = 50;
/**
 * While another member reports an index as edited, the leader checks it again with exponential
 * backoff between these bounds, in ms. Each check of an impure function ends in a rebuild.
 */
const FIRST_RECHECK = 10_000;
const LAST_RECHECK = 3_600_000;
/** A voter with a unique index that has failed to take over is tried again after this many ms. */
const KEEPER_RETRY = 10_000;

export class Deployment {
  readonly #member: Member;
  readonly #machine: Evaluation;
  readonly #version: number;
  readonly #announcements: Announcements;
  readonly #uniqueIndexes: UniqueIndexes;
  readonly #grace: EffectGrace;
  #appliedTerm = 0;
  #checkedAt = -INDEX_CHECK_INTERVAL;
  #dryRunAt = 0;
  #transferAt = 0;
  #transfers = 0;
  #transferId = 0;
  #hasTransferFailed = false;
  readonly #rechecks = new Map<string, { readonly at: number; readonly delay: number }>();

  constructor(
    member: Member,
    machine: Evaluation,
    version: number,
    announcements: Announcements,
    grace: EffectGrace,
  ) {
    this.#grace = grace;
    this.#member = member;
    this.#machine = machine;
    this.#version = version;
    this.#announcements = announcements;
    this.#uniqueIndexes = new UniqueIndexes(member, machine, announcements);
  }

  get #fits(): boolean {
    if (this.#machine.conflict() !== null) return false;
    const { version } = this.#machine.head();
    return version === 0 || version === this.#version;
  }

  get hasPassed(): boolean {
    return this.#machine.dryRun()?.status === 'passed' && this.#machine.conflict() === null;
  }

  /** What the other members are told of how this member's code differs from the rows. */
  get differences(): Pick<TableFacts, 'edited' | 'hasConflict'> {
    if (this.#machine.conflict() !== null) return { hasConflict: true };
    const edited = this.#machine.indexes.check()?.edited;
    return edited?.size ? { edited: [...edited] } : {};
  }

  /** A leader calls this with the indexes that another member has found edited. */
  recheck(indexes: readonly string[]): void {
    const { now } = this.#member;
    for (const name of indexes) {
      const last = this.#rechecks.get(name);
      if (last !== undefined && now < last.at + last.delay) continue;
      const isRepeat = last !== undefined && now < last.at + 2 * last.delay;
      const delay = isRepeat ? Math.min(2 * last.delay, LAST_RECHECK) : FIRST_RECHECK;
      this.#rechecks.set(name, { at: now, delay });
      this.#machine.indexes.check()?.recheck(name);
    }
  }

  get #maySwitch(): boolean {
    return this.hasPassed && this.#isOfMajority(this.#version);
  }

  /**
   * The first evaluation of a later version is the switch. It waits until the dry run has tried the
   * last rows that the earlier leader wrote.
   */
  get mayEvaluate(): boolean {
    if (!this.#fits) return this.#maySwitch && !this.#machine.dryRun()!.hasWork;
    return !this.#uniqueIndexes.areKeptElsewhere && !this.isChecking;
  }

  /** See `EvaluationContext.keepsUnique`. */
  get keepsUnique(): boolean {
    return this.#uniqueIndexes.mayBeDeclared;
  }

  /**
   * Whether the member will evaluate commands as soon as it has checked a few more rows against its
   * indexes.
   */
  get isChecking(): boolean {
    return this.#machine.indexes.check()?.isUrgent === true;
  }

  /** Null if it answers them. A later version does so by migrating the rows that it reads. */
  get whyNoQueries(): string | null {
    if (this.#fits || this.hasPassed) return null;
    const conflict = this.#machine.conflict();
    if (conflict !== null) return `This member runs no handler: ${conflict}.`;
    const { version } = this.#machine.head();
    const versions = `This member runs version ${this.#version} of the machine, and the rows have version ${version}.`;
    return version > this.#version
      ? `${versions} Start it with version ${version}, or ask another member.`
      : `${versions} Its dry run of the migration has not passed: ask another member, or see \`npx seedraft status\`.`;
  }

  #isOfMajority(version: number): boolean {
    const { id, raft } = this.#member;
    const isOwn = version === this.#version && isVoterIn(raft.configuration, id);
    const others = this.#announcements.voters.filter(
      (one) => one.version === version && !one.hasConflict,
    );
    return others.length + Number(isOwn) >= this.#announcements.majority;
  }

  /**
   * The voters that should lead instead: one that can make the switch, or else one that fits
   * better.
   */
  #successors(): Voter[] {
    const { version } = this.#machine.head();
    if (this.#maySwitch) return [];
    const { voters } = this.#announcements;
    const switching = voters.filter(
      (one) => one.version > version && one.isReady && this.#isOfMajority(one.version),
    );
    if (switching.length > 0 && !this.#hasTransferFailed) return switching;
    return [...switching, ...this.#fittingBetter(voters)];
  }

  #fittingBetter(voters: readonly Voter[]): Voter[] {
    const { version } = this.#machine.head();
    if (!this.#fits) return voters.filter((one) => one.version === version && !one.hasConflict);
    const unique = this.#uniqueIndexes;
    return unique.mayBeDeclared ? voters.filter((one) => unique.keepsMore(one)) : [];
  }

  isSuccessor(id: MemberId): boolean {
    return this.#successors().some((voter) => voter.id === id);
  }

  /** For a leader that has the current rows. */
  transferIfDue(): void {
    const member = this.#member;
    const { now: at, config } = member;
    this.#uniqueIndexes.noteWait();
    if (at < this.#transferAt || this.#transferId !== 0) return;
    const successors = this.#successors();
    if (successors.length === 0) return;
    // They take turns, since the first may be unable to take over.
    const target: MemberId = successors[this.#transfers++ % successors.length]!.id;
    this.#transferAt = at + config.heartbeatInterval;
    this.#transferId = member.nextId();
    this.#grace.transfer(this.#transferId, target);
  }

  /** Ends a request to the core, and returns whether it was this class's. */
  ended(id: number, isRefused: boolean): boolean {
    if (id !== this.#transferId) return false;
    this.#transferId = 0;
    this.#hasTransferFailed = isRefused;
    // Clients are refused during a transfer, so one that fails must leave time for them.
    if (this.#fits && !this.#uniqueIndexes.areKeptElsewhere) {
      const { now, config } = this.#member;
      this.#transferAt = now + (this.keepsUnique ? KEEPER_RETRY : 2 * config.electionTimeoutMax);
    }
    return true;
  }

  /** The first entry of a term changes no rows, so this precedes the changes of its leader. */
  noteApplied(term: number): void {
    if (term === this.#appliedTerm) return;
    this.#appliedTerm = term;
    const { isLeader, raft } = this.#member;
    this.#machine.indexes.noteLeader(isLeader && term === raft.currentTerm);
  }

  /**
   * The local time of the dry run's next step. If the rows have the member's own version, the dry
   * run only checks the indexes.
   */
  get dryRunAt(): number {
    const check = this.#machine.indexes.check();
    if (check?.hasWork) {
      const isAwaited = check.isHolding || (this.#member.isLeader && check.isUrgent);
      return Math.max(0, this.#checkedAt + (isAwaited ? 1 : INDEX_CHECK_INTERVAL));
    }
    const dryRun = this.#machine.dryRun();
    return dryRun?.hasWork || dryRun?.status === 'failed' ? this.#dryRunAt : Infinity;
  }

  continueDryRun(budget: number): void {
    const { now, config } = this.#member;
    const check = this.#machine.indexes.check();
    if (check !== null) {
      this.#checkedAt = now;
      check.step(budget);
      return;
    }
    if (this.#machine.dryRun()!.status === 'failed') this.#machine.restartDryRun();
    const dryRun = this.#machine.dryRun()!;
    const before = dryRun.status;
    dryRun.step(config.maxEntryBytes, budget);
    this.#dryRunAt = now + (dryRun.status === 'failed' ? DRY_RUN_RETRY : 1);
    if (dryRun.status !== before) this.#announcements.send();
  }
}
