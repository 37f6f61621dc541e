/**
 * The session table, which executes each command exactly once (dissertation 6.3). It is part of the
 * replicated state: only applied entries change it, snapshots contain it, and the digest covers it.
 *
 * The id of a session is the index of its entry, so no id is used twice. A command carries
 * (session, sequence). The first one with a sequence runs; later ones get its result. Results below
 * the client's firstIncomplete are forgotten, because the client has them. A command of an unknown
 * or expired session never runs: without the results, a repetition could not be distinguished from
 * a first attempt. Sessions expire by cluster time, which is in the log, so they expire at the same
 * entry on every member.
 */
import { type Digest, Hash64 } from '../../../codec/src/index.ts';
import { type Expiring, ExpiryQueue } from './expiry.ts';

/**
 * The maximum number of results that a session remembers. Beyond this, commands are refused before
 * they run (OVERLOADED), and the client must raise firstIncomplete. Dropping the oldest result
 * instead would make a repeated command look as if it had never run.
 */
export const MAX_REMEMBERED = 4096;

/** Each session's results may take this many bytes before they count towards the state's limit. */
export const UNCOUNTED_RESULT_BYTES = 1024;

/**
 * What to do with a command: run it, answer it with the remembered result (bytes), or refuse it.
 * STALE_SEQUENCE: the client has already confirmed that it has this result.
 */
export type Admission =
  'execute' | Uint8Array | 'SESSION_EXPIRED' | 'STALE_SEQUENCE' | 'OVERLOADED';

/** A session in the form that snapshots contain. */
export type FrozenSession = readonly [
  id: number,
  timeout: number,
  lastActive: number,
  firstIncomplete: number,
  results: readonly (readonly [sequence: number, result: Uint8Array])[],
];

/**
 * Whether a saved session belongs to the state at this cluster time. Applying an entry deletes the
 * expired ones, so the row of such a session is one that the database has brought back.
 */
export function isUnexpired([, timeout, lastActive]: FrozenSession, time: number): boolean {
  return lastActive + timeout > time;
}

interface Remembered {
  readonly result: Uint8Array;
  readonly hi: number;
  readonly lo: number;
}

interface Session extends Expiring {
  readonly timeout: number;
  firstIncomplete: number;
  readonly results: Map<number, Remembered>;
  resultBytes: number;
  /** Hash of the session without its results. Signed integers, which V8 stores without a box. */
  hi: number;
  lo: number;
}

const hash = new Hash64();

export class Sessions {
  /** By id. Ids grow with each registration, so the iteration order is the same on every member. */
  readonly #table = new Map<number, Session>();
  readonly #expiry = new ExpiryQueue<Session>();
  /**
   * Sums of the hashes of all sessions and results. They do not depend on order, and adding or
   * removing one costs one addition.
   */
  #hi = 0;
  #lo = 0;
  /**
   * The ids of the sessions changed since the last `takeChanged`, or null if changes are not
   * recorded.
   */
  #changed: Set<number> | null = null;
  /** The bytes of the remembered results that count towards the state's limit. */
  resultBytes = 0;

  get size(): number {
    return this.#table.size;
  }

  /** The cluster time at which the next session expires, in ms, or Infinity. */
  get nextDeadline(): number {
    return this.#expiry.first()?.deadline ?? Infinity;
  }

