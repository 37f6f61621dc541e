/**
 * Bounds the commands of a definition that are proposed here and not yet applied. The limit of the
 * state refuses commands only once it is reached, and those under way by then could fill the heap:
 * the size of a command says nothing about what it adds. Further commands wait, in order.
 */
import type { AskedRequest } from '../contract/request.ts';
import type { Member } from '../member.ts';

/** What each command is assumed to add to the heap. */
const HEAP_BYTES_PER_COMMAND = 2 * 1024 * 1024;

export class CommandWindow {
  readonly #member: Member;
  readonly #maxHeapBytes: number;
  readonly #begin: (asked: readonly AskedRequest[]) => void;
  readonly #open = new Set<number>();
  readonly #waiting: AskedRequest[] = [];
  #isResuming = false;

  constructor(
    member: Member,
    maxHeapBytes: number,
    begin: (asked: readonly AskedRequest[]) => void,
  ) {
    this.#member = member;
    this.#maxHeapBytes = maxHeapBytes;
    this.#begin = begin;
  }

  /** Returns false if the request must wait. It is then passed to `begin` later. */
  admits(asked: AskedRequest): boolean {
    const { type } = asked.request;
    if (type !== 'Command' && type !== 'Batch') return true;
    const isAdmitted = this.#waiting.length === 0 && this.#room() > 0;
    if (isAdmitted) this.#open.add(asked.requestId);
    else this.#waiting.push(asked);
    return isAdmitted;
  }

  answered(requestId: number): void {
    if (!this.#open.delete(requestId) || this.#waiting.length === 0 || this.#isResuming) return;
    // Not at once, since the state may be in the middle of a step.
    this.#isResuming = true;
    this.#member.put({ type: 'Action', at: this.#member.now, action: () => this.#resume() });
  }

  #resume(): void {
    this.#isResuming = false;
    const admitted = this.#waiting.splice(0, Math.max(0, this.#room()));
    for (const { requestId } of admitted) this.#open.add(requestId);
    this.#begin(admitted);
  }

  #room(): number {
    const left = this.#maxHeapBytes - this.#member.state.heapBytes;
    return Math.max(1, Math.floor(left / HEAP_BYTES_PER_COMMAND)) - this.#open.size;
  }
}
