/**
 * The open calls, and their outcomes. Only `outcomeOf` decides whether a call had no effect.
 */
import type { Call, FailureCode, LocalCode } from './call.ts';

/** Messages for errors on the client's side, and for refusals that come without a reason. */
const MESSAGES: Readonly<
  Record<
    Exclude<LocalCode, 'UNAUTHORIZED'> | 'SESSION_EXPIRED' | 'ENTRY_TOO_LARGE' | 'WATCH_LOST',
    string
  >
> = {
  TIMEOUT:
    'No answer came in time. Run `npx seedraft status` to see whether the cluster has a leader, and what to do if it has none. Otherwise raise the timeout.',
  ABORTED: 'The caller aborted the call.',
  CLOSED: 'This client was closed; connect again.',
  QUEUE_FULL: 'Too many calls are open; wait for some to end, or raise maxCalls.',
  CONNECTION_LOST:
    'The connection ended before the answer came. Read the data to find out whether the request took effect.',
  UNKNOWN_OUTCOME:
    'The leader lost its leadership before it answered. Read the data to find out whether the request took effect.',
  BAD_REPLY:
    "The member's reply is not of the kind that this request expects; check the member's version of seedraft, and which state machine it runs.",
  WRONG_CLUSTER:
    'The member belongs to another cluster; check the endpoints and the cluster id. If a restore has renamed the cluster, connect again with its new name.',
  WRONG_PORT:
    'That port serves another protocol; give the client address of a member (--client-listen).',
  TLS_REQUIRED: 'The member speaks TLS; give the CA that signed its certificate (--tls-ca).',
  TLS_UNSUPPORTED: 'The member does not speak TLS; connect without a CA (remove --tls-ca).',
  CERTIFICATE_REFUSED: "The member's certificate is not accepted; check the CA (--tls-ca).",
  VERSION:
    'The members speak another version of the client protocol; upgrade this client or the members, whichever is older.',
  SESSION_EXPIRED:
    "The client's session expired before this write was answered, so the write cannot be retried safely. Read the data to find out whether it took effect.",
  ENTRY_TOO_LARGE:
    'The command is larger than the members accept; split the value over several keys.',
  WATCH_LOST:
    'The connection of the watch ended, and changes may have been missed. Read the watched data again, then start a new watch.',
};

export class Ledger {
  readonly #open = new Set<Call>();
  /** A lower bound on the earliest deadline of the open calls. */
  #nextDeadline = Infinity;
  /**
   * The last error at each address since the last answer, for the message of calls that time out.
   */
  readonly #lastErrors = new Map<string, string>();

  get size(): number {
    return this.#open.size;
  }

  get calls(): Iterable<Call> {
    return this.#open;
  }

  get deadline(): number {
    return this.#open.size > 0 ? this.#nextDeadline : Infinity;
  }

  add(call: Call): void {
    this.#open.add(call);
    if (call.deadline < this.#nextDeadline) this.#nextDeadline = call.deadline;
  }

  note(address: string, error: string): void {
    this.#lastErrors.delete(address);
    this.#lastErrors.set(address, error);
  }

  /** Notes that a member is silent, unless an earlier and more specific error is recorded. */
  noteSilence(address: string): void {
    if (!this.#lastErrors.has(address)) this.#lastErrors.set(address, 'the member is silent');
  }

  answer(call: Call, index: number, value: unknown): void {
    if (!call.open) return;
    this.#open.delete(call);
    // Clearing allocates a new table, even if the map is empty.
    if (this.#lastErrors.size > 0) this.#lastErrors.clear();
    call.settle({ ok: true, index, value });
  }

  /** Fails a call. An empty `reason` selects the code's default message. */
  fail(call: Call, code: FailureCode, reason = '', systemCode?: string): void {
    if (!call.open) return;
    this.#open.delete(call);
    const outcome = outcomeOf(call);
    call.settle({
      ok: false,
      code,
      reason: reason === '' ? this.#defaultMessage(code, call) : reason,
      outcome,
      ...(systemCode !== undefined && { systemCode }),
    });
  }

  #defaultMessage(code: FailureCode, { ask }: Call): string {
    if (code === 'TIMEOUT' && 'address' in ask && ask.address !== null) {
      return `${ask.address} gave no answer in time; check that this member runs and is reachable, and whether its log says that it hangs. Otherwise raise the timeout.`;
    }
    const own = MESSAGES[code as keyof typeof MESSAGES] ?? `The member replied ${code}.`;
    return code === 'TIMEOUT' ? this.withLastErrors(own) : own;
  }

  withLastErrors(message: string): string {
    if (this.#lastErrors.size === 0) return message;
    const errors = [...this.#lastErrors].map(([address, error]) => `${address}: ${error}`);
    return `${message} Last errors: ${errors.join('; ')}`;
  }

  /**
   * Gives up every call whose deadline has passed, and returns whether there were any. Scans all
   * open calls, but only when one may be due.
   */
  expire(at: number, giveUp: (call: Call) => void): boolean {
    if (at < this.#nextDeadline) return false;
    let next = Infinity;
    const due: Call[] = [];
    for (const call of this.#open) {
      if (call.deadline <= at) due.push(call);
      else next = Math.min(next, call.deadline);
    }
    this.#nextDeadline = next;
    for (const call of due) giveUp(call);
    return due.length > 0;
  }
}

/**
 * Whether a call that fails now may have had an effect, or may still have one. It has none if
 * nothing was sent, or if every submission was refused. Its command must then never be sent again,
 * which Unit ensures.
 */
function outcomeOf({ ask, unit }: Call): 'not applied' | 'unknown' {
  if (ask.type !== 'command' && ask.type !== 'batch' && ask.type !== 'admin') return 'not applied';
  return unit !== null && (unit.doubt || unit.connection !== null) ? 'unknown' : 'not applied';
}
