/** A node's options, their defaults and their validation. */

import { type MemberId, type RaftConfig, validateConfig } from '../../../core/src/index.ts';
import {
  type BackupProblem,
  type BackupScheduleStatus,
  type BackupSource,
  MACHINE_LABEL,
  PRODUCTION,
  type ReplicaOptions,
  type StateMachine,
} from '../../../replica/src/index.ts';
import type { StoreThresholds } from '../../../store/src/level/index.ts';
import type { MemberStatus } from '../../../wire/src/index.ts';
import type { Address } from '../net/address.ts';
import { type TlsMaterial, validateTls } from '../net/secure-context.ts';
import type { NodeEvent } from '../runtime/events.ts';
import type { CodeTracer } from '../runtime/user-code.ts';
import type { Storage, StorageRefusal } from '../storage/storage.ts';
import { validateSecret } from './chosen-secret.ts';
import { Credentials, type Security } from './credentials.ts';
import { stateLimits } from './memory-limits.ts';

/**
 * An initial member of a new cluster. Addresses are `host:port`, as the other members reach them.
 */
export interface FirstMember {
  readonly id: MemberId;
  readonly name: string;
  readonly peerAddress: string;
  readonly clientAddress: string;
}

/**
 * How a node starts.
 *
 * - `existing`: the directory holds a member.
 * - `bootstrap`: creates a cluster. Every initial member must get the same list.
 * - `join`: asks the cluster at `endpoints` (client addresses) for an id, and becomes a voter once
 *   it has caught up, unless `promote` is false.
 */
export type Start =
  | { readonly how: 'existing' }
  | {
      readonly how: 'bootstrap';
      readonly clusterId: string;
      readonly id: MemberId;
      readonly members: readonly FirstMember[];
      /**
       * Where to look for the cluster first. If it has already bootstrapped, an empty directory
       * joins it instead.
       */
      readonly unlessBegun?: JoinRequest;
      /**
       * This is asked before an empty directory becomes an initial member, and so never at a
       * restart or a join. After `retry`, the member looks for the cluster again.
       */
      readonly guard?: () => Promise<'proceed' | 'retry' | StorageRefusal>;
    }
  | ({ readonly how: 'join' } & JoinRequest);

export interface JoinRequest {
  readonly endpoints: readonly string[];
  /** The name of the cluster to join. Default: whichever answers at the endpoints. */
  readonly clusterId?: string;
  readonly name?: string;
  /** An id reserved for this member (`member add`). Default: the next free one. */
  readonly id?: MemberId;
  readonly promote?: boolean;
  /** Token for the cluster, with the role admin. */
  readonly token?: string;
  /** Give up after this many ms without an id. Default: never. */
  readonly within?: number;
}

/** Returns the join options, or null if the member does not join a cluster. */
export function joinRequestOf(start: Start): JoinRequest | null {
  if (start.how === 'join') return start;
  return (start.how === 'bootstrap' && start.unlessBegun) || null;
}

/**
 * How members authenticate each other. `open`: not at all; only for loopback and closed networks.
 */
export type PeerSecurity =
  | { readonly kind: 'open' }
  /**
   * At least 16 characters, the same on every member. Authenticates connections, but does not
   * encrypt them. To allow rotating the secret, peers that use `secondSecret` are accepted too.
   */
  | { readonly kind: 'secret'; readonly secret: string; readonly secondSecret?: string }
  | ({ readonly kind: 'tls' } & TlsMaterial);

/**
 * `read`: queries, watches, status. `write`: also sessions and commands. `admin`: also changes of
 * members, transfers and snapshots.
 */
export type ClientRole = 'read' | 'write' | 'admin';

/**
 * @internal See `ArchiveOptions` of the replica. Each promise must settle, if only by a timeout.
 */
export interface NodeArchive {
  readonly interval: number;
  readonly storeOf: (clusterId: string) => {
    list(folder: string, after: string): Promise<{ names: readonly string[]; hasMore: boolean }>;
    write(key: string, bytes: Uint8Array): Promise<void>;
  };
}