  digest(): Digest {
    return { hi: this.#hi >>> 0, lo: this.#lo >>> 0 };
  }

  has(id: number): boolean {
    return this.#table.has(id);
  }

  /** Whether `admit` would run this command at `time`. It changes nothing. */
  wouldRun(id: number, sequence: number, time: number): boolean {
    const session = this.#table.get(id);
    if (session === undefined || session.deadline <= time) return false;
    return sequence >= session.firstIncomplete && !session.results.has(sequence);
  }

  open(id: number, timeout: number, time: number): void {
    this.#insert(id, timeout, time, 1);
  }

  /** Closes a session. Returns false if there is no such session. */
  close(id: number): boolean {
    const session = this.#table.get(id);
    if (session === undefined) return false;
    for (const [sequence, remembered] of session.results) {
      this.#forget(session, sequence, remembered);
    }
    this.#count(session, -1);
    session.closed = true;
    this.#changed?.add(id);
    this.#table.delete(id);
    this.#expiry.trim(this.#table.size);
    return true;
  }

  /** Closes one session that has expired by `time`. Returns its id, or 0 if there is none. */
  expireOne(time: number): number {
    const first = this.#expiry.first();
    if (first === undefined || first.deadline > time) return 0;
    this.close(first.id);
    return first.id;
  }

  /**
   * Decides what to do with a command that is applied at cluster time `time`. Also extends the
   * session, and forgets the results that the client has confirmed.
   */
  admit(id: number, sequence: number, firstIncomplete: number, time: number): Admission {
    const session = this.#table.get(id);
    if (session === undefined) return 'SESSION_EXPIRED';

    this.#count(session, -1);
    session.deadline = time + session.timeout;
    if (firstIncomplete > session.firstIncomplete) this.#complete(session, firstIncomplete);
    this.#seal(session);

    if (sequence < session.firstIncomplete) return 'STALE_SEQUENCE';
    const remembered = session.results.get(sequence);
    if (remembered !== undefined) return remembered.result;
    if (session.results.size >= MAX_REMEMBERED) return 'OVERLOADED';
    return 'execute';
  }

  /**
   * Stores the result as bytes, because a state machine may later change the object that it
   * returned.
   */
  remember(id: number, sequence: number, result: Uint8Array): void {
    const session = this.#table.get(id)!;
    hash.reset(id, 1).number(sequence).bytes(result);
    const hi = hash.hi | 0;
    const lo = hash.lo | 0;
    session.results.set(sequence, { result, hi, lo });
    this.#addResultBytes(session, result.length);
    this.#hi = (this.#hi + hi) | 0;
    this.#lo = (this.#lo + lo) | 0;
  }

  /**
   * A copy of the whole table. It takes a few words per session; results are immutable, and are
   * shared.
   */
  freeze(): FrozenSession[] {
    const frozen: FrozenSession[] = [];
    for (const session of this.#table.values()) frozen.push(frozenSession(session));
    return frozen;
  }

  /** Begins to record changes, for a state on disk. */
  recordChanges(): void {
    this.#changed = new Set();
  }

  /** Returns the sessions that changed since the last call, by id, with null for closed ones. */
  takeChanged(): (readonly [id: number, session: FrozenSession | null])[] {
    const changed = [...this.#changed!].map((id) => {
      const session = this.#table.get(id);
      return [id, session === undefined ? null : frozenSession(session)] as const;
    });
    this.#changed!.clear();
    return changed;
  }

  /** Removes all sessions before a snapshot is restored. */
  clear(): void {
    for (const id of [...this.#table.keys()]) this.close(id);
  }

  /** Adds one session of a snapshot; called in order of id. */
  restore([id, timeout, lastActive, firstIncomplete, results]: FrozenSession): void {
    this.#insert(id, timeout, lastActive, firstIncomplete);
    for (const [sequence, result] of results) this.remember(id, sequence, result);
  }

  #insert(id: number, timeout: number, lastActive: number, firstIncomplete: number): void {
    const deadline = lastActive + timeout;
    const session: Session = {
      id,
      deadline,
      closed: false,
      placed: deadline,
      timeout,
      firstIncomplete,
      results: new Map(),
      resultBytes: 0,
      hi: 0,
      lo: 0,
    };
    this.#table.set(id, session);
    this.#expiry.add(session);
    this.#seal(session);
  }

  #complete(session: Session, firstIncomplete: number): void {
    session.firstIncomplete = firstIncomplete;
    session.results.forEach((remembered, sequence) => {
      if (sequence < firstIncomplete) this.#forget(session, sequence, remembered);
    });
  }

  #forget(session: Session, sequence: number, remembered: Remembered): void {
    session.results.delete(sequence);
    this.#addResultBytes(session, -remembered.result.length);
    this.#hi = (this.#hi - remembered.hi) | 0;
    this.#lo = (this.#lo - remembered.lo) | 0;
  }

  #addResultBytes(session: Session, bytes: number): void {
    this.resultBytes -= Math.max(session.resultBytes, UNCOUNTED_RESULT_BYTES);
    session.resultBytes += bytes;
    this.resultBytes += Math.max(session.resultBytes, UNCOUNTED_RESULT_BYTES);
  }

  /** Adds the hash of a session whose fields have been changed. */
  #seal(session: Session): void {
    this.#changed?.add(session.id);
    hash.reset(session.id, 2).number(session.timeout).number(session.deadline);
    hash.number(session.firstIncomplete);
    session.hi = hash.hi | 0;
    session.lo = hash.lo | 0;
    this.#count(session, 1);
  }

  #count(session: Session, sign: 1 | -1): void {
    this.#hi = (this.#hi + sign * session.hi) | 0;
    this.#lo = (this.#lo + sign * session.lo) | 0;
  }
}

function frozenSession(session: Session): FrozenSession {
  const { id, timeout, deadline, firstIncomplete, results } = session;
  const kept: [number, Uint8Array][] = [];
  for (const [sequence, { result }] of results) kept.push([sequence, result]);
  return [id, timeout, deadline - timeout, firstIncomplete, kept];
}
