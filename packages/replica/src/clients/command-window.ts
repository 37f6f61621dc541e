/**
 * Bounds the memory of the commands that are proposed here and not yet applied. The limit of the
 * state refuses commands only once it is reached, and those under way by then could fill the memory:
 * the size of a command says little about what it adds. So each request reserves what it may take,
 * and further requests wait, in order.
 */
import type { AskedRequest } from '../contract/request.ts';
import type { Member } from '../member.ts';
import { commandsOf } from './commands.ts';
import type { StateLimits } from './state-limits.ts';

/** What each request to a definition is assumed to add to the heap. */
const DEFINITION_BYTES = 2 * 1024 * 1024;

interface Reservation {
  readonly asked: AskedRequest;
  readonly bytes: number;
}

export class CommandWindow {
  readonly #member: Member;
  readonly #limits: StateLimits;
  readonly #begin: (asked: readonly AskedRequest[]) => void;
  /** The reserved bytes by request, and their sum. */
  readonly #open = new Map<number, number>();
  #reserved = 0;
  readonly #waiting: Reservation[] = [];
  #isResuming = false;

  constructor(
    member: Member,
    limits: StateLimits,
    begin: (asked: readonly AskedRequest[]) => void,
  ) {
    this.#member = member;
    this.#limits = limits;
    this.#begin = begin;
  }

  /** Returns false if the request must wait. It is then passed to `begin` later. */
  admits(asked: AskedRequest): boolean {
    const { request } = asked;
    if (request.type !== 'Command' && request.type !== 'Batch') return true;
    const { state } = this.#member;
    const bytes = state.definition ? DEFINITION_BYTES : state.mostBytesOf(commandsOf(request));
    const isAdmitted = this.#waiting.length === 0 && this.#reserve({ asked, bytes });
    if (!isAdmitted) this.#waiting.push({ asked, bytes });
    return isAdmitted;
  }

  answered(requestId: number): void {
    const bytes = this.#open.get(requestId);
    if (bytes === undefined) return;
    this.#open.delete(requestId);
    this.#reserved -= bytes;
    if (this.#waiting.length === 0 || this.#isResuming) return;
    // Not at once, since the state may be in the middle of a step.
    this.#isResuming = true;
    this.#member.put({ type: 'Action', at: this.#member.now, action: () => this.#resume() });
  }

  #resume(): void {
    this.#isResuming = false;
    let count = 0;
    while (count < this.#waiting.length && this.#reserve(this.#waiting[count]!)) count += 1;
    this.#begin(this.#waiting.splice(0, count).map(({ asked }) => asked));
  }

  /** A request that is alone is always admitted, so that it is served or refused. */
  #reserve({ asked, bytes }: Reservation): boolean {
    const total = this.#reserved + bytes;
    const limits = this.#limits;
    const fits = this.#member.state.definition
      ? total <= limits.freeHeap
      : limits.hasRoomFor(total);
    if (!fits && this.#open.size > 0) return false;
    this.#open.set(asked.requestId, bytes);
    this.#reserved = total;
    return true;
  }
}
