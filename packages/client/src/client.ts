/**
 * The client's public interface: general calls for any state machine (`command`, `query`, `batch`,
 * `watch`), the built-in key-value store (`kv`), and administration (`status`, `members`,
 * `transfer`, `snapshot`). Each method is one call of the engine.
 */

import { assertOptions, type OptionNames } from '../../basics/src/index.ts';
import type { Configuration, Entry, Member, MemberChange, MemberId } from '../../core/src/index.ts';
import type { KvValue } from '../../kv/src/index.ts';
import type {
  ReadMode,
  Received,
  Sent,
  StateMachine,
  Switch,
  SwitchRequest,
} from '../../replica/src/index.ts';
import type { MemberStatus } from '../../wire/src/index.ts';
import { acquire, ELECTION_OPTIONS, type LockOptions } from './acquire.ts';
import { CALL_OPTIONS, type CallOptions, type Driver } from './driver.ts';
import type { Answered, Ask } from './engine/index.ts';
import { failure } from './error.ts';
import { HOLDER_OPTIONS, type Holder, type HolderOptions, holders } from './holders.ts';
import { Kv } from './kv.ts';
import type { Lock } from './lock.ts';
import {
  addMember,
  Deadline,
  type JoinOptions,
  join,
  type NewMember,
  type ReserveOptions,
  requestId,
  type Ticket,
  type TicketDesk,
} from './tickets.ts';
import { Watcher } from './watch.ts';

/**
 * `address` is the `host:port` of the member to ask. Default: the one the client is connected to.
 */
export interface AddressOptions extends CallOptions {
  readonly address?: string;
}

const ADDRESS_OPTIONS: OptionNames<AddressOptions> = { address: true, ...CALL_OPTIONS };
const COMMAND_OPTIONS = { apart: true, ...CALL_OPTIONS };
export const CHANGE_OPTIONS: OptionNames<ChangeOptions> = { force: true, ...CALL_OPTIONS };

export class Client {
  readonly #driver: Driver;
  readonly members: Members;

  /** Created by `connect`. */
  constructor(driver: Driver) {
    this.#driver = driver;
    this.members = new Members(driver);
  }

  /**
   * The built-in key-value store, within one namespace. `seedraft kv` and the Redis-compatible and
   * other ports use the default namespace too.
   */
  kv(namespace = 'default'): Kv {
    return new Kv(this.#driver, namespace);
  }

  /**
   * Replicates a command and returns the state machine's result. It is applied exactly once, even
   * if messages are lost. Concurrent calls take effect in any order. For `apart`, see `Ask`; use it
   * only for state machines that never return an index, or commands that do not touch the same
   * data.
   */
  command(value: unknown, options?: CallOptions & { readonly apart?: string }): Promise<unknown> {
    const apart = options?.apart ?? null;
    return this.#driver.ask(
      { type: 'command', command: value, apart },
      options,
      answered,
      COMMAND_OPTIONS,
    );
  }

  /**
   * Several commands as one entry: in order, with no other command in between. Returns an answer
   * for each. A command that the state machine turns down does not undo the others.
   */
  batch(commands: readonly unknown[], options?: CallOptions): Promise<unknown[]> {
    return this.#driver.ask({ type: 'batch', commands }, options, answered<unknown[]>);
  }

  query(value: unknown, mode: ReadMode = 'linearizable', options?: CallOptions): Promise<unknown> {
    return this.#driver.ask({ type: 'query', mode, query: value }, options, answered);
  }

  /** @internal The answer to a command or a query, with the log index at which it was given. */
  indexed(ask: Extract<Ask, { type: 'command' | 'query' }>): Promise<Answered> {
    return this.#driver.ask(ask, undefined, (answer) => answer);
  }

