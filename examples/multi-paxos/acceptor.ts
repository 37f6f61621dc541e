/** The acceptor is the memory of Paxos: it answers only with what is on its disk. */
import type { MemberPorts } from 'seedraft';
import { LEASE_MS, type Of, type Proposal } from './messages.ts';
import type { Outbox } from './outbox.ts';

export class Acceptor {
  readonly #out: Outbox;
  readonly accepted: Proposal[] = [];
  promised: number;
  /** Until the lease ends, this acceptor helps no other member to become the leader. */
  #lease = { holder: '', until: 0 };
  #promisesFrom = 0;

  constructor({ records }: MemberPorts, out: Outbox) {
    this.#out = out;
    this.promised = (records.get('promised') as number | undefined) ?? 0;
    for (const [key, proposal] of records as ReadonlyMap<string, Proposal>) {
      if (key.startsWith('accepted ')) this.accepted[proposal.slot] = proposal;
    }
  }

  /** Leases are not stored, so a member assumes that it granted one just before it crashed. */
  start(at: number): void {
    this.#promisesFrom = at + LEASE_MS;
  }

  promise(ballot: number): void {
    if (ballot === this.promised) return;
    this.promised = ballot;
    this.#out.write('promised', ballot);
  }

  onPrepare(from: string, { ballot, slot }: Of<'Prepare'>, at: number): void {
    if (at < this.#promisesFrom) return;
    if (at < this.#lease.until && from !== this.#lease.holder) return;
    if (!this.#admits(from, ballot)) return;
    const accepted = this.accepted.slice(slot).filter(Boolean);
    this.#out.sendWhenDurable(from, { type: 'Promise', ballot, accepted });
  }

  onAccept(from: string, { ballot, slot, command }: Of<'Accept'>): void {
    if (!this.#admits(from, ballot)) return;
    this.accepted[slot] = { slot, ballot, command };
    this.#out.write(`accepted ${slot}`, this.accepted[slot]);
    this.#out.sendWhenDurable(from, { type: 'Accepted', ballot, slot });
  }

  /** Returns whether it granted the lease. */
  onHeartbeat(from: string, { ballot }: Of<'Heartbeat'>, at: number): boolean {
    if (!this.#admits(from, ballot)) return false;
    this.#lease = { holder: from, until: at + LEASE_MS };
    return true;
  }

  #admits(from: string, ballot: number): boolean {
    if (ballot < this.promised) this.#out.send(from, { type: 'Reject', ballot: this.promised });
    else this.promise(ballot);
    return ballot === this.promised;
  }
}
