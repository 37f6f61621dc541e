/**
 * Charges a member time for each read, in proportion to the size of the reply. This applies only to
 * runs with limited bandwidth, since only they model the sizes of replies. Checks S22.read-room and
 * S22.read-time, and tells other rules when a read may be deferred.
 */

import type { ClientReply } from '../../../../packages/replica/src/index.ts';
import type { Submission } from '../../clients/connection.ts';
import { sizeOf } from '../../clients/flows.ts';
import { BOUNDS } from '../../violations/bounds.ts';
import { msg } from '../../violations/text.ts';
import { violated } from '../../violations/violation.ts';
import type { Order, SimMember } from '../member.ts';

/** A real member scans about this many bytes per ms. */
const BYTES_PER_MS = 25_000;

export class ReadWork {
  readonly #member: SimMember;
  /**
   * `#total` counts all ms spent on reads. `#ofInput` counts only the ms spent on reads while
   * handling the current input.
   */
  #total = 0;
  #ofInput = 0;
  /**
   * After spending time on reads, a member may defer further reads until the first tick at or after
   * this time. Such reads set this field to Infinity, and the next tick sets it to one heartbeat
   * interval after that tick. The field is null while no such pause is allowed.
   */
  #pauseEnd: number | null = null;

  constructor(member: SimMember) {
    this.#member = member;
  }

  readonly stopwatch = (): number => this.#member.clock() + this.#total;

  /** Call this before the reply is sent. */
  onReply(submission: Submission, reply: ClientReply): void {
    const flows = submission.connection?.flows;
    if (!flows || submission.request.type !== 'Query' || reply.type !== 'Ok') return;
    // A read that has begun to load rows may finish, even if the send buffer has filled meanwhile.
    if (flows.isFull && !this.#member.rows?.isUsed) {
      throw violated(
        'S22.read-room',
        msg`${this.#member} answers a read of client ${submission.client}, whose earlier replies still fill its connection`,
      );
    }
    // With tables, member-host.ts already accounts for the time that query handlers take.
    if (this.#member.hasTables) return;
    if (this.#ofInput > BOUNDS.readTime) {
      throw violated(
        'S22.read-time',
        msg`${this.#member} answers another read, although it has already spent ${this.#ofInput} ms on reads without handling its messages`,
      );
    }
    const work = Math.floor(sizeOf({ submission, reply }) / BYTES_PER_MS);
    this.#total += work;
    this.#ofInput += work;
    if (work > 0) this.#pauseEnd = Infinity;
  }

  beforeTick(at: number): void {
    if (this.#pauseEnd === Infinity) this.#pauseEnd = at + this.#member.settings.heartbeatInterval;
    else if (this.#pauseEnd !== null && at >= this.#pauseEnd) this.#pauseEnd = null;
  }

  afterInput(): void {
    this.#ofInput = 0;
  }

  /**
   * Whether this is a read that the member may defer, because reads may have used up their time
   * slice or because the connection's send buffer is full.
   */
  mayDefer(asked: Submission | Order): boolean {
    if (asked.request.type !== 'Query' && asked.request.type !== 'Capture') return false;
    return (
      this.#pauseEnd !== null || ('client' in asked && asked.connection?.flows?.isFull === true)
    );
  }
}
