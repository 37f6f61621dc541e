/** The proposer of one ballot: a candidate until a majority has promised, and then the leader. */
import type { MemberPorts } from 'seedraft';
import type { Learner } from './learner.ts';
import { type Command, DRIFT, LEASE_MS, type Message, type Of, type Proposal } from './messages.ts';
import type { Outbox } from './outbox.ts';

/** The leader's clock may be slow while an acceptor's is fast, and both round to milliseconds. */
const OWN_LEASE_MS = LEASE_MS * (1 - 2 * DRIFT) - 2;
/** The most proposals that are open at once. */
const WINDOW = 64;
const RESEND_MS = 300;

export class Proposer {
  readonly ballot: number;
  isLeader = false;
  readonly #ports: MemberPorts;
  readonly #out: Outbox;
  readonly #learner: Learner;
  readonly #majority: number;
  readonly #promises = new Map<string, readonly Proposal[]>();
  readonly #open = new Map<number, { command: Command; votes: string[]; sentAt: number }>();
  /** For each member, when the newest heartbeat that it answered was sent. */
  readonly #grants = new Map<string, number>();
  #nextSlot: number;
  /** Earlier leaders may have chosen commands in the slots before this one. */
  #firstOwnSlot = Infinity;

  constructor(ballot: number, ports: MemberPorts, out: Outbox, learner: Learner) {
    this.ballot = ballot;
    this.#ports = ports;
    this.#out = out;
    this.#learner = learner;
    this.#majority = Math.floor(ports.members.length / 2) + 1;
    this.#nextSlot = learner.applied;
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

  get mayPropose(): boolean {
    return this.isLeader && this.#open.size < WINDOW;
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
  }

  onTick(at: number): void {
    const { ballot } = this;
    this.#broadcast({ type: 'Heartbeat', ballot, sentAt: at });
    for (const [slot, open] of this.#open) {
      if (at < open.sentAt + RESEND_MS) continue;
      open.sentAt = at;
      this.#broadcast({ type: 'Accept', ballot, slot, command: open.command }, open.votes);
    }
  }

  /** A lease counts from the heartbeat, since the grant may have been under way for long. */
  onGrant(from: string, { sentAt }: Of<'Grant'>): void {
    this.#grants.set(from, Math.max(sentAt, this.#grants.get(from) ?? 0));
  }

  /** Whether the learner has every write that was acknowledged, by any member. */
  mayRead(at: number): boolean {
    const valid = [...this.#grants.values()].filter((sentAt) => at < sentAt + OWN_LEASE_MS);
    return valid.length >= this.#majority && this.#learner.applied >= this.#firstOwnSlot;
  }

  #broadcast(message: Message, except: readonly string[] = []): void {
    for (const to of this.#ports.members) if (!except.includes(to)) this.#out.send(to, message);
  }
}
