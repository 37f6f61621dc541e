/**
 * Converts the core's state to numbers, without the parts that do not matter. Every field of the
 * state is listed here with its kind. An unknown field stops the exploration, because it could be a
 * time, an id or a number.
 *
 * After every step, a member's clock is reset to zero and its timers are restarted, each with the
 * shortest timeout. This loses nothing: messages contain no times, and without CheckQuorum and
 * leases the core compares its clock only with its own deadlines.
 */
import type {
  Configuration,
  MemberId,
  PeerMessage,
  Role,
} from '../../../packages/core/src/index.ts';
import type { Hashes } from './hash.ts';
import { encodeConfiguration, type Logs } from './logs.ts';
import { hashText, type MessageTable } from './messages.ts';
import { type Renaming, rename } from './renaming.ts';

type Fields = Record<string, unknown>;

/**
 * Timeouts in ms. The longest is never reached: no write is slow, and no leader steps down for lack
 * of answers.
 */
export const TIMES = {
  electionTimeoutMin: 2,
  electionTimeoutMax: 1 << 30,
  heartbeatInterval: 1,
} as const;

/**
 * Fields for times, random numbers and texts, with the value to which each is reset after every
 * step.
 */
const RESET: Readonly<Record<string, (role: Role) => unknown>> = {
  now: () => 0,
  electionTimeout: () => TIMES.electionTimeoutMin,
  electionDeadline: (role) => (role === 'leader' ? Infinity : TIMES.electionTimeoutMin),
  heartbeatDeadline: (role) => (role === 'leader' ? TIMES.heartbeatInterval : Infinity),
  drawOrdinal: () => 0,
  leaderlessTimeouts: () => 0,
  lastLeaderContact: () => -Infinity,
  refuseVotesUntil: () => -Infinity,
  diskCheckAt: () => -Infinity,
  nextPreferenceAt: () => 0,
  lastIndexAtBeat: () => 0,
  applyRound: () => null,
  readRetryAt: () => Infinity,
  unfitOfferAt: () => -Infinity,
  roleReason: () => '',
};

const RESET_OF_PROGRESS: Readonly<Record<string, unknown>> = {
  lastContact: 0,
  sentAt: 0,
  // Used only for promotions of learners, which do not occur here.
  catchUpTarget: 0,
  catchUpStartedAt: 0,
  caughtUp: false,
};

/** Fields that are constant, or follow from the log and the configuration. */
const DERIVED: ReadonlySet<string> = new Set([
  'config',
  'seed',
  'nextRequest',
  'isStateFit',
  'isBusy',
  'deferredOfferAt',
  'configurations',
  'incomingVoters',
  'outgoingVoters',
  'incomingSlots',
  'outgoingSlots',
  'proposalsHead',
  // Needed only when commands are forwarded.
  'ledTerm',
]);

/**
 * Fields that stay empty, since exploration has no snapshots, reads, forwarding, transfers or slow
 * links.
 */
const UNUSED: ReadonlySet<string> = new Set([
  'snapshot',
  'incoming',
  'repair',
  'transfer',
  'offers',
  'pendingReads',
  'forwardSeen',
  'forwardQueued',
  'forwardedReads',
  'forwardedProposals',
  'overload',
  'queueSample',
  'backoff',
]);

const NUMBERS: ReadonlySet<string> = new Set([
  'currentTerm',
  'configurationIndexes',
  'commitIndex',
  'lastApplied',
  'deliveredIndex',
  'electable',
  'durableTerm',
  'durableIndex',
  'diskFull',
  'stopped',
  'repairUntil',
  'echoedRound',
  'matchedIndex',
  'termStartIndex',
  'round',
  'confirmedRound',
  'leaseSurrendered',
  'uncommittedBytes',
  'aboveHighWater',
  'snapshotRequested',
  'compactedBytes',
  'forwardTerm',
  'forwardLeader',
  'readRequest',
]);

const NAMES: ReadonlySet<string> = new Set(['votedFor', 'leader', 'durableVotedFor', 'id']);

const ROLES: readonly Role[] = ['follower', 'pre-candidate', 'candidate', 'leader'];

/** Returns the state with reset clocks, for `Raft.restore`. */
export function resetClocks(state: unknown): unknown {
  const fields: Fields = { ...(state as Fields) };
  const role = fields.role as Role;
  for (const [field, value] of Object.entries(RESET)) fields[field] = value(role);
  fields.outstanding = (fields.outstanding as Fields[]).map((write) => ({ ...write, issuedAt: 0 }));
  fields.peers = (fields.peers as Fields[]).map((peer) => ({ ...peer, ...RESET_OF_PROGRESS }));
  return fields;
}

/** The relevant part of a reset state as numbers, for each renaming of the members. */
export class Canonical {
  readonly #logs: Logs;
  readonly #messageTable: MessageTable;

  constructor(logs: Logs, messageTable: MessageTable) {
    this.#logs = logs;
    this.#messageTable = messageTable;
  }

