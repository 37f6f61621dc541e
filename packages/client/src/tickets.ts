/**
 * Joining with tickets, as an operator does it (dissertation 4.2.1, section 6). An id is reserved
 * for an address, its member starts as a learner and catches up, and all that have caught up become
 * voters in one joint change.
 *
 * A reservation is a learner without a data directory, so the log keeps ids unique: an id is
 * assigned when its entry is committed, and the core accepts none twice. An unused ticket leaves
 * that learner behind until it is removed. Every step checks the state before it requests a change,
 * so each can be repeated after a lost reply, and by several callers at once.
 */

import { assertOptions, type OptionNames } from '../../basics/src/index.ts';
import type { Configuration, Member, MemberChange, MemberId } from '../../core/src/index.ts';
import { isConfigurationCommitted, type MemberStatus } from '../../wire/src/index.ts';
import { CALL_OPTIONS, type CallOptions } from './driver.ts';
import { parseAddress } from './engine/index.ts';
import { failure, SeedraftError, type SeedraftErrorCode } from './error.ts';

/** The right to join a cluster with a unique id. */
export interface Ticket {
  readonly clusterId: string;
  readonly reservedId: MemberId;
  /** The address for connections between members, `host:port`. */
  readonly raftAddr: string;
  /**
   * The client address of the leader when the ticket was created. It is '' if the leader serves no
   * clients, or if no leader was known; `peers` has the addresses of the other members.
   */
  readonly leaderAddr: string;
  /** The members of the cluster at that time, including others that have not started yet. */
  readonly peers: readonly Member[];
}

export interface ReserveOptions extends CallOptions {
  /** Display name; default `n<id>`. */
  readonly name?: string;
  /**
   * The data of the member at this address is lost: it needs a new id, and its old entry is removed
   * when it joins.
   */
  readonly lostDisk?: boolean;
}

export interface JoinOptions extends CallOptions {
  /**
   * Remain in the joint configuration until `leaveJoint`. Default: it is left as soon as it is
   * committed.
   */
  readonly stayJoint?: boolean;
}

const RESERVE_OPTIONS: OptionNames<ReserveOptions> = {
  name: true,
  lostDisk: true,
  ...CALL_OPTIONS,
};
const JOIN_OPTIONS: OptionNames<JoinOptions> = { stayJoint: true, ...CALL_OPTIONS };
const NEW_MEMBER: OptionNames<NewMember> = {
  id: true,
  name: true,
  peerAddress: true,
  clientAddress: true,
  incarnation: true,
  role: true,
  priority: true,
};

/** The calls that tickets need. The status of the members may be outdated. */
export interface TicketDesk {
  /** Returns the status of the member at `address`, or by default of any member. */
  status(within: number, address?: string): Promise<MemberStatus>;
  change(
    changes: readonly MemberChange[],
    mode: 'single' | 'joint' | 'explicit',
    within: number,
  ): Promise<void>;
}

/**
 * Reserves an id. A known address keeps its id, unless its disk was lost. Fails with ADDRESS_IN_USE
 * if a voter is running there, which needs no ticket.
 */
export async function requestId(
  desk: TicketDesk,
  peerAddress: string,
  options: ReserveOptions,
  deadline: Deadline,
): Promise<Ticket> {
  assertOptions(options, RESERVE_OPTIONS);
  const { name, lostDisk = false } = options;
  assertValid({ peerAddress, ...(name !== undefined && { name }) });
  return await deadline.until(async (within) => {
    const status = await desk.status(within);
    if (!isConfigurationCommitted(status)) return undefined;

    const { members, highestId } = status.configuration;
    const known = members.findLast((member) => isAt(member, peerAddress));
    // A member of the first configuration votes before its directory is recorded.
    const isTaken = known !== undefined && (known.incarnation !== '' || known.role === 'voter');
    if (isTaken && known.role === 'voter') await assertNotRunning(desk, known, within);
    if (known !== undefined && !(isTaken && lostDisk)) {
      return ticketOf(status, known.id, peerAddress);
    }

    const id = highestId + 1;
    const member = newcomer(id, name ?? `n${id}`, peerAddress);
    await desk.change([{ type: 'add', member }], 'single', deadline.left());
    // If no leader was known, ask again, since one may have been elected during the membership
    // change. Ignore a failure of this status request, because the new member's id is already
    // reserved.
    const { leaderAddress } =
      status.leader === 0 ? await desk.status(MIN_CALL_MS).catch(() => status) : status;
    return ticketOf({ ...status, leaderAddress }, id, peerAddress);
  });
}

/** A new member as an operator describes it; it joins as a learner unless specified otherwise. */
export interface NewMember {
  /** Must be higher than all ids used so far; default: the next one. */
  readonly id?: MemberId;
  /** Default `n<id>`. */
  readonly name?: string;
  readonly peerAddress: string;
  readonly clientAddress: string;
  readonly incarnation?: string;
  readonly role?: 'learner' | 'voter';
  readonly priority?: number;
}

