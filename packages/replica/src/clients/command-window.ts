/**
 * Bounds the memory of the commands that are under way: proposed here, or in a leader's log, and
 * not yet applied. The limit of the state refuses commands only once it is reached, and those under
 * way by then could fill the memory: the size of a command says little about what it adds. So each
 * request reserves what it may take, and further requests wait, in order. A follower knows only its
 * own requests, so those that it forwards wait again in the leader's window.
 */
import type { ForwardProposal, Index, Receive, RefusalCode } from '../../../core/src/index.ts';
import { commandsIn } from '../contract/envelope.ts';
import type { AskedRequest } from '../contract/request.ts';
import type { Member } from '../member.ts';
import { commandsOf } from './commands.ts';
import type { StateLimits } from './state-limits.ts';

/** What each request to a definition is assumed to add to the heap. */
export const DEFINITION_BYTES = 2 * 1024 * 1024;

export type Forwarded = Receive & { readonly rpc: ForwardProposal };

type Waiting = { readonly bytes: number } & (
  | { readonly asked: AskedRequest; readonly forwarded?: undefined }
  | { readonly forwarded: Forwarded }
);

export class CommandWindow {
  readonly #member: Member;
  readonly #limits: StateLimits;
  readonly #begin: (asked: readonly AskedRequest[]) => void;
  /** Passes a forwarded proposal to the core. The loop sets it. */
  append!: (input: Forwarded, reservedBytes: number) => void;
  /** The bytes reserved by open requests of this member, by request. */
  readonly #open = new Map<number, number>();
  /** At a leader: the bytes reserved by entries for which no request here waits, in log order. */
  #logged: { readonly index: Index; readonly bytes: number }[] = [];
  #reserved = 0;
  #waiting: Waiting[] = [];
  /** The size of the forwarded proposals that wait. */
  #forwardedBytes = 0;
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
    const bytes = this.#bytesOf(commandsOf(request));
    const isAdmitted = this.#waiting.length === 0 && this.#fits(bytes);
    if (isAdmitted) this.#reserveFor(asked, bytes);
    else this.#waiting.push({ asked, bytes });
    return isAdmitted;
  }

  /** Appends a proposal that a follower has forwarded to this leader, at once or when it fits. */
  forward(forwarded: Forwarded): void {
    const { data } = forwarded.rpc;
    const bytes = this.#bytesOf(commandsIn({ kind: 'command', data }));
    if (this.#waiting.length === 0 && this.#fits(bytes)) {
      this.#appendNow(forwarded, bytes);
      return;
    }
    this.#waiting.push({ forwarded, bytes });
    this.#forwardedBytes += data.length;
    // Followers go on forwarding after a timeout. The core takes no proposal after a later one.
    while (this.#forwardedBytes > Math.max(data.length, this.#member.config.maxUncommittedBytes))
      this.#refuseOldest();
  }

  #refuseOldest(): void {
    const at = this.#waiting.findIndex(({ forwarded }) => forwarded !== undefined);
    this.#refuse(this.#waiting.splice(at, 1)[0]!.forwarded!, 'UNCOMMITTED_LIMIT');
    this.#resumeSoon();
  }

  #refuse({ rpc }: Forwarded, refusal: RefusalCode): void {
    this.#forwardedBytes -= rpc.data.length;
    this.append({ type: 'Receive', at: this.#member.now, rpc: { ...rpc, refusal } }, 0);
  }

  /**
   * On a full disk no reservation ends, so nothing may wait for one. Returns this member's own
   * requests, which the caller refuses.
   */
  onFullDisk(): AskedRequest[] {
    const own: AskedRequest[] = [];
    for (const one of this.#waiting.splice(0)) {
      if (one.forwarded === undefined) own.push(one.asked);
      else this.#refuse(one.forwarded, 'NO_SPACE');
    }
    return own;
  }

  /** If the outcome is unknown, the request's entry may still be applied. */
  answered(requestId: number, isUnknown: boolean): void {
    const bytes = this.#open.get(requestId);
    if (bytes === undefined) return;
    this.#open.delete(requestId);
    this.#reserved -= bytes;
    const { isLeader, raft } = this.#member;
    if (isUnknown && isLeader) this.#reserveUntil(raft.log.lastIndex, bytes);
    this.#resumeSoon();
  }

  onStateChanged(): void {
    const [logged, applied] = [this.#logged, this.#member.state.index];
    let count = 0;
    while (count < logged.length && logged[count]!.index <= applied) count += 1;
    if (count === 0) return;
    for (const { bytes } of logged.splice(0, count)) this.#reserved -= bytes;
    this.#resumeSoon();
  }

  /** A new leader counts the entries that it has inherited. A former one has no more to count. */
  onRoleChanged(): void {
    const { isLeader, raft, state } = this.#member;
    for (const { bytes } of this.#logged) this.#reserved -= bytes;
    this.#logged = [];
    // While a snapshot is loaded, the state is far before the log.
    const first = Math.max(state.index + 1, raft.log.firstIndex);
    for (let index = first; isLeader && index <= raft.log.lastIndex; index += 1) {
      const entry = raft.log.entryAt(index);
      if (entry !== undefined) this.#reserveUntil(index, this.#bytesOf(commandsIn(entry)));
    }
    // The core tells their senders that this member has not appended them.
    for (const { forwarded } of this.#waiting) if (forwarded) this.#member.put(forwarded);
    this.#waiting = this.#waiting.filter(({ forwarded }) => forwarded === undefined);
    this.#forwardedBytes = 0;
    this.#resumeSoon();
  }

  #resumeSoon(): void {
    if (this.#waiting.length === 0 || this.#isResuming) return;
    // Not at once, since the state may be in the middle of a step.
    this.#isResuming = true;
    this.#member.put({ type: 'Action', at: this.#member.now, action: () => this.#resume() });
  }

  #resume(): void {
    this.#isResuming = false;
    const admitted: AskedRequest[] = [];
    while (this.#waiting.length > 0 && this.#fits(this.#waiting[0]!.bytes)) {
      const next = this.#waiting.shift()!;
      if (next.forwarded === undefined) {
        this.#reserveFor(next.asked, next.bytes);
        admitted.push(next.asked);
        continue;
      }
      this.#forwardedBytes -= next.forwarded.rpc.data.length;
      this.#appendNow({ ...next.forwarded, at: this.#member.now }, next.bytes);
    }
    this.#begin(admitted);
  }

  #appendNow(forwarded: Forwarded, bytes: number): void {
    const { raft } = this.#member;
    const index = raft.log.lastIndex + 1;
    this.append(forwarded, bytes);
    if (this.#member.isLeader && raft.log.lastIndex >= index) this.#reserveUntil(index, bytes);
  }

  #reserveFor({ requestId }: AskedRequest, bytes: number): void {
    this.#open.set(requestId, bytes);
    this.#reserved += bytes;
  }

  #reserveUntil(index: Index, bytes: number): void {
    if (bytes === 0 || index <= this.#member.state.index) return;
    this.#logged.push({ index, bytes });
    this.#reserved += bytes;
  }

  #bytesOf(commands: readonly unknown[]): number {
    const { state } = this.#member;
    if (commands.length === 0) return 0;
    return state.definition ? DEFINITION_BYTES : state.mostBytesOf(commands);
  }

  /** A request that is alone always fits, so that it is served or refused. */
  #fits(bytes: number): boolean {
    if (this.#open.size === 0 && this.#logged.length === 0) return true;
    const [total, limits] = [this.#reserved + bytes, this.#limits];
    return this.#member.state.definition ? total <= limits.freeHeap : limits.hasRoomFor(total);
  }
}
