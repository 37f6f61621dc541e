/**
 * S23, answers are true, and arrive: a member's answer to a request must agree with all logs and
 * with the real leader.
 *
 * A client that receives `rejected` sends its command to another member, and without a session it
 * runs twice if it was appended after all. An operator who is told that a change of members or a
 * transfer of leadership is complete stops a machine. The checks of S23 outside the core are listed
 * in violations/checks.ts. A client without an answer waits, although another member could answer.
 * Counted: refusals of forwarded commands, transfers that succeeded, and changes of members that
 * were answered as done.
 */

import {
  type ChangeMembership,
  type Configuration,
  incomingVoters,
  type MemberId,
  type PeerMessage,
  type Persist,
  type Raft,
  type RefusalCode,
  type Reply,
  type TimeoutNowReply,
} from '../../../packages/core/src/index.ts';
import { longestTimeout } from '../plan/settings.ts';
import { BOUNDS } from '../violations/bounds.ts';
import { msg, ref } from '../violations/text.ts';
import { violated } from '../violations/violation.ts';
import type { Ledger } from './ledger.ts';
import { checkAskedChange, checkOwnChange, described } from './membership-changes.ts';
import { type CoreStep, type Hooks, isRefused, Rule, type RuleDefinition } from './rule.ts';
import { rolesAfter } from './valid-change.ts';

export class AnswersAreTrue extends Rule implements Hooks {
  static override readonly definition: RuleDefinition = {
    id: 'S23',
    name: 'Answers are true',
    definition:
      'Every answer agrees with what the cluster did, and no request waits without a reason.',
    antecedent:
      'forwarded commands rejected, transfers of leadership and changes of members answered as done',
    catches: [
      'ANY-NUMBER',
      'DIVERGED-SERVES',
      'CORRUPT-SERVES',
      'VERDICT-FORGOTTEN',
      'UPGRADE-DISPUTED',
      'DISPUTE-DROPS-LOG',
      'DISPUTE-LOG-IN-MEMORY',
      'DISPUTED-COPY',
      'EARLY-ORDER-COUNTS',
      'ORDER-IGNORED',
      'STOP-KEEPS-LEAD',
      'STOP-OVERRUNS',
      'STOP-CUTS-CLIENTS',
      'STOP-FORGETS-ARCHIVE',
      'MOVE-UNFINISHED',
      'FORWARD',
      'FALSE-REJECTION',
      'EARLY-TRANSFER',
      'EARLY-COMMAND',
      'EARLY-CHANGE',
      'READ-FOR-EVER',
      'SWALLOW',
      'SECOND-DIRECTORY',
      'UPDATE-PRIORITY',
      'WATCH-NEIGHBOUR',
      'UPDATE-PROMOTES',
      'ANSWER-OF-ANY-BOOT',
      'REQUEST-IDS-AGAIN',
      'ONE-READ-WOKEN',
      'BACKLOG-ASLEEP',
      'BATCH-INDEX',
      'BATCH-END',
      'EXPIRY-EACH-SECOND',
      'SKIPPED-WRITE',
      'M35',
      'OLD-ROWS',
      'NO-GUARD',
      'HALF-IS-ENOUGH',
      'FULL-VOTER-COUNTS',
    ],
  };
  readonly steps = ['Read', 'Tick', 'replies'] as const;
  readonly sends = ['ForwardProposal', 'ForwardProposalReply', 'TimeoutNowReply'] as const;
  readonly receives = ['ForwardProposalReply'] as const;
  /** By boot: what was committed when each request was forwarded. */
  readonly #forwarded = new WeakMap<Raft, Map<number, number>>();
  /** Forwarded requests, by sender and id. */
  readonly #appended = new Set<string>();
  readonly #rejected = new Set<string>();
  /** By boot: the open reads with their start on the member's clock, oldest first. */
  readonly #reads = new WeakMap<Raft, Map<number, number>>();
  readonly #timeout: number;

  constructor(ledger: Ledger) {
    super(ledger);
    this.#timeout = BOUNDS.readTimeouts * longestTimeout(ledger.world.plan);
  }