/**
 * @internal The scheduled backups run outside the node, which reports their status and problems.
 */
export interface NodeBackups {
  /** This is called at each start of the node. */
  attach(node: Pick<BackupSource, 'directory' | 'forkHistory'>): void;
  status(member: Pick<MemberStatus, 'history' | 'archive'>): BackupScheduleStatus;
  /** Returns the current messages for this problem code, keyed by what each is about. */
  problems(code: BackupProblem): ReadonlyMap<string, string>;
}

export interface ClientToken {
  /** A secret of at least 16 characters, which has only this role. */
  readonly token: string;
  readonly role: ClientRole;
}

export interface ClientSecurity {
  /** Role of a client without a token. Default: admin if there are no tokens, otherwise none. */
  readonly anonymous?: ClientRole | 'none';
  readonly tokens?: readonly ClientToken[];
  /** Encrypts the client port. Clients need no certificate. */
  readonly tls?: TlsMaterial;
}

export interface NodeLimits {
  /**
   * How many bytes and messages may be queued for one peer. Beyond that it is disconnected, and
   * must reconnect.
   */
  readonly peerQueueBytes: number;
  readonly peerQueueMessages: number;
  /** A peer or client that reads nothing for this long is disconnected, ms. */
  readonly stall: number;
  /** Time limit for a handshake, ms, and the number of simultaneous handshakes. */
  readonly handshake: number;
  readonly maxHandshakes: number;
  readonly maxClientConnections: number;
  /** The maximum number of open requests per client connection. */
  readonly credits: number;
  /**
   * Scales the memory limits for replies and watch events that are not yet sent to clients. For
   * example, all unsent events together may use twice this many bytes.
   */
  readonly clientQueueBytes: number;
  /** The maximum number of watches per client connection. */
  readonly maxWatches: number;
  /** Largest payload of a frame from a client, and from a peer, in bytes. */
  readonly maxClientFrame: number;
  readonly maxPeerFrame: number;
  /** Time limit for a graceful stop, ms. An `effectGrace` above its default adds the difference. */
  readonly stop: number;
}

export const defaultLimits: NodeLimits = Object.freeze({
  peerQueueBytes: 64 * 1024 * 1024,
  peerQueueMessages: 16_384,
  stall: 10_000,
  handshake: 5000,
  maxHandshakes: 64,
  maxClientConnections: 4096,
  credits: 256,
  clientQueueBytes: 32 * 1024 * 1024,
  maxWatches: 1024,
  maxClientFrame: 8 * 1024 * 1024,
  maxPeerFrame: 16 * 1024 * 1024,
  stop: 10_000,
});