  /**
   * Subscribes to the changes that the state machine reports for `query`. Rejects with WATCH_LOST
   * if changes were missed. Leave the loop to end it.
   */
  watch(query: unknown, ...none: never[]): Watcher {
    assertOptions(none[0], {});
    return new Watcher(this.#driver, query);
  }

  /**
   * Waits for its turn at the lock `name`, and takes it. It is held until it is released, or until
   * this process has been gone for `ttl` ms. Throws LOCK_HELD after the timeout.
   */
  lock(name: string, options: LockOptions = {}): Promise<Lock> {
    return acquire(this.#driver, name, options);
  }

  /**
   * Leader election: waits until this process is elected, and publishes `value` to all others. The
   * same as a lock with a value.
   */
  async elect(name: string, value: KvValue, options: LockOptions = {}): Promise<Lock> {
    assertOptions(options, ELECTION_OPTIONS);
    return await acquire(this.#driver, name, { ...options, value });
  }

  /**
   * Yields the current holder of a lock or winner of an election, then each change; null for none.
   */
  holders(name: string, options: HolderOptions = {}): AsyncGenerator<Holder | null, undefined> {
    assertOptions(options, HOLDER_OPTIONS);
    return holders(this.#driver, name, options);
  }

  status(options: AddressOptions = {}): Promise<MemberStatus> {
    const address = options.address ?? null;
    return this.#driver.ask(
      { type: 'status', address },
      options,
      answered<MemberStatus>,
      ADDRESS_OPTIONS,
    );
  }

  /** Transfers leadership to `target`, or to the best successor. Resolves with the new leader. */
  transfer(target: MemberId = 0, options?: CallOptions): Promise<MemberId> {
    const request = { type: 'TransferLeadership', target } as const;
    return this.#driver.ask({ type: 'admin', request, address: null }, options, answered<MemberId>);
  }

  /**
   * Enables the features that the version of all members supports, and resolves with the cluster's
   * feature level. Afterwards no member can return to an older version. Rejects with
   * LEVEL_HELD_BACK and the names of the members that are missing or older.
   */
  async raiseLevel(options?: CallOptions): Promise<number> {
    assertOptions(options, CALL_OPTIONS);
    const { leaderAddress } = await this.status(options);
    if (leaderAddress !== '') {
      const { heldBack } = await this.status({ ...options, address: leaderAddress });
      if (heldBack !== null)
        throw failure(
          'LEVEL_HELD_BACK',
          `${heldBack}: start or upgrade that member, then try again`,
        );
    }
    const request = { type: 'RaiseLevel' } as const;
    return this.#driver.ask({ type: 'admin', request, address: null }, options, answered<number>);
  }

  /** @internal Resolves with those of commands and timers that are paused afterwards. */
  setSwitches(request: SwitchRequest): Promise<readonly Switch[]> {
    return this.#driver.ask({ type: 'admin', request, address: null }, {}, answered<Switch[]>);
  }

  /** Creates a snapshot. Resolves with its last index once it is durable. */
  snapshot(options: AddressOptions = {}): Promise<number> {
    const request = { type: 'Snapshot' } as const;
    const ask = { type: 'admin', request, address: options.address ?? null } as const;
    return this.#driver.ask(ask, options, ({ index }) => index, ADDRESS_OPTIONS);
  }

  /**
   * The entries of a member's log between two indexes, committed or not, up to the size limit of
   * one answer. For inspecting a log.
   */
  entries(
    { from, to }: { readonly from: number; readonly to: number },
    options: AddressOptions = {},
  ): Promise<readonly Entry[]> {
    const request = { type: 'Entries', from, to } as const;
    const ask = { type: 'admin', request, address: options.address ?? null } as const;
    return this.#driver.ask(ask, options, answered<readonly Entry[]>, ADDRESS_OPTIONS);
  }

  /**
   * Accepts no more calls, waits for the open ones, and disconnects. After `within` ms (default:
   * the client's timeout) open calls fail with CLOSED. Watches end immediately.
   */
  async close(options: { readonly within?: number } = {}): Promise<void> {
    assertOptions(options, { within: true });
    await this.#driver.close(options.within ?? this.#driver.timeout);
  }

  /** Closes the client at the end of an `await using` block. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

/** A client with the types of a state machine's `apply` and `query`: `connect<Machine>()`. */
export interface TypedClient<Machine extends StateMachine> extends Client {
  command(
    value: Sent<Machine['apply']>,
    options?: Parameters<Client['command']>[1],
  ): Promise<Received<Machine['apply']>>;
  batch(
    commands: readonly Sent<Machine['apply']>[],
    options?: CallOptions,
  ): Promise<Received<Machine['apply']>[]>;
  query(
    value: Sent<Machine['query']>,
    mode?: ReadMode,
    options?: CallOptions,
  ): Promise<Received<Machine['query']>>;
}

/** Cluster membership. Each change resolves once it is committed; only one can be in progress. */
export class Members {
  readonly #driver: Driver;

  constructor(driver: Driver) {
    this.#driver = driver;
  }

  async configuration(options?: CallOptions): Promise<Configuration> {
    return (await this.#status(options)).configuration;
  }

  /**
   * Reserves an id for the member that will run at `peerAddress`: an entry in the log that makes it
   * a learner, for one data directory (`createNode` with the ticket, `serve --join --id`). An
   * address that already has an id keeps it, unless `lostDisk` is set. ADDRESS_IN_USE if a voter is
   * running there.
   */
  requestId(peerAddress: string, options: ReserveOptions = {}): Promise<Ticket> {
    const deadline = new Deadline(options, this.#driver.timeout);
    return requestId(this.#desk(options), peerAddress, options, deadline);
  }

  /**
   * Makes the members with these tickets voters, all of them in one joint change, once each has
   * caught up. Waits for that, and fails with LAGGING after the timeout.
   */
  join(tickets: readonly Pick<Ticket, 'reservedId'>[], options: JoinOptions = {}): Promise<void> {
    const deadline = new Deadline(options, this.#driver.timeout);
    return join(this.#desk(options), tickets, options, deadline);
  }

  /**
   * Leaves a joint configuration that is not left automatically (`stayJoint`, `explicit`);
   * NOT_JOINT if there is none.
   */
  leaveJoint(options?: CallOptions): Promise<void> {
    return this.change([], 'explicit', options);
  }

  /**
   * Resolves with the id of the new member. ADDRESS_IN_USE if a member is recorded there already;
   * INVALID_CHANGE if another member took the id meanwhile: ask again.
   */
  async add(member: NewMember, options: CallOptions = {}): Promise<MemberId> {
    assertOptions(options, CALL_OPTIONS);
    return await addMember(
      this.#desk(options),
      member,
      new Deadline(options, this.#driver.timeout),
    );
  }

  /** Makes a learner that has caught up a voter; LAGGING if it has not. */
  promote(id: MemberId, options?: CallOptions): Promise<void> {
    return this.change([{ type: 'promote', id }], 'single', options);
  }

  demote(id: MemberId, options?: ChangeOptions): Promise<void> {
    return this.change([{ type: 'demote', id }], 'single', options);
  }

  remove(id: MemberId, options?: ChangeOptions): Promise<void> {
    return this.change([{ type: 'remove', id }], 'single', options);
  }

  /**
   * Replaces a voter by a learner that has caught up, in one joint change, so that the cluster
   * never has fewer voters than before.
   */
  replace(old: MemberId, learner: MemberId, options?: ChangeOptions): Promise<void> {
    const changes: MemberChange[] = [
      { type: 'promote', id: learner },
      { type: 'remove', id: old },
    ];
    return this.change(changes, 'joint', options);
  }

  /** Changes the addresses, name or priority of a member. */
  update(member: Member, options?: CallOptions): Promise<void> {
    return this.change([{ type: 'update', member }], 'single', options);
  }

  /**
   * Applies membership changes. With `explicit`, the joint configuration stays until an empty
   * explicit change leaves it. LAGGING if the voters that can store entries would be no majority.
   */
  change(
    changes: readonly MemberChange[],
    mode: 'single' | 'joint' | 'explicit',
    options?: ChangeOptions,
  ): Promise<void> {
    const force = options?.force === true;
    const request = { type: 'ChangeMembership', changes, mode, force } as const;
    return this.#driver.ask(
      { type: 'admin', request, address: null },
      options,
      () => {},
      CHANGE_OPTIONS,
    );
  }

  #status(options?: CallOptions, address: string | null = null): Promise<MemberStatus> {
    return this.#driver.ask({ type: 'status', address }, options, answered<MemberStatus>);
  }

  #desk({ signal }: CallOptions = {}): TicketDesk {
    const optionsOf = (timeout: number) => ({ timeout, ...(signal && { signal }) });
    return {
      status: (within, address) => this.#status(optionsOf(within), address),
      change: (changes, mode, within) => this.change(changes, mode, optionsOf(within)),
    };
  }
}

export interface ChangeOptions extends CallOptions {
  /** Makes the change even if the voters that can store entries are then no majority. */
  readonly force?: boolean;
}

function answered<T = unknown>({ value }: Answered): T {
  return value as T;
}