  onPersist(step: CoreStep, { entries }: Persist): void {
    const { shadow, message, role } = step;
    const next = role === 'leader' && entries.find(({ kind }) => kind === 'configuration');
    if (next) this.#checkChange(step, next.configuration!);

    if (message.type !== 'Receive' || message.rpc.type !== 'ForwardProposal') return;
    const { from, id } = message.rpc;
    if (role !== 'leader' || !entries.some(({ kind }) => kind === 'command')) return;
    if (this.#appended.has(`${from}:${id}`)) {
      throw violated(
        'S23.forward',
        msg`${shadow} appends request ${id} of ${ref.member(from)} a second time`,
      );
    }

    this.#appended.add(`${from}:${id}`);
    if (!this.#rejected.has(`${from}:${id}`)) return;
    throw violated(
      'S23.forward',
      msg`${shadow} appends request ${id} of ${ref.member(from)}, although that member had been told that the request was rejected`,
    );
  }

  onReceive({ shadow, raft, effects }: CoreStep, message: PeerMessage): void {
    if (message.type !== 'ForwardProposalReply') return;
    const { id, outcome } = message;
    if (!effects.replies.some(({ result }) => result === outcome)) return;
    const floor = this.#forwarded.get(raft)?.get(id);
    if (floor !== undefined && (outcome.outcome !== 'committed' || outcome.index > floor)) return;
    throw violated(
      'S23.forward',
      msg`${shadow} answers a command with the outcome of request ${id}, which was forwarded before that command`,
    );
  }

  onSend(step: CoreStep, message: PeerMessage): void {
    if (message.type === 'ForwardProposal') {
      const floors = this.#forwarded.get(step.raft) ?? new Map<number, number>();
      this.#forwarded.set(step.raft, floors.set(message.id, this.ledger.committed));
    }
    if (message.type === 'TimeoutNowReply') this.#checkRefusal(step, message);
    if (message.type !== 'ForwardProposalReply' || message.outcome.outcome !== 'rejected') return;
    this.checks += 1;
    const { shadow } = step;
    const { to, id } = message;
    this.#rejected.add(`${to}:${id}`);
    if (!this.#appended.has(`${to}:${id}`)) return;
    throw violated(
      'S23.forward',
      msg`${shadow} tells ${ref.member(to)} that request ${id} was rejected (${message.outcome.code}), but that request had been appended to the log`,
    );
  }

  /**
   * Checks a refusal to take over. The old leader accepts no writes until it receives one.
   */
  #checkRefusal(
    { shadow, raft, message, member, term }: CoreStep,
    { to, reason }: TimeoutNowReply,
  ) {
    // A refusal that waited for a write was true when it was decided.
    if (message.type !== 'Receive' || message.rpc.type !== 'TimeoutNow') return;
    const holds: Partial<Record<RefusalCode, boolean>> = {
      NOT_VOTER: !raft.status().isElectable,
      NOT_LEADER: raft.leader !== to || message.rpc.term < term,
      NO_SPACE: member.diskFaults === 'hindered',
      NOT_READY: true,
      LAGGING: mayBeUnfit(member),
    };
    if (holds[reason]) return;

    throw violated(
      'S23.transfer',
      msg`${shadow} refuses to take over leadership from ${ref.member(to)}, but its reason (${reason}) is not true`,
    );
  }

  #checkRefusedChange({ shadow, raft, effects }: CoreStep, change: ChangeMembership, code: string) {
    if (code !== 'INVALID_CHANGE' && code !== 'UNKNOWN_MEMBER') return;
    // A configuration that was appended in this step is not the one to which the change would have
    // applied.
    if (effects.persist !== null || rolesAfter(raft.configuration, change) === null) return;
    throw violated(
      'S23.change',
      msg`${shadow} refuses a change of members with ${code}, but the change is valid in ${ref.configuration(raft.configuration)}: ${described(change)}`,
    );
  }