  encode(state: unknown, renaming: Renaming, position: number): number[] {
    const fields = state as Fields;
    const words: number[] = [];
    for (const field of Object.keys(fields)) {
      if (field in RESET || DERIVED.has(field)) continue;
      const value = fields[field];
      if (NUMBERS.has(field)) pushNumbers(words, value);
      else if (NAMES.has(field)) words.push(rename(renaming, value as MemberId));
      else if (UNUSED.has(field)) assertUnused(field, value);
      else this.#encodeRecord(words, field, fields, renaming, position);
    }
    return words;
  }

  #encodeRecord(
    words: number[],
    field: string,
    fields: Fields,
    renaming: Renaming,
    position: number,
  ): void {
    const seq = fields.persistedSeq as number;
    switch (field) {
      case 'role':
        words.push(ROLES.indexOf(fields.role as Role));
        return;
      case 'log': {
        const { entries } = fields.log as { entries: Parameters<Logs['appendAll']>[1] };
        pushHash(words, this.#logs.appendAll(this.#logs.empty, entries).hashes, position);
        const { configurations } = fields as { configurations: Configuration[] };
        words.push(...encodeConfiguration(configurations.at(-1)!, renaming));
        return;
      }
      case 'issuedSeq':
        words.push((fields.issuedSeq as number) - seq);
        return;
      case 'persistedSeq':
        return;
      case 'votesGranted': {
        const votes = (fields.votesGranted as MemberId[]).map((id) => rename(renaming, id));
        words.push(votes.length, ...votes.sort((a, b) => a - b));
        return;
      }
      case 'outstanding':
        pushOutstanding(words, fields.outstanding as Fields[], seq, renaming);
        return;
      case 'held':
        this.#encodeHeld(words, fields.held as Fields[], seq, position);
        return;
      case 'peers':
        pushPeers(words, fields.peers as Fields[], renaming);
        return;
      case 'proposals':
        for (const open of (fields.proposals as Fields[]).slice(fields.proposalsHead as number)) {
          words.push(-1, open.id as number, open.index as number, open.term as number);
        }
        return;
      case 'jointChange': {
        const open = fields.jointChange as Fields | null;
        if (open !== null) words.push(-2, open.id as number, open.index as number);
        return;
      }
      default:
        throw new Error(`The core's field ${field} is new: explore/canonical.ts must name it.`);
    }
  }

  /**
   * Messages for several members that one step holds back are sent together, so their order has no
   * meaning, and they are sorted. Acknowledgements keep their positions, because one may cover the
   * next.
   */
  #encodeHeld(words: number[], held: readonly Fields[], seq: number, position: number): void {
    let run: number[][] = [];
    const flush = (): void => {
      run.sort((a, b) => a[2]! - b[2]! || a[3]! - b[3]!);
      for (const item of run) words.push(...item);
      run = [];
    };

    for (const item of held) {
      const message = item.message as PeerMessage;
      const { hashes } = this.#messageTable.of(message);
      const encoded = [(item.seq as number) - seq, item.term as number];
      pushHash(encoded, hashes, position);
      if (run.length > 0 && run[0]?.[0] !== encoded[0]) flush();
      if (message.type === 'AppendEntriesReply') flush();
      run.push(encoded);
      if (message.type === 'AppendEntriesReply') flush();
    }
    flush();
    words.push(held.length);
  }
}

function pushNumbers(words: number[], value: unknown): void {
  if (typeof value === 'number') words.push(value);
  else if (typeof value === 'boolean') words.push(value ? 1 : 0);
  else words.push((value as number[]).length, ...(value as number[]));
}

function pushHash(words: number[], hashes: Hashes, position: number): void {
  words.push(hashes[2 * position]!, hashes[2 * position + 1]!);
}

function assertUnused(field: string, value: unknown): void {
  if (value === null || (Array.isArray(value) && value.length === 0)) return;
  throw new Error(`The core uses ${field}, which exploration leaves out of the state.`);
}

function pushOutstanding(
  words: number[],
  outstanding: readonly Fields[],
  seq: number,
  renaming: Renaming,
): void {
  words.push(outstanding.length);
  for (const write of outstanding) {
    words.push((write.seq as number) - seq, write.term as number, write.lastIndex as number);
    words.push(rename(renaming, write.votedFor as MemberId));
  }
}

function pushPeers(words: number[], peers: readonly Fields[], renaming: Renaming): void {
  const encoded = peers.map((peer) => {
    const one: number[] = [rename(renaming, peer.id as MemberId)];
    for (const field of Object.keys(peer)) {
      if (field === 'id' || field === 'inflightHead' || field in RESET_OF_PROGRESS) continue;
      const value = peer[field];
      if (typeof value === 'string') one.push(hashText(value));
      else if (field === 'snapshot' || field === 'link') assertUnused(field, value);
      else if (Array.isArray(value)) pushNumbers(one, value.slice(peer.inflightHead as number));
      else if (typeof value === 'number' || typeof value === 'boolean') pushNumbers(one, value);
      else
        throw new Error(`The core's Progress.${field} is new: explore/canonical.ts must name it.`);
    }
    return one;
  });

  encoded.sort((a, b) => a[0]! - b[0]!);
  words.push(encoded.length);
  for (const one of encoded) words.push(...one);
}