/**
 * Adds a member and resolves with its id. The id also guards the address check: any member added
 * since has taken the next id, so of two concurrent calls for one address one is refused.
 */
export async function addMember(
  desk: TicketDesk,
  added: NewMember,
  deadline: Deadline,
): Promise<MemberId> {
  assertOptions(added, NEW_MEMBER);
  assertValid(added);
  const configuration = await deadline.until(async (within) => {
    const status = await desk.status(within);
    return isConfigurationCommitted(status) ? status.configuration : undefined;
  });
  assertAddressesFree(configuration, added);
  const id = added.id ?? configuration.highestId + 1;
  const { name = `n${id}`, peerAddress, clientAddress } = added;
  const { incarnation = '', role = 'learner', priority = 0 } = added;
  const member = { id, incarnation, name, peerAddress, clientAddress, role, priority };
  await desk.change([{ type: 'add', member }], 'single', deadline.left());
  return id;
}

/**
 * Resolves when all of them are voters, and (unless `stayJoint`) the joint configuration is left.
 */
export async function join(
  desk: TicketDesk,
  tickets: readonly Pick<Ticket, 'reservedId'>[],
  options: JoinOptions,
  deadline: Deadline,
): Promise<void> {
  assertOptions(options, JOIN_OPTIONS);
  const { stayJoint = false } = options;
  const ids = tickets.map(({ reservedId }) => reservedId);
  await deadline.until(async (within): Promise<true | undefined> => {
    const status = await desk.status(within);
    if (!isConfigurationCommitted(status)) return undefined;

    const { configuration } = status;
    assertNotRemoved(configuration, ids);
    const reserved = configuration.members.filter(({ id }) => ids.includes(id));
    if (reserved.length < new Set(ids).size) {
      await assertKnown(desk, status, ids, within);
      return undefined;
    }

    const learners = reserved.filter(({ role }) => role === 'learner');
    if (learners.length === 0) return stayJoint || isLeft(configuration) ? true : undefined;
    const promotions = learners.map(({ id }) => ({ type: 'promote', id }) as const);
    const changes = [...promotions, ...replacedMembers(configuration, learners)];
    await desk.change(changes, stayJoint ? 'explicit' : 'joint', deadline.left());
    return stayJoint ? true : undefined;
  });
}

function isAt({ peerAddress, role }: Member, address: string): boolean {
  return peerAddress === address && role !== 'leaving';
}

function isLeft({ outgoing }: Configuration): boolean {
  return outgoing === null;
}

function newcomer(id: MemberId, name: string, peerAddress: string): Member {
  const unbound = { incarnation: '', clientAddress: '', role: 'learner', priority: 0 } as const;
  return { id, name, peerAddress, ...unbound };
}

function ticketOf(
  { clusterId, leaderAddress, configuration }: MemberStatus,
  reservedId: MemberId,
  raftAddr: string,
): Ticket {
  const peers = configuration.members.filter(({ id }) => id !== reservedId);
  return { clusterId, reservedId, raftAddr, leaderAddr: leaderAddress, peers };
}

/** How long to wait for a member's status, in ms. A running member answers sooner. */
const PROBE_TIMEOUT_MS = 1000;

/**
 * Refuses a member that is running, and so still has its disk. An unreachable one may have lost it.
 */
async function assertNotRunning(desk: TicketDesk, member: Member, within: number): Promise<void> {
  const { id, name, peerAddress, clientAddress, incarnation } = member;
  if (clientAddress === '') return;
  const status = await desk
    .status(Math.min(within, PROBE_TIMEOUT_MS), clientAddress)
    .catch(() => null);
  if (status?.id !== id || !['', status.incarnation].includes(incarnation)) return;
  const reason = `member ${id} (${name}) runs at ${peerAddress} and is already part of the cluster. To add a member, give another address. To replace member ${id}, stop it first.`;
  throw failure('ADDRESS_IN_USE', reason);
}

/**
 * Refuses an address that a member already has, since connections would reach that member.
 */
function assertAddressesFree(
  { members }: Configuration,
  wanted: Pick<Member, 'peerAddress' | 'clientAddress'>,
): void {
  for (const [kind, what] of [
    ['peerAddress', 'members reach'],
    ['clientAddress', 'clients reach'],
  ] as const) {
    const address = wanted[kind];
    const there = members.find((one) => one[kind] === address && one.role !== 'leaving');
    if (address === '' || there === undefined) continue;
    const { id, name } = there;
    const reason = `${what} member ${id} (${name}) at ${address}. To add a member, give another address, or remove member ${id} first. If member ${id} has lost its disk, run \`npx seedraft member ticket ${there.peerAddress} --lost-disk\` instead (in a program: members.requestId with lostDisk: true).`;
    throw failure('ADDRESS_IN_USE', reason);
  }
}

const MAX_NAME_LENGTH = 256;

