/** The proposer of one ballot: a candidate until a majority has promised, and then the leader. */
import type { MemberPorts } from 'seedraft';
import { FlowControl } from './flow-control.ts';
import type { Learner } from './learner.ts';
import type { Command, Message, Of, Proposal } from './messages.ts';
import { DRIFT, HEARTBEAT_MS, LEASE_MS, RESEND_MS } from './messages.ts';
import type { Outbox } from './outbox.ts';

/** The leader's clock may be slow while an acceptor's is fast, and both round to milliseconds. */
const OWN_LEASE_MS = LEASE_MS * (1 - 2 * DRIFT) - 2;
/** Limits the commands that are proposed but not yet applied, or applied but not yet announced. */
const WINDOW = 64;

export class Proposer {
  readonly ballot: number;
  isLeader = false;
  heartbeatAt: number | undefined;
  readonly #ports: MemberPorts;
  readonly #out: Outbox;
  readonly #learner: Learner;
  readonly #majority: number;
  readonly #promises = new Map<string, readonly Proposal[]>();
  readonly #open = new Map<number, { command: Command; votes: string[]; sentAt: number }>();
  /** For each member, when the newest heartbeat that it answered was sent. */
  readonly #grants = new Map<string, number>();
  readonly #flow = new FlowControl();
  #nextSlot: number;
  #announced: number;
  /** Earlier leaders may have chosen commands in the slots before this one. */
  #firstOwnSlot = Infinity;

  constructor(ballot: number, ports: MemberPorts, out: Outbox, learner: Learner) {
    this.ballot = ballot;
    this.#ports = ports;
    this.#out = out;
    this.#learner = learner;
    this.#majority = Math.floor(ports.members.length / 2) + 1;
    this.#nextSlot = this.#announced = learner.applied;
    // The ballot is on the disk before anyone hears of it, so no restart uses it again.
    for (const to of ports.members)
      out.sendWhenDurable(to, { type: 'Prepare', ballot, slot: this.#nextSlot });
  }

  onPromise(from: string, { accepted }: Of<'Promise'>, at: number): void {
    this.#promises.set(from, accepted);
    if (this.isLeader || this.#promises.size < this.#majority) return;
    this.isLeader = true;
    this.#ports.reached('elected');
    this.#ports.log(`leads with ballot ${this.ballot}`);

    // If a command was chosen in a slot, it is the one with the highest ballot.
    const highest: Proposal[] = [];
    for (const proposal of [...this.#promises.values()].flat()) {
      const known = highest[proposal.slot];
      if (known === undefined || proposal.ballot > known.ballot) highest[proposal.slot] = proposal;
    }
    if (highest.length > 0) this.#ports.reached('proposals recovered');
    while (this.#nextSlot < highest.length)
      this.propose(highest[this.#nextSlot]?.command ?? null, at);
    this.#firstOwnSlot = this.#nextSlot;
    this.onTick(at);
  }

  mayPropose(at: number): boolean {
    const slot = this.#nextSlot;
    return this.isLeader && slot < this.#learner.applied + WINDOW && this.#flow.admits(slot, at);
  }

  propose(command: Command, at: number): void {
    const slot = this.#nextSlot++;
    this.#open.set(slot, { command, votes: [], sentAt: at });
    this.#broadcast({ type: 'Accept', ballot: this.ballot, slot, command });
  }

  onAccepted(from: string, { slot }: Of<'Accepted'>): void {
    const open = this.#open.get(slot);
    if (open === undefined || open.votes.includes(from)) return;
    if (open.votes.push(from) < this.#majority) return;
    this.#open.delete(slot);
    this.#learner.learn(slot, open.command);
    if (this.#learner.applied >= this.#announced + WINDOW) this.#announce();
  }

  onTick(at: number): void {
    const { ballot } = this;
    this.heartbeatAt = at + HEARTBEAT_MS;
    this.#announce();
    this.#broadcast({ type: 'Heartbeat', ballot, sentAt: at, applied: this.#announced });
    for (const [slot, open] of this.#open) {
      if (at < open.sentAt + RESEND_MS) continue;
      open.sentAt = at;
      this.#broadcast({ type: 'Accept', ballot, slot, command: open.command }, open.votes);
    }
  }

  /** A lease counts from the heartbeat, since the grant may have been under way for long. */
  onGrant(from: string, { sentAt, applied }: Of<'Grant'>, at: number): void {
    this.#grants.set(from, Math.max(sentAt, this.#grants.get(from) ?? 0));
    this.#flow.onProgress(from, applied, this.#nextSlot, at);
  }

  /** Whether the learner has every write that was acknowledged, by any member. */
  mayRead(at: number): boolean {
    const valid = [...this.#grants.values()].filter((sentAt) => at < sentAt + OWN_LEASE_MS);
    return valid.length >= this.#majority && this.#learner.applied >= this.#firstOwnSlot;
  }

  #announce(): void {
    const { members, name } = this.#ports;
    for (const to of members) if (to !== name) this.#learner.tell(to, this.#announced);
    this.#announced = this.#learner.applied;
  }

  #broadcast(message: Message, except: readonly string[] = []): void {
    for (const to of this.#ports.members) if (!except.includes(to)) this.#out.send(to, message);
  }
}