export interface NodeOptions {
  readonly directory: string;
  /**
   * `paranoid`: no acknowledged entry is lost even if a power loss and damage coincide; slower.
   * Default `default`.
   */
  readonly durability?: 'default' | 'paranoid';
  readonly machine: StateMachine | (() => StateMachine);
  /**
   * `disk`: the state may be larger than the memory, and needs a state machine with `disk`. Both
   * kinds of members form one cluster, and a member changes its kind when it starts. Default
   * `memory`.
   */
  readonly state?: 'memory' | 'disk';
  /** The cache size for a state on disk, in bytes. Default 128 MiB. */
  readonly stateCacheBytes?: number;
  /**
   * The address to listen on for other members. If null, the caller listens, passes connections to
   * `accept`, and sets `advertise.peer`.
   */
  readonly peerListen: Address | null;
  /**
   * The address to listen on for clients. If null, only connections passed to `accept` are served.
   */
  readonly clientListen: Address | null;
  /** Addresses that are announced to others, `host:port`, if they differ from those listened on. */
  readonly advertise?: { readonly peer?: string; readonly client?: string; readonly http?: string };
  /** The display name. Default: unchanged. */
  readonly name?: string;
  /**
   * Current addresses of other members, `host:port`, if all of them have changed. One member with
   * this option is enough, since it tells the others.
   */
  readonly peers?: readonly { readonly id: MemberId; readonly address: string }[];
  readonly start: Start;
  readonly raft?: Partial<RaftConfig>;
  readonly snapshot?: Partial<ReplicaOptions['snapshot']>;
  /**
   * Above this state size, in bytes, only commands that cannot grow the state are accepted. The
   * default is derived from this process's memory; a state on disk grows until the leader's volume
   * is nearly full. The lowest limit among the voters applies to the cluster.
   */
  readonly maxStateBytes?: number;
  readonly maxOpenRequests?: number;
  /**
   * Raises the cluster's feature level beyond the floor when every member has supported the higher
   * level for this many ms. Default: ten minutes.
   */
  readonly raiseLevelAfter?: number;
  /** How long a planned handover waits for running effects, in ms. Default 5000. */
  readonly effectGrace?: number;
  /**
   * Entries whose commands are not run, as `INDEX:CHECKSUM`. A member that stops at an entry names
   * it so. Every member needs the same list.
   */
  readonly skipEntries?: readonly string[];
  /** The label of another machine, whose data this one is to continue. */
  readonly previousMachine?: string;
  /** @internal `serve --archive` sets this. */
  readonly archive?: NodeArchive | undefined;
  /** @internal `serve --backup` sets this. */
  readonly scheduledBackups?: NodeBackups | undefined;
  /** @internal This is set for a definition under `serve`, and for one with tables in a program. */
  readonly codeTracer?: CodeTracer;
  /**
   * @internal `dev` sets this, so that callers and visitors get the text of errors too, and clients
   * follow the member to other data.
   */
  readonly isDev?: boolean;
  /** @internal The member gets a port for the HTTP API, so a class must validate its inputs. */
  readonly servesHttp?: boolean;
  /** @internal Evaluates the modules of a definition anew, and returns a machine of those. */
  readonly reloadMachine?: (() => Promise<StateMachine>) | undefined;
  /** @internal Without this or `reloadMachine`, a hard stop stops the member. */
  readonly continuesAfterHardStop?: boolean;
  /** @internal Soak tests make these small. */
  readonly thresholds?: StoreThresholds & {
    readonly rows?: Omit<NonNullable<ReplicaOptions['rows']>, 'store' | 'isUsed'>;
  };
  readonly security?: Security;
  /** Replaces `security`, if certificates and tokens may change during the start or later. */
  readonly credentials?: Credentials;
  readonly limits?: Partial<NodeLimits>;
  /** Receives all events; called synchronously, and must not throw. */
  readonly log?: (event: NodeEvent) => void;
  /** Default: LevelDB in `directory`. */
  readonly storage?: Storage;
  /**
   * Aborts the start, which can take long for a joining node, with the code INTERRUPTED. Use `stop`
   * for a running member.
   */
  readonly signal?: AbortSignal;
}

/** Options with all defaults applied. */
export interface Settings {
  readonly raft: RaftConfig;
  readonly snapshot: ReplicaOptions['snapshot'];
  readonly limits: NodeLimits;
  readonly credentials: Credentials;
  readonly maxStateBytes: number;
  readonly maxHeapBytes: number;
  readonly stateCacheBytes: number;
  readonly maxOpenRequests: number;
  readonly raiseLevelAfter: number;
  readonly effectGrace: number;
}

const ENTRY_ID = /^[1-9]\d*:[0-9a-f]{8}$/;

