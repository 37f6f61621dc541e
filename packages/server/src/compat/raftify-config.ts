/**
 * Converts raftify's configuration to options of `createNode`, with raftify's defaults where they
 * differ. Returns a message for each key that has no meaning here. examples/raftify-steps/README.md
 * has the table.
 */
import type { CreateNodeOptions } from '../create-node.ts';

/** raftify's keys in camel case; sizes in bytes. */
export interface RaftifyConfig {
  /** The length of a tick in ms. Default 100. */
  readonly tickInterval?: number;
  /** Election timeout in ticks; the real one is between this and twice as long. Default 20. */
  readonly electionTick?: number;
  /** Heartbeat interval in ticks. Default 2. */
  readonly heartbeatTick?: number;
  /** Maximum size of a message. With 0, each message has one entry. */
  readonly maxSizePerMsg?: number;
  /** Default 256. */
  readonly maxInflightMsgs?: number;
  readonly checkQuorum?: boolean;
  readonly preVote?: boolean;
  /** With `lease`, reads in that mode are served without asking other members. */
  readonly readOnlyOption?: 'safe' | 'lease';
  readonly maxUncommittedSize?: number;
  readonly maxCommittedSizePerReady?: number;
  readonly priority?: number;
  readonly snapshotInterval?: number;
  readonly initialPeers?: readonly {
    readonly id: number;
    readonly addr: string;
    readonly role: 'leader' | 'voter' | 'learner';
  }[];
  readonly clusterId?: string;
  /** PEM, for members and clients. */
  readonly tls?: { readonly cert: string; readonly key: string; readonly ca: string };
  readonly bootstrapFromSnapshot?: string;
  /** In ms. raftify's default is 2000. */
  readonly confChangeTimeout?: number;
}

type Options = Partial<Pick<CreateNodeOptions, 'config' | 'cluster' | 'security' | 'peers'>>;

export interface RaftifyOptions {
  /** Options to pass to `createNode`. */
  readonly options: Options;
  /** Describes each key without an effect, with its replacement. */
  readonly unused: readonly string[];
}

const UNUSED_KEYS = {
  maxCommittedSizePerReady: 'entries are applied as they are committed; they are not batched',
  priority:
    "a member's priority is part of the cluster's configuration: set it with `members.update`",
  snapshotInterval:
    'a snapshot is taken after a number of entries or bytes (the option `snapshot`), or when you call `snapshot()`, and not after a time',
  bootstrapFromSnapshot:
    '`npx seedraft restore` creates the data directories of a new cluster from a backup',
  confChangeTimeout: 'each membership change takes its own timeout: `{ timeout }`',
} as const satisfies Partial<Record<keyof RaftifyConfig, string>>;

/** Converts raftify's configuration. `own` is this member's id, which is left out of `peers`. */
export function raftifyConfig(keys: RaftifyConfig, own = 1): RaftifyOptions {
  const { clusterId, tls, initialPeers } = keys;
  const unused = Object.entries(UNUSED_KEYS)
    .filter(([key]) => keys[key as keyof RaftifyConfig] !== undefined)
    .map(([key, why]) => `${key}: ${why}.`);
  const learners = initialPeers?.filter(({ role }) => role === 'learner') ?? [];
  for (const { id } of learners) {
    unused.push(`initialPeers: ${id} is a learner: it joins, by a ticket or with \`--learner\`.`);
  }

  const voters = initialPeers?.filter(({ id, role }) => id !== own && role !== 'learner');
  return {
    options: {
      config: raftConfig(keys),
      ...(clusterId !== undefined && { cluster: clusterId }),
      ...(tls && { security: { peers: { kind: 'tls', ...tls }, clients: { tls } } as const }),
      ...(voters && { peers: voters.map(({ id, addr }) => ({ id, address: addr })) }),
    },
    unused,
  };
}

function raftConfig(keys: RaftifyConfig): NonNullable<CreateNodeOptions['config']> {
  const { tickInterval = 100, electionTick = 20, heartbeatTick = 2, maxInflightMsgs = 256 } = keys;
  const { maxSizePerMsg, maxUncommittedSize, checkQuorum, preVote, readOnlyOption } = keys;
  const electionTimeoutMin = tickInterval * electionTick;
  return {
    electionTimeoutMin,
    electionTimeoutMax: 2 * electionTimeoutMin,
    heartbeatInterval: tickInterval * heartbeatTick,
    maxInflightMessages: maxInflightMsgs,
    ...(maxSizePerMsg === 0 && { maxAppendEntries: 1 }),
    ...(maxSizePerMsg && { maxAppendBytes: maxSizePerMsg }),
    ...(maxUncommittedSize !== undefined && { maxUncommittedBytes: maxUncommittedSize }),
    ...(checkQuorum !== undefined && { checkQuorum }),
    ...(preVote !== undefined && { preVote }),
    ...(readOnlyOption !== undefined && { leaseReads: readOnlyOption === 'lease' }),
  };
}