/** Refuses values that would stay in the log and can never work. */
function assertValid(member: Partial<Pick<Member, 'name' | 'peerAddress'>>): void {
  const { name, peerAddress } = member;
  if (peerAddress !== undefined && parseAddress(peerAddress) === null) {
    const reason = `${JSON.stringify(peerAddress)} is not an address: write host:port, with the address at which the other members can reach this member.`;
    throw failure('INVALID_CHANGE', reason);
  }
  if (name !== undefined && !isName(name)) {
    const reason = `${JSON.stringify(name)} is not a valid name: give 1 to ${MAX_NAME_LENGTH} printable characters, without spaces around them.`;
    throw failure('INVALID_CHANGE', reason);
  }
}

function isName(text: string): boolean {
  return (
    text.trim() === text && text !== '' && text.length <= MAX_NAME_LENGTH && !/\p{C}/u.test(text)
  );
}

/**
 * Refuses a ticket whose member was removed. An id is assigned by the entry that adds its member,
 * so a missing member with an assigned id must have been.
 */
function assertNotRemoved({ members, highestId }: Configuration, ids: readonly MemberId[]): void {
  const gone = ids.find((id) => id <= highestId && !members.some((member) => member.id === id));
  if (gone === undefined) return;
  const reason = `member ${gone} was removed, so its ticket is no longer valid: request a new ticket.`;
  throw failure('NO_TICKET', reason);
}

/**
 * Refuses ids that the leader does not know. Its log contains every assigned id, whereas
 * other members may lag.
 */
async function assertKnown(
  desk: TicketDesk,
  { role, leaderAddress, configuration: seen }: MemberStatus,
  ids: readonly MemberId[],
  within: number,
): Promise<void> {
  if (role !== 'leader' && leaderAddress === '') return;
  const leader = role === 'leader' ? null : await desk.status(within, leaderAddress);
  if (leader !== null && leader.role !== 'leader') return;
  const { members } = leader?.configuration ?? seen;
  const unknown = ids.find((id) => !members.some((member) => member.id === id));
  if (unknown === undefined) return;
  const reason = `no member has the id ${unknown}; check the id, or request a ticket for a new id.`;
  throw new NoSuchMember(reason);
}

/**
 * Returns the removals of replaced members. Where two have the same address, the earlier one has
 * lost its disk.
 */
function replacedMembers(
  { members }: Configuration,
  joining: readonly Member[],
): readonly MemberChange[] {
  return members
    .filter((old) => joining.some((one) => old.id < one.id && isAt(old, one.peerAddress)))
    .map(({ id }) => ({ type: 'remove', id }));
}

// --- retries

/**
 * The leader's own verdict that an id is unknown. It does not come from an outdated view, so it is
 * not retried.
 */
class NoSuchMember extends SeedraftError {
  constructor(reason: string) {
    super('UNKNOWN_MEMBER', `UNKNOWN_MEMBER: ${reason}`, 'not applied');
  }
}

/**
 * Errors that the next attempt may not have: a concurrent change, a learner that lags, a lost
 * answer, an outdated view of the members.
 */
const TRANSIENT: ReadonlySet<SeedraftErrorCode> = new Set<SeedraftErrorCode>([
  'CHANGE_IN_FLIGHT',
  'LAGGING',
  'INVALID_CHANGE',
  'UNKNOWN_MEMBER',
  'CONNECTION_LOST',
  'UNKNOWN_OUTCOME',
]);

const PAUSE_MS = 50;
const MIN_CALL_MS = 1000;

/** The time limit of one operation, including all attempts and pauses. */
export class Deadline {
  readonly #until: number;
  readonly #signal: AbortSignal | undefined;

  constructor({ timeout, signal }: CallOptions, fallback: number) {
    this.#until = performance.now() + Number(timeout ?? fallback);
    this.#signal = signal;
  }

  /**
   * The timeout for one call. It is at least a second, since learning the result of a change is
   * worth overrunning the deadline.
   */
  left(): number {
    return Math.max(MIN_CALL_MS, this.#until - performance.now());
  }

  /**
   * Repeats `step` until it returns something other than undefined. Throws the last error after the
   * deadline.
   */
  async until<T>(step: (within: number) => Promise<T | undefined>): Promise<T> {
    let last = new SeedraftError(
      'TIMEOUT',
      'TIMEOUT: the membership change did not complete in time.',
      'unknown',
    );
    for (;;) {
      try {
        const found = await step(this.left());
        if (found !== undefined) return found;
      } catch (error) {
        if (error instanceof NoSuchMember) throw error;
        if (!(error instanceof SeedraftError) || !TRANSIENT.has(error.code)) throw error;
        last = error;
      }
      if (this.#signal?.aborted === true)
        throw new SeedraftError('ABORTED', 'ABORTED: the caller aborted the call.', 'unknown');
      if (performance.now() + PAUSE_MS >= this.#until) throw last;
      await new Promise((resolve) => setTimeout(resolve, PAUSE_MS * (0.5 + Math.random())));
    }
  }
}