/** Applies the defaults. Returns the settings, or one message for each invalid option. */
export function resolveOptions(options: NodeOptions): Settings | readonly string[] {
  const raft = { ...PRODUCTION.raft, ...options.raft };
  const fallback = stateLimits();
  const snapshot = {
    ...PRODUCTION.snapshot,
    storedBytes: fallback.storedBytes,
    ...options.snapshot,
  };
  const limits = { ...defaultLimits, ...options.limits };
  const credentials = options.credentials ?? new Credentials(options.security);

  const errors = [...validateConfig(raft), ...validate(options, credentials, limits)];
  if (raft.snapshotChunkBytes > limits.maxPeerFrame / 2) {
    errors.push('snapshotChunkBytes must be at most half of maxPeerFrame.');
  }
  if (raft.maxEntryBytes + raft.maxAppendBytes > limits.maxPeerFrame) {
    errors.push('maxEntryBytes and maxAppendBytes together must fit into maxPeerFrame.');
  }
  if (errors.length > 0) return errors;

  const { stateCacheBytes = PRODUCTION.rows.cacheBytes } = options;
  const maxStateBytes = maxStateBytesOf(options, fallback);
  const { maxHeapBytes } = fallback;
  const { maxOpenRequests = PRODUCTION.maxOpenRequests } = options;
  const { raiseLevelAfter = PRODUCTION.raiseLevelAfter } = options;
  return {
    raft,
    snapshot,
    limits,
    credentials,
    maxStateBytes,
    maxHeapBytes,
    maxOpenRequests,
    raiseLevelAfter,
    effectGrace: options.effectGrace ?? PRODUCTION.effectGrace,
    stateCacheBytes,
  };
}

export function maxStateBytesOf(
  { maxStateBytes, state }: NodeOptions,
  inMemory: Pick<Settings, 'maxStateBytes'>,
  isInFiles = false,
): number {
  const isOnDisk = state === 'disk' || isInFiles;
  return maxStateBytes ?? (isOnDisk ? Number.MAX_SAFE_INTEGER : inMemory.maxStateBytes);
}

function validate(options: NodeOptions, credentials: Credentials, limits: NodeLimits): string[] {
  const errors: string[] = [];
  for (const [limit, value] of Object.entries(limits) as [string, number][]) {
    if (!Number.isSafeInteger(value) || value < 1) {
      errors.push(`limits.${limit} must be an integer of at least 1, not ${value}.`);
    }
  }

  const { peers, peerTls, clientTls } = credentials;
  for (const [whose, material] of Object.entries({ peers: peerTls, 'clients.tls': clientTls })) {
    const error = material === null ? null : validateTls(material);
    // An invalid CA trusts nobody, which matters only where other certificates are checked with it.
    if (error !== null && error.part !== 'ca') {
      errors.push(`security.${whose}.${error.part} ${error.sentence}.`);
    }
  }

  const weakness =
    peers.kind === 'secret'
      ? (validateSecret(peers.secret) ?? validateSecret(peers.secondSecret ?? peers.secret))
      : null;
  if (weakness !== null) errors.push(weakness);
  if (options.peerListen === null && options.advertise?.peer === undefined) {
    errors.push(
      'Without a port for members (peerListen is null), advertise.peer must name the address that they dial.',
    );
  }

  const { previousMachine } = options;
  if (previousMachine !== undefined && !MACHINE_LABEL.test(previousMachine)) {
    errors.push(
      `--previous-machine (previousMachine of createNode): "${previousMachine}" names no state machine. Copy the value from the message that refused this one, such as class:Bank.`,
    );
  }
  const invalid = options.skipEntries?.find((one) => !ENTRY_ID.test(one));
  if (invalid !== undefined) {
    errors.push(
      `skipEntries: "${invalid}" is not the id of a log entry. Copy the id from the message of the member that stopped, such as 17:9f3a11c2.`,
    );
  }

  const { start } = options;
  if (start.how === 'bootstrap') {
    const ids = start.members.map(({ id }) => id);
    if (new Set(ids).size !== ids.length) errors.push('Two initial members have the same id.');
    if (!ids.includes(start.id))
      errors.push(`Member ${start.id} is not among the initial members.`);
    if (ids.some((id) => !Number.isSafeInteger(id) || id < 1)) {
      errors.push('The ids of members must be integers of at least 1.');
    }
    if (typeof start.clusterId !== 'string') errors.push('The id of a cluster must be a string.');
    if (start.clusterId === '') errors.push('A cluster needs an id.');
  }
  if (joinRequestOf(start)?.endpoints.length === 0) {
    errors.push(
      "To join a cluster, name the client address of at least one member. A ticket holds such addresses only if the cluster's members have client ports: give those members the option clientAddress of createNode, or --client-listen.",
    );
  }
  return errors;
}
