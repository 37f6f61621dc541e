/**
 * Proposals that reach a leader while the cluster is below the floor (contract/levels.ts). They wait
 * here, in order, until the leader has applied its raise, so that no command runs by the rules of an
 * older level. A leader that has just started also waits until its log has told it the level.
 */
import type { ForwardProposal, Propose, Receive } from '../../../core/src/index.ts';
import type { Member } from '../member.ts';
import type { IndexJump } from './index-jump.ts';
import type { RaiseLevel } from './raise-level.ts';

export type EarlyProposal = Propose | (Receive & { readonly rpc: ForwardProposal });

export class EarlyProposals {
  readonly #member: Member;
  readonly #raiseLevel: RaiseLevel;
  readonly #jump: IndexJump;
  readonly #waiting: EarlyProposal[] = [];

  constructor(member: Member, raiseLevel: RaiseLevel, jump: IndexJump) {
    this.#member = member;
    this.#raiseLevel = raiseLevel;
    this.#jump = jump;
  }

  /** The jump of a restored cluster comes before the raise, and has all other proposals refused. */
  #mustWait(): boolean {
    return this.#raiseLevel.isBelowFloor() && this.#member.isLeader && !this.#jump.isPending;
  }

  /** Takes over an input of the loop if it is a proposal that must wait. */
  takes(input: Propose | Receive): boolean {
    if (!this.#mustWait()) return false;
    if (input.type === 'Receive' && input.rpc.type !== 'ForwardProposal') return false;
    this.#waiting.push(input as EarlyProposal);
    return true;
  }

  /**
   * When the oldest proposal is refused, on the local clock. A leader that cannot commit for so long
   * is in trouble, and a refusal lets the client try another member, if there is one.
   */
  get dueAt(): number {
    const oldest = this.#waiting[0];
    const { raft, config } = this.#member;
    if (oldest === undefined || raft.configuration.members.length === 1) return Infinity;
    return oldest.at + config.electionTimeoutMax;
  }

  /** Whether proposals wait although the level has risen, or this member no longer leads. */
  areReleased(): boolean {
    return this.#waiting.length > 0 && !this.#mustWait();
  }

  takeAll(): readonly EarlyProposal[] {
    return this.#waiting.splice(0);
  }

  takeOverdue(at: number): readonly EarlyProposal[] {
    const overdue: EarlyProposal[] = [];
    while (this.dueAt <= at) overdue.push(this.#waiting.shift()!);
    return overdue;
  }
}
