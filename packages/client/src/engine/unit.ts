/**
 * A unit is one request with all its submissions. It usually belongs to one call; several small
 * commands may share one, and some are the client's own.
 *
 * Exactly-once semantics depend on two invariants. While an earlier submission of a write may still
 * take effect (`doubt`), the unit keeps its session, its sequence number and exactly the same
 * commands. Without `doubt`, nothing sent so far will ever take effect; only then are the commands
 * of settled calls left out, since their callers were told that they had no effect.
 */
import type { ClientRequest } from '../../../replica/src/index.ts';
import type { NodeRequest } from '../../../wire/src/index.ts';
import type { Call } from './call.ts';
import type { Connection } from './connection.ts';
import type { Session } from './session.ts';

export type UnitKind =
  | 'write'
  | 'query'
  | 'admin'
  | 'status'
  | 'watch'
  // The client's own requests:
  | 'open session'
  | 'keep alive'
  | 'close session'
  | 'probe';

export class Unit {
  readonly kind: UnitKind;
  calls: readonly Call[];
  /** The session of a write; null without a session, or if none was chosen yet. */
  session: Session | null = null;
  sequence = 0;
  /**
   * True if an earlier submission may still take effect. Never cleared, since only an Ok for the
   * same sequence number resolves it.
   */
  doubt = false;
  /**
   * The connection of the latest submission that is in flight. A member that became silent may have
   * the request too.
   */
  connection: Connection | null = null;
  /**
   * The client's attempt to reach the leader in which it was submitted. Failures in the same
   * attempt count once.
   */
  epoch = 0;
  /** When the request was first sent, or -1. No member can have seen it earlier. */
  firstSentAt = -1;
  /** The latest attempt: its time, its size, and where it ends in the connection's byte stream. */
  sentAt = 0;
  bytes = 0;
  endOffset = 0;
  /** Orders the writes that wait for room in the leader's queue. */
  place = 0;
  hasWaited = false;
  /** True once a watch has started: its first event has arrived and returned the credit. */
  isWatching = false;
  /** True if a lease read was refused for lack of a lease, and uses a read index from now on. */
  isDowngraded = false;
  /** The commands of the last submission. */
  #commands: readonly unknown[] | null = null;

  constructor(kind: UnitKind, calls: readonly Call[]) {
    this.kind = kind;
    this.calls = calls;
    for (const call of calls) call.unit = this;
  }

  /** Whether a caller still waits for it. */
  get isWanted(): boolean {
    for (const call of this.calls) if (call.open) return true;
    return false;
  }

  /** Whether this request may overtake earlier requests that wait for a slow link. */
  get isUrgent(): boolean {
    const ask = this.calls[0]?.ask;
    if (ask === undefined) return this.kind !== 'close session';
    return ask.type === 'command' && ask.isUrgent === true;
  }

  /** Whether any member can answer it, not only the leader. */
  get isLocal(): boolean {
    const ask = this.calls[0]?.ask;
    return (
      ask !== undefined &&
      (ask.type === 'watch' ||
        ask.type === 'status' ||
        (ask.type === 'query' && ask.mode === 'stale'))
    );
  }

  /** The specific member that must answer it, or null if any member or the leader may. */
  get address(): string | null {
    const ask = this.calls[0]?.ask;
    return ask?.type === 'status' || ask?.type === 'admin' ? ask.address : null;
  }

  /**
   * Whether a caller waits for an answer that only the member that was asked can give. An
   * operator's request, such as a snapshot, may itself be what keeps that member silent.
   */
  get isBound(): boolean {
    return this.isWanted && (this.kind === 'admin' || this.address !== null);
  }

  /** Whether it may be sent again although an earlier submission may have been executed. */
  get isRepeatable(): boolean {
    if (this.kind === 'write') return this.session !== null;
    if (this.kind === 'query' || this.kind === 'open session') return true;
    const ask = this.calls[0]?.ask;
    if (ask?.type === 'admin') {
      // A Resume is not repeated, since it could undo the pause of another operator.
      return ['Snapshot', 'Entries', 'Pause'].includes(ask.request.type);
    }
    return ask?.type === 'status';
  }

  request(): ClientRequest | NodeRequest {
    switch (this.kind) {
      case 'write':
      case 'keep alive':
        return this.#write();
      case 'open session':
        return { type: 'OpenSession', timeout: this.session!.timeout };
      case 'close session':
        return { type: 'CloseSession', sessionId: this.session!.id };
      case 'probe':
        return { type: 'Status' };
      default:
        return this.#ofCall();
    }
  }

  #ofCall(): ClientRequest | NodeRequest {
    const { ask } = this.calls[0]!;
    switch (ask.type) {
      case 'query': {
        const mode = this.isDowngraded ? 'linearizable' : ask.mode;
        return { type: 'Query', mode, query: ask.query };
      }
      case 'admin':
        return ask.request;
      case 'watch':
        return { type: 'Watch', query: ask.query };
      default:
        return { type: 'Status' };
    }
  }

  #write(): ClientRequest {
    const session = this.session;
    const sessionId = session?.id ?? 0;
    const { sequence } = this;
    const firstIncomplete = session?.firstIncomplete ?? 0;
    if (!this.doubt) this.calls = this.calls.filter((call) => call.open);
    const ask = this.calls[0]?.ask;
    if (this.calls.length === 1 && ask?.type === 'command') {
      const { command } = ask;
      return { type: 'Command', sessionId, sequence, firstIncomplete, command };
    }
    if (!this.doubt || this.#commands === null) this.#commands = commandsOf(this.calls);
    const commands = this.#commands;
    return { type: 'Batch', sessionId, sequence, firstIncomplete, commands };
  }
}

/** An empty batch is allowed: it keeps a session alive. */
function commandsOf(calls: readonly Call[]): readonly unknown[] {
  const first = calls[0]?.ask;
  if (first?.type === 'batch') return first.commands;
  return calls.map(({ ask }) => (ask.type === 'command' ? ask.command : null));
}
