/**
 * The running member that `createNode` returns: requests to the cluster through this member, and
 * its state. Commands and reads reach the leader through the core; changes of members and transfers
 * use a connection to the leader. Refusals are thrown as a SeedraftError, like those of a client,
 * and a promise resolves only when its change is committed.
 */

import {
  type GatewayRequest,
  isTransient,
  livePortOf,
  MemberGateway,
} from '../../api/src/index.ts';
import { assertOptions, timerDelay } from '../../basics/src/index.ts';
import {
  assertReadMode,
  CALL_OPTIONS,
  type CallOptions,
  CHANGE_OPTIONS,
  type ChangeOptions,
  type ConnectOptions,
  Deadline,
  type JoinOptions,
  join,
  type ReserveOptions,
  requestId,
  SeedraftError,
  type Ticket,
  type TicketDesk,
} from '../../client/src/index.ts';
import type { Member, MemberChange, MemberId } from '../../core/src/index.ts';
import { callsOf, DefinedMachine, TableMachine, type Transport } from '../../machine/src/index.ts';
import type { RunningNode } from '../../node/src/index.ts';
import {
  type ClientReply,
  type ReadMode,
  refusalMessage,
  type StateMachine,
} from '../../replica/src/index.ts';
import { type LeaderTask, whileLeader } from './leader-task.ts';
import type { Apis } from './serve/apis.ts';
import { askStatus, leaderAsker } from './serve/ask-leader.ts';

/** The type in serve/probes.ts would make users' type checks need the optional SDK of S3. */
interface Probes {
  readonly address: string;
  close(): Promise<void>;
}

type Ok = Extract<ClientReply, { type: 'Ok' }>;

const TIMEOUT_MS = 10_000;
const BRIEF = { digest: false } as const;

/**
 * A running member, created by `createNode`. Its methods work on leaders and followers alike.
 * Requests that fail throw a `SeedraftError` with a `code`, and an `outcome` that tells whether
 * they may have taken effect. They give up after 10 s, or after their `timeout`.
 */
export class NodeHandle implements RunningNode {
  /** Id of this member. */
  readonly id: MemberId;
  /** Name of the cluster. */
  readonly clusterId: string;
  /**
   * Resolves when the member has stopped, with the code and the reason. The code after `stop()` is
   * STOPPED.
   */
  readonly stopped: RunningNode['stopped'];
  /**
   * The state machine of this member, for reading. Only commands may change it. With the state on
   * disk it may show a part of a batch, which `query` never does.
   */
  readonly stateMachine: StateMachine;
  /** Addresses of the ports for other protocols, `host:port` by protocol. */
  readonly apis: Apis['addresses'];
  /** Address of the port for monitoring; empty if there is none. */
  readonly httpAddress: string;
  readonly #probes: Probes | null;
  readonly #node: RunningNode;
  readonly #apis: Apis;
  readonly #gateway: MemberGateway;
  /** Ends each live query of this program. Null once the member is stopping. */
  #liveQueries: Set<() => void> | null = new Set();
  /** Ends each task of `whileLeader`. Null once the member is stopping. */
  #tasks: Set<() => void> | null = new Set();
  readonly #credentials: () => Pick<ConnectOptions, 'token' | 'tls'>;

