/**
 * Implements the gateway (gateway.ts) on the member's own `request`. The core forwards a follower's
 * commands and reads to the leader. Compared with a client of its own, that needs no second
 * session, and the reply arrives only after this member has applied the command.
 *
 * Requests are retried through elections, overload and lost replies until their deadline. A write
 * is retried only with the same session and sequence number, so it is applied at most once. After
 * an `Unknown` attempt the outcome stays unknown until an `Ok`; a later refusal does not change
 * that.
 *
 * All clients share one session, because opening one costs a log entry and many clients connect for
 * a single request.
 */
import { Session, verdictOn } from '../../client/src/engine/index.ts';
import type { ClientRefusalCode, ClientReply, ClientRequest } from '../../replica/src/index.ts';
import type { MemberStatus } from '../../wire/src/index.ts';
import { Deadline, MAX_BACKOFF_MS } from './deadline.ts';
import {
  defaultGatewayLimits,
  type Gateway,
  type GatewayHost,
  type GatewayLimits,
  type GatewayOptions,
  type GatewayRequest,
} from './gateway.ts';
import { type Write, WriteBatcher } from './write-batcher.ts';

type Refused = Extract<ClientReply, { type: 'Refused' }>;

/** The session timeout in ms of cluster time. A write that outlasts it may end as unknown. */
const SESSION_TIMEOUT = 60_000;

/**
 * Whether a retry may succeed, as after an election, a leadership transfer or back-pressure. A
 * stopped or damaged member will keep refusing.
 */
export function isTransient(code: ClientRefusalCode): boolean {
  const verdict = verdictOn(code);
  if (code === 'STOPPED' || code === 'MEMBER_DAMAGED') return false;
  return verdict === 'elsewhere' || verdict === 'later';
}

const BRIEF = { digest: false } as const;

/**
 * The longest backoff while the leader's queue is full. It is long because each retry may send a
 * large value over a slow link.
 */
const MAX_OVERLOAD_BACKOFF_MS = 1000;

export class MemberGateway implements Gateway {
  readonly #host: GatewayHost;
  readonly #limits: GatewayLimits;
  readonly #sendToLeader: GatewayOptions['askLeader'];
  readonly #batcher: WriteBatcher;
  readonly #hasFixedTimeout: boolean;
  #session: Session | null = null;
  #opening: Promise<Session | ClientReply> | null = null;
  #open = 0;
  /** The writes that wait for room in a session, oldest first. Each is handed a sequence number. */
  readonly #waitingWrites = new WeakMap<Session, Set<(sequence: number) => void>>();
  #isStopped = false;