  #checkChange(step: CoreStep, next: Configuration): void {
    const { shadow, message } = step;
    const before = shadow.configurations.latest?.configuration;
    if (before === undefined) return;
    // After a refusal the leader may append a configuration for a reason of its own.
    if (message.type === 'ChangeMembership' && message.changes.length > 0 && !isRefused(step)) {
      checkAskedChange(shadow, before, next, message);
    } else checkOwnChange(shadow, before, next, this.ledger.config.autoPromote);
  }

  #checkRefusedTransfer({ shadow, raft, role }: CoreStep, target: MemberId, code: string): void {
    if (target !== 0 || code !== 'LAGGING' || role !== 'leader') return;
    const { configuration, followers } = raft.status();
    const voters = incomingVoters(configuration);
    // A voter that needs a snapshot does lag, however recently it has answered.
    const heard = followers.find(
      ({ id, silentFor, state }) => silentFor === 0 && state !== 'snapshot' && voters.includes(id),
    );
    if (heard === undefined) return;
    throw violated(
      'S23.transfer',
      msg`${shadow} finds no member to hand leadership to, although it has just heard from ${ref.member(heard.id)}`,
    );
  }

  onStep(step: CoreStep): void {
    const { message, raft } = step;
    const { replies } = step.effects;
    if (message.type === 'Read') this.#readsOf(raft).set(message.id, message.at);
    for (let i = 0; i < replies.length; i += 1) this.#checkReply(step, replies[i]!);
    if (message.type === 'Tick') this.#checkReadTimeout(step, message.at);
  }

  #readsOf(raft: Raft): Map<number, number> {
    let reads = this.#reads.get(raft);
    if (reads === undefined) {
      reads = new Map();
      this.#reads.set(raft, reads);
    }
    return reads;
  }

  #checkReadTimeout({ shadow, raft }: CoreStep, now: number): void {
    for (const [id, askedAt] of this.#reads.get(raft) ?? []) {
      if (now - askedAt <= this.#timeout) return;
      throw violated(
        'S23.read-timeout',
        msg`${shadow} has left read ${id} without an answer for ${now - askedAt} ms, above the limit of ${this.#timeout} ms`,
      );
    }
  }

  #checkReply(step: CoreStep, { type, id, result }: Reply): void {
    const { message } = step;
    if (message.type === 'ChangeMembership' && id === message.id && result.outcome === 'rejected') {
      this.#checkRefusedChange(step, message, result.code);
    }

    if (
      message.type === 'TransferLeadership' &&
      id === message.id &&
      result.outcome === 'rejected'
    ) {
      this.#checkRefusedTransfer(step, message.target, result.code);
    }

    if (result.outcome === 'superseded') {
      const { index, term } = result;
      if (this.ledger.canonical[index]?.entry.term === term)
        throw this.violation(
          msg`${step.shadow} answers that request ${id} was superseded, but the request's entry ${ref.entry(index, term)} is committed`,
        );
    }

    if (type === 'ReadReply') this.#reads.get(step.raft)?.delete(id);
    else if (type === 'TransferReply' && result.outcome === 'transferred') {
      this.#checkTransfer(step, result.to);
    } else if (type === 'ProposalReply' && result.outcome === 'committed') {
      const entry = this.ledger.find(result.index, result.term)?.entry;
      if (entry?.kind !== 'configuration') return;
      this.checks += 1;
      const { configuration } = entry;
      if (configuration?.outgoing == null || !configuration.autoLeave) return;
      throw violated(
        'S23.change',
        msg`${step.shadow} answers a change of members as done at index ${ref.index(result.index)}, but that configuration is joint: ${ref.configuration(configuration)}`,
      );
    }
  }

  #checkTransfer({ shadow, term, role }: CoreStep, to: number): void {
    this.checks += 1;
    const isItself = to === shadow.id && role === 'leader';
    if (isItself || this.ledger.leaders.get(term)?.leader === to) return;
    throw violated(
      'S23.transfer',
      msg`${shadow} says that leadership was transferred to ${ref.member(to)}, which does not lead in term ${ref.term(term)}`,
    );
  }
}

/** Whether the member's state is wrong, is being replaced, or lacks entries that wait for it. */
function mayBeUnfit(member: CoreStep['member']): boolean {
  const { replica } = member;
  if (replica === null) return false;
  const isBehind = replica.appliedIndex < replica.raft.deliveredIndex;
  const steps = ['snapshot-partial', 'snapshot-sealing', 'snapshot-loading'] as const;
  return replica.whyWrong !== null || isBehind || steps.some((step) => member.isAt?.(step));
}