  /** `credentials` returns the admin credentials with which this member connects to others. */
  constructor(
    node: RunningNode,
    stateMachine: StateMachine,
    apis: Apis,
    credentials: () => Pick<ConnectOptions, 'token' | 'tls'>,
    probes: Probes | null = null,
  ) {
    this.#node = node;
    this.id = node.id;
    this.clusterId = node.clusterId;
    this.stopped = node.stopped;
    this.stateMachine = stateMachine;
    this.apis = apis.addresses;
    this.#apis = apis;
    this.httpAddress = probes?.address ?? '';
    this.#probes = probes;
    // The ports also close if the member stops by itself.
    void node.stopped.then(() => Promise.all([apis.stop(), probes?.close()]));
    void node.stopped.then(() => this.#endLiveQueries());
    this.#credentials = credentials;
    const askLeader = leaderAsker(() => node.status(BRIEF), credentials);
    this.#gateway = new MemberGateway(node, {
      askLeader,
      showsRevisions: true,
      within: TIMEOUT_MS,
      leaderless: TIMEOUT_MS,
    });
    if (stateMachine instanceof DefinedMachine || stateMachine instanceof TableMachine) {
      Object.assign(this, callsOf(stateMachine.spec, this.#transport()));
    }
  }

  // --- state

  /** Whether this member is the leader, as far as it knows. */
  get isLeader(): boolean {
    return this.#node.status(BRIEF).role === 'leader';
  }

  /** Id of the leader; 0 if this member knows none. */
  get leaderId(): MemberId {
    return this.#node.status(BRIEF).leader;
  }

  /** All members in the latest configuration that this member knows, including itself. */
  get peers(): readonly Member[] {
    return this.#node.status(BRIEF).configuration.members;
  }

  get clusterSize(): number {
    return this.peers.length;
  }

  /**
   * Starts `task` each time this member becomes the leader, once its state has every acknowledged
   * command. The signal aborts when it loses the role or stops. A leader that is cut off notices
   * that late, so two tasks can overlap: fence their work with `term`, which grows with each leader.
   * Returns a function that aborts the task, and starts no further one.
   */
  whileLeader(task: LeaderTask): () => void {
    if (typeof task !== 'function')
      throw new TypeError('whileLeader: give a function, such as async (signal) => {}.');
    if (this.#tasks === null) return () => {};
    const end = whileLeader(this.#node, task);
    this.#tasks.add(end);
    return () => {
      this.#tasks?.delete(end);
      end();
    };
  }

  // --- requests

  /**
   * Replicates a command, and returns the answer of the state machine once this member has applied
   * it. A command that is answered was applied exactly once.
   *
   * @example
   * ```ts
   * const total = await node.propose(['add', 5]);
   * ```
   */
  async propose(command: unknown, options?: CallOptions): Promise<unknown> {
    return (await this.#ask({ type: 'Command', command }, options)).value;
  }

  /**
   * Asks the state machine without changing it. `linearizable` reads include every acknowledged
   * write; `lease` reads do too, without asking other members, if clocks run at nearly the same
   * speed; `stale` reads return this member's own state.
   */
  async query(
    query: unknown,
    mode: ReadMode = 'linearizable',
    options?: CallOptions,
  ): Promise<unknown> {
    return (await this.#ask({ type: 'Query', mode, query }, options)).value;
  }

  /**
   * Adds, promotes, demotes, removes or updates members. Resolves once the change is committed.
   * Several changes at once need the mode `joint`. Without `force`, it fails with LAGGING if the
   * voters that can store entries would be no majority.
   */
  async changeMembership(
    changes: readonly MemberChange[],
    mode: 'single' | 'joint' | 'explicit' = 'single',
    options: ChangeOptions = {},
  ): Promise<void> {
    assertOptions(options, CHANGE_OPTIONS);
    const { force = false } = options;
    await this.#call({ type: 'ChangeMembership', changes, mode, force }, options);
  }

  /** Reserves an id for a new member at an address, like `members.requestId` of a client. */
  requestId(peerAddress: string, options: ReserveOptions = {}): Promise<Ticket> {
    const deadline = new Deadline(options, TIMEOUT_MS);
    return requestId(this.#desk(options), peerAddress, options, deadline);
  }

  /** Makes the members with these tickets voters, all or none, like `members.join` of a client. */
  join(tickets: readonly Pick<Ticket, 'reservedId'>[], options: JoinOptions = {}): Promise<void> {
    return join(this.#desk(options), tickets, options, new Deadline(options, TIMEOUT_MS));
  }

  /** Ends a joint configuration that was kept with `stayJoint`. */
  leaveJoint(options?: CallOptions): Promise<void> {
    return this.changeMembership([], 'explicit', options);
  }

  /**
   * Transfers leadership to member `target`, or to the most suitable one. Resolves with the id of
   * the new leader.
   */
  async transferLeader(target: MemberId = 0, options?: CallOptions): Promise<MemberId> {
    return (await this.#ask({ type: 'TransferLeadership', target }, options)).value as MemberId;
  }

  /** @internal */
  get isStateWrong(): boolean {
    return this.#node.isStateWrong;
  }

  /** Transfers leadership to this member, without waiting for an election timeout. */
  async campaign(options: CallOptions = {}): Promise<void> {
    assertOptions(options, CALL_OPTIONS);
    if (this.isLeader) return;
    await this.transferLeader(this.id, options);
    // The old leader may report the new term before this member has counted its votes.
    const deadline = new Deadline(options, TIMEOUT_MS);
    await deadline.until(() => Promise.resolve(this.isLeader || undefined));
  }

  /** Transfers leadership to another member, if this one is the leader. */
  async demote(options?: CallOptions): Promise<void> {
    assertOptions(options, CALL_OPTIONS);
    if (this.isLeader) await this.transferLeader(0, options);
  }

  /**
   * Removes this member from the cluster for good. It then stops by itself (`stopped`:
   * MEMBER_REMOVED).
   */
  leave(options?: ChangeOptions): Promise<void> {
    return this.changeMembership([{ type: 'remove', id: this.id }], 'single', options);
  }

  /** Takes a snapshot. Resolves once it is durable, with the index of its last entry. */
  async snapshot(options?: CallOptions): Promise<number> {
    return (await this.#ask({ type: 'Snapshot' }, options)).index;
  }

  #ask(request: GatewayRequest, options: CallOptions | undefined): Promise<Ok> {
    assertOptions(options, CALL_OPTIONS);
    return this.#call(request, options ?? {});
  }

  #transport(): Transport {
    let lastIndex = 0;
    return {
      live: livePortOf(this.#gateway, {
        lastIndex: () => lastIndex,
        endFor: (refusal) => (isTransient(refusal.code) ? null : { error: errorOf(refusal) }),
        beforeClose: (action) => {
          if (this.#liveQueries === null) queueMicrotask(action);
          this.#liveQueries?.add(action);
          return () => void this.#liveQueries?.delete(action);
        },
      }),
      skipsValidation: this.stateMachine instanceof TableMachine,
      command: async (command, options) => {
        const { index, value } = await this.#call({ type: 'Command', command }, options);
        lastIndex = Math.max(lastIndex, index);
        return value;
      },
      query: async (query, options) =>
        (await this.#call({ type: 'Query', mode: options?.mode ?? 'linearizable', query }, options))
          .value,
    };
  }

  #endLiveQueries(): void {
    const all = this.#liveQueries ?? [];
    this.#liveQueries = null;
    for (const end of all) end();
  }

  async #call(request: GatewayRequest, { timeout, signal }: CallOptions = {}): Promise<Ok> {
    if (request.type === 'Query') assertReadMode(request.mode);
    if (signal?.aborted) throw aborted('not applied');
    const reply = this.#gateway.ask(
      request,
      timeout ? timerDelay(timeout) : (timeout ?? undefined),
    );
    if (!signal) return throwUnlessOk(await reply);

    const outcome = request.type === 'Query' ? 'not applied' : 'unknown';
    const answered = new Promise<ClientReply>((resolve, reject) => {
      const onAbort = (): void => reject(aborted(outcome));
      signal.addEventListener('abort', onAbort, { once: true });
      void reply.then(resolve, reject).finally(() => signal.removeEventListener('abort', onAbort));
    });
    return throwUnlessOk(await answered);
  }

  #desk({ signal }: CallOptions): TicketDesk {
    return {
      status: (within, address) =>
        address === undefined || address === this.clientAddress
          ? Promise.resolve(this.status())
          : askStatus(address, this.clusterId, this.#credentials(), within),
      change: async (changes, mode, timeout) => {
        const options = { timeout, ...(signal && { signal }) };
        await this.#call({ type: 'ChangeMembership', changes, mode }, options);
      },
    };
  }

  // --- delegated to the RunningNode

  /** Address at which other members reach this member. */
  get peerAddress(): string {
    return this.#node.peerAddress;
  }

  /** Address at which clients reach this member; empty if there is none. */
  get clientAddress(): string {
    return this.#node.clientAddress;
  }

  /** The current state of this member: role, leader, log, members and problems. */
  status(...options: Parameters<RunningNode['status']>): ReturnType<RunningNode['status']> {
    assertOptions(options[0], { digest: true });
    // Copied, because `problems` would otherwise be computed when it is read.
    return { ...this.#node.status(...options) };
  }

  /** @internal */
  clusterTimeNow(): number {
    return this.#node.clusterTimeNow();
  }

  request(...args: Parameters<RunningNode['request']>): ReturnType<RunningNode['request']> {
    return this.#node.request(...args);
  }

  /** The whole state as a stream, including everything acknowledged so far. */
  backup(): ReturnType<RunningNode['backup']> {
    return this.#node.backup();
  }

  /**
   * Calls a function with each new role of this member, and with its role when the members change.
   * Returns a function that ends this.
   */
  onChange(...change: Parameters<RunningNode['onChange']>): () => void {
    return this.#node.onChange(...change);
  }

  /**
   * Reports changes of the state machine on this member. Returns a function that ends the watch, or
   * null if the state machine does not support the query.
   */
  watch(...watch: Parameters<RunningNode['watch']>): ReturnType<RunningNode['watch']> {
    return this.#node.watch(...watch);
  }

  /** The metrics that `/metrics` shows. */
  metrics(): ReturnType<RunningNode['metrics']> {
    return this.#node.metrics();
  }

  setIsolated(isolated: boolean): void {
    this.#node.setIsolated(isolated);
  }

  accept(...accepted: Parameters<RunningNode['accept']>): void {
    this.#node.accept(...accepted);
  }

  reloadTls(material: Parameters<RunningNode['reloadTls']>[0]): void {
    this.#node.reloadTls(material);
  }

  /** @internal */
  stopWith(closePorts: () => Promise<void>): Promise<void> {
    return this.#node.stopWith(closePorts);
  }

  /** Finishes running effects, transfers leadership, waits for open requests, and stops the member. */
  async stop(): Promise<void> {
    const tasks = this.#tasks ?? [];
    this.#tasks = null;
    for (const end of tasks) end();
    this.#endLiveQueries();
    await this.#node.stopWith(() => this.#apis.stop());
    await this.#probes?.close();
  }

  /** Stops the member at the end of an `await using` block. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }
}

function aborted(outcome: SeedraftError['outcome']): SeedraftError {
  return new SeedraftError('ABORTED', 'ABORTED: the call was aborted by its signal.', outcome);
}

function errorOf({ code, reason }: Extract<ClientReply, { type: 'Refused' }>): SeedraftError {
  const message = reason || refusalMessage(code);
  return new SeedraftError(code, `${code}: ${message}`, 'not applied');
}

function throwUnlessOk(reply: ClientReply): Ok {
  switch (reply.type) {
    case 'Ok':
      return reply;
    case 'Refused':
      throw errorOf(reply);
    case 'Unknown':
      throw new SeedraftError(
        'UNKNOWN_OUTCOME',
        'UNKNOWN_OUTCOME: no answer in time. The command may have taken effect, or may still do so: read the data to find out.',
        'unknown',
      );
  }
}