  constructor(host: GatewayHost, { askLeader, showsRevisions, ...limits }: GatewayOptions = {}) {
    this.#batcher = new WriteBatcher(
      (write) => this.#write(write, this.#deadline()),
      showsRevisions,
    );
    this.#host = host;
    this.#sendToLeader = askLeader;
    this.#limits = { ...defaultGatewayLimits, ...limits };
    this.#hasFixedTimeout = limits.within !== undefined;
    void host.stopped?.then(() => {
      this.#isStopped = true;
    });
  }

  status(options?: { readonly digest?: boolean }): MemberStatus {
    return this.#host.status(options);
  }

  clusterTimeNow(): number {
    return this.#host.clusterTimeNow();
  }

  watch(
    query: unknown,
    notify: (index: number, change: unknown) => void,
    onLost: () => void,
  ): (() => void) | null {
    return this.#host.watch(query, notify, onLost);
  }

  onChange(notify: (role: MemberStatus['role']) => void): () => void {
    return this.#host.onChange(notify);
  }

  /** `within` replaces both timeouts, in ms. Such a write shares no entry with others. */
  async ask(request: GatewayRequest, within?: number): Promise<ClientReply> {
    if (this.#open >= this.#limits.maxOpen) return this.#refused('OVERLOADED');

    this.#open += 1;
    try {
      const deadline = this.#deadline(within);
      switch (request.type) {
        case 'Command':
        case 'Batch':
          return await (within === undefined
            ? this.#batcher.ask(request)
            : this.#write(request, deadline));
        case 'Query':
        case 'Snapshot':
          return await this.#retry(request, deadline, (attempt) => this.#host.request(attempt));
        default:
          return await this.#retry(request, deadline, (attempt) =>
            this.#askLeader(attempt, deadline),
          );
      }
    } finally {
      this.#open -= 1;
    }
  }

  /** A timeout that the caller has chosen is never extended. */
  #deadline(within?: number): Deadline {
    if (within !== undefined) return new Deadline({ ...this.#limits, within, leaderless: within });
    return new Deadline(this.#limits, this.#hasFixedTimeout ? undefined : this.#sinceTransfer);
  }

  readonly #sinceTransfer = (): number => {
    const since = this.#host.sinceSlowTransfer?.() ?? Infinity;
    return since < Infinity && !this.#isStopped && this.#knowsLeader() ? since : Infinity;
  };

  /** Repeats a request after refusals, but never after an Unknown. */
  async #retry(
    request: ClientRequest,
    deadline: Deadline,
    send: (request: ClientRequest) => Promise<ClientReply>,
  ): Promise<ClientReply> {
    const isRead = request.type === 'Query';
    for (;;) {
      const reply = await this.#within(deadline, isRead, send(request));
      if (reply.type !== 'Refused' || !isTransient(reply.code)) return reply;
      if (!(await this.#backOff(deadline))) return reply;
    }
  }

  async #write(request: Write, deadline: Deadline): Promise<ClientReply> {
    let unknownReply: ClientReply | null = null;
    let session: Session | null = null;
    let sequence = 0;
    try {
      for (;;) {
        if (sequence === 0) {
          const found = await this.#getSession(deadline);
          if (!(found instanceof Session)) {
            if (!isTransient((found as Refused).code)) return found;
            if (!(await this.#backOff(deadline))) return found;
            continue;
          }
          session = found;
          if (session.hasRoom) sequence = session.take();
          else {
            sequence = await this.#waitForRoom(session, deadline);
            // A write that is sent too late would end as unknown.
            if (sequence === 0 || deadline.left() <= 0)
              return this.#refused(this.#knowsLeader() ? 'OVERLOADED' : 'NO_LEADER');
          }
        }

        const reply = await this.#submit(request, session!, sequence, deadline);
        if (reply.type === 'Ok') return reply;
        if (reply.type === 'Unknown') {
          unknownReply = reply;
          await deadline.waitForTransfer();
        } else if (reply.code === 'SESSION_EXPIRED') {
          if (this.#session === session) this.#session = null;
          if (unknownReply !== null) return unknownReply;
          // This sequence number had no effect and never will, so the write starts over with a new
          // one.
          this.#complete(session!, sequence);
          sequence = 0;
          continue;
        } else if (!isTransient(reply.code)) return unknownReply ?? reply;
        if (!(await this.#backOff(deadline, reply))) return unknownReply ?? reply;
      }
    } finally {
      if (sequence > 0) this.#complete(session!, sequence);
    }
  }

  /**
   * Returns a sequence number, or 0 at the deadline. Writes wait in a queue, since they would come
   * back from backoffs in any order.
   */
  async #waitForRoom(session: Session, deadline: Deadline): Promise<number> {
    const waiting = this.#waitingWrites.get(session) ?? new Set();
    this.#waitingWrites.set(session, waiting);
    const { promise, resolve } = Promise.withResolvers<number>();
    waiting.add(resolve);
    deadline.noteLeader(this.#knowsLeader());
    await this.#within(deadline, true, promise);
    return waiting.delete(resolve) ? 0 : promise;
  }

  #complete(session: Session, sequence: number): void {
    session.complete(sequence);
    const waiting = this.#waitingWrites.get(session);
    for (const resume of waiting ?? []) {
      if (!session.hasRoom) return;
      waiting!.delete(resume);
      resume(session.take());
    }
  }

  async #submit(
    request: Write,
    session: Session,
    sequence: number,
    deadline: Deadline,
  ): Promise<ClientReply> {
    const { id: sessionId, firstIncomplete } = session;
    const attempt: ClientRequest = { ...request, sessionId, sequence, firstIncomplete };
    const reply = await this.#within(deadline, false, this.#host.request(attempt));
    if (reply.type === 'Ok') session.usedAt = performance.now();
    return reply;
  }

  /**
   * Returns the current session, or opens one. Concurrent requests share one attempt to open it.
   */
  async #getSession(deadline: Deadline): Promise<Session | ClientReply> {
    const session = this.#session;
    // A session that may expire soon is not used, since a command could lose its result with it.
    const isFresh = session !== null && performance.now() - session.usedAt <= SESSION_TIMEOUT / 3;
    if (isFresh) return session;
    this.#opening ??= this.#openSession();
    return this.#within<Session | ClientReply>(deadline, true, this.#opening);
  }

  async #openSession(): Promise<Session | ClientReply> {
    try {
      const reply = await this.#host.request({ type: 'OpenSession', timeout: SESSION_TIMEOUT });
      // If a session was opened and its answer lost, it expires by itself.
      if (reply.type !== 'Ok') return reply.type === 'Unknown' ? this.#refused('NOT_READY') : reply;

      const session = new Session(SESSION_TIMEOUT);
      session.id = reply.index;
      session.usedAt = performance.now();
      this.#session = session;
      return session;
    } finally {
      this.#opening = null;
    }
  }

  #askLeader(request: ClientRequest, deadline: Deadline): Promise<ClientReply> {
    const { id, leader } = this.#host.status(BRIEF);
    if (leader === id || leader === 0 || this.#sendToLeader === undefined) {
      return this.#host.request(request);
    }
    return this.#sendToLeader(request, Math.max(1, deadline.left()));
  }

  /**
   * Waits for `work` until the deadline. After that, the reply is a refusal if the request
   * `isHarmless` (it changes nothing), and `Unknown` otherwise.
   */
  async #within<T>(
    deadline: Deadline,
    isHarmless: boolean,
    work: Promise<T>,
  ): Promise<T | ClientReply> {
    let timer: NodeJS.Timeout | undefined;
    const timedOut = new Promise<ClientReply>((resolve) => {
      const check = (): void => {
        const left = deadline.left();
        if (left > 0) timer = setTimeout(check, Math.ceil(left));
        else if (!isHarmless) resolve({ type: 'Unknown', index: 0, term: 0 });
        else resolve(this.#refused(this.#knowsLeader() ? 'NOT_READY' : 'NO_LEADER'));
      };
      timer = setTimeout(check, Math.max(0, deadline.left()));
    });
    try {
      return await Promise.race([work, timedOut]);
    } finally {
      clearTimeout(timer);
    }
  }

  /** Returns false if no attempt follows. Retries at a stopped member would keep its process up. */
  async #backOff(deadline: Deadline, reply?: ClientReply): Promise<boolean> {
    const isOverload = reply?.type === 'Refused' && reply.code === 'UNCOMMITTED_LIMIT';
    const longest = isOverload ? MAX_OVERLOAD_BACKOFF_MS : MAX_BACKOFF_MS;
    return !this.#isStopped && (await deadline.wait(this.#knowsLeader(), longest));
  }

  #knowsLeader(): boolean {
    return this.#host.status(BRIEF).leader !== 0;
  }

  #refused(code: ClientRefusalCode): Refused {
    return { type: 'Refused', code, leader: this.#host.status(BRIEF).leader };
  }
}
