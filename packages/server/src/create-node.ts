/** `createNode`: translates its options for `startMember`, and returns a handle. */
import { PROTOCOLS } from '../../api/src/protocols.ts';
import type { Ticket } from '../../client/src/index.ts';
import type { RaftConfig } from '../../core/src/index.ts';
import type { Calls, MachineDefinition, MachineOf } from '../../machine/src/index.ts';
import type {
  Address,
  ClientRole,
  NodeEvent,
  NodeOptions,
  Start,
  StartCode,
} from '../../node/src/index.ts';
import type { StateMachine } from '../../replica/src/index.ts';
import {
  isBundled,
  KEEP_OUTSIDE_BUNDLE,
  UsageError,
  withLocalCommands,
} from '../../support/src/index.ts';
import type { MemberOptions } from './member-options.ts';
import type { NodeHandle } from './node-handle.ts';
import { withOptionNames } from './option-names.ts';
import type { ReadOptions } from './read-node-options.ts';
import type { ApiName } from './serve/api-names.ts';
import { warningWriter } from './serve/event-log.ts';
import type { Member, Refusal } from './start-member.ts';
import type { TypedNodeHandle } from './typed-node.ts';

/** Another first member of a new cluster. */
export interface PeerAddress {
  /** The id of the member. */
  readonly id: number;
  /** Address for other members, `host:port`. */
  readonly address: string;
  /** Address for clients, `host:port`. Default: the member serves no clients. */
  readonly clientAddress?: string;
}

/**
 * Options of `createNode`. Only `address` and `data` are required; a first member also needs `id`.
 */
export interface CreateNodeOptions {
  /**
   * Id of this member: 1, 2, ... An id must never be used for another member. Leave it out to join
   * a cluster.
   */
  readonly id?: number;
  /** Address on which this member listens for other members, `host:port`. */
  readonly address: string;
  /** Address on which it listens for clients, `host:port`. Default: it serves no clients. */
  readonly clientAddress?: string;
  /**
   * The addresses at which other members and clients reach this member, `host:port`, if they differ
   * from those on which it listens, as with `0.0.0.0` or a forwarded port.
   */
  readonly advertise?: { readonly peer?: string; readonly client?: string };
  /**
   * Address for /metrics, /healthz, /readyz, /status and the status page, `host:port`. It needs no
   * token, and shows no data of the state machine. Default: none.
   */
  readonly httpAddress?: string;
  /**
   * Data directory. It is created at the first start; later starts continue with its contents. Give
   * an absolute path, or a start from another working directory creates a second cluster.
   */
  readonly data: string;
  /**
   * A definition of `defineMachine`, or a function that creates the state machine, which must be
   * deterministic and synchronous. Default: the built-in key-value store.
   */
  readonly machine?: () => StateMachine;
  /**
   * With tables: the file whose default export is `machine`, as in
   * `new URL('./bank.ts', import.meta.url)`. After a handler was terminated, the member reloads the
   * definition and its libraries, as they were at the start. It runs its own copy of them, which
   * shares no variables with your program. A member with peers needs this or `afterHardStop`, and one that is alone
   * otherwise stops with `RESTART_NEEDED`.
   */
  readonly machineFile?: URL | string;
  /**
   * With tables, `continue` goes on with modules that a terminated handler may have left half
   * updated, which can store wrong rows. Default: `reload`.
   */
  readonly afterHardStop?: 'reload' | 'continue';
  /**
   * Ports for clients of other systems, by protocol: `{ redis: '127.0.0.1:6379' }`. Port 0 takes a
   * free one, see `NodeHandle.apis`. They need the built-in key-value store, except for `http`,
   * which serves the operations of `machine` as JSON.
   */
  readonly apis?: Readonly<Partial<Record<ApiName, string>>>;
  /**
   * Origins of web pages that may use these ports over HTTP and WebSocket (`https://host:port`;
   * `*`: all). Default: only pages from the port itself. These ports and that of `httpAddress`
   * refuse unknown host names, but serve the hosts of these origins.
   */
  readonly apiOrigins?: readonly string[];
  /**
   * Refuses clients without TLS on the ports of `apis`. With false, all protocols but `http` accept
   * plain text too. Default: true if `security.clients.tls` is given. A member that has tokens, and
   * TLS only for its peers, starts only with false.
   */
  readonly apiTlsOnly?: boolean;
  /**
   * The other initial members of a new cluster; each member must list all others. Default: a
   * cluster of one, which others can join.
   */
  readonly peers?: readonly PeerAddress[];
  /**
   * Client addresses of a running cluster that this member joins, instead of `peers`. It becomes a
   * voter once it has caught up.
   */
  readonly join?: readonly string[];
  /**
   * Joins a running cluster with the id that `requestId` reserved for `address`. The member is a
   * learner until `join` is called with the ticket.
   */
  readonly ticket?: Ticket;
  /** Name of the cluster. Members of another one are refused. Default `seedraft`. */
  readonly cluster?: string;
  /**
   * Settings of Raft, in ms and bytes: `electionTimeoutMin`, `heartbeatInterval`, `leaseReads`, ...
   * Followers forward commands to the leader, unless `forwardProposals` is false.
   */
  readonly config?: Partial<RaftConfig>;
  /**
   * When to take snapshots. Default: after the log has grown by 16 MiB or by the size of the state,
   * at the latest after 64 MiB or 200,000 entries.
   */
  readonly snapshot?: NodeOptions['snapshot'];
  /**
   * `paranoid` protects acknowledged entries even if a power loss and disk damage coincide, with
   * one more fsync per commit. Default `default`.
   */
  readonly durability?: NodeOptions['durability'];
  /**
   * `disk`: the state may be larger than the memory. It needs a state machine with `disk`
   * (`MachineOnDisk`). Members of both kinds form one cluster, and a member changes its kind when
   * it starts. Default `memory`, and `disk` for a definition with tables.
   */
  readonly state?: NodeOptions['state'];
  /**
   * State on disk: memory for the parts of it that were read or written last, in bytes or as
   * `64MiB`. Default 128 MiB.
   */
  readonly stateCacheBytes?: number | string;
  /**
   * Size of the state, in bytes or as `2GiB`, above which writes are refused. Default: what fits
   * on the volume, and for a state in memory also into the memory of this process.
   */
  readonly maxStateBytes?: number | string;
  /**
   * After an upgrade, the feature level rises beyond 6 only once every member has supported the
   * higher level for this long, in ms or as `7d`. The raise ends the way back to the old version.
   * Default: `10m`.
   */
  readonly raiseLevelAfter?: number | string;
  /**
   * How long a leader waits for its running effects before it stops or hands over, in ms or as
   * `30s`. More than the default of `5s` lengthens the time limit of a stop by the difference.
   */
  readonly effectGrace?: number | string;
  /**
   * Entries whose commands are not run, as the message of a member that stopped at one names them.
   * Every member needs the same list.
   */
  readonly skipEntries?: readonly string[];
  /**
   * Declares that `machine` continues the data of another state machine, such as `class:Bank`. The
   * error `IDENTITY_MISMATCH` names the value.
   */
  readonly previousMachine?: string;
  /**
   * Secret that members use to authenticate each other, at least 16 characters, the same on every
   * member. It does not encrypt connections.
   */
  readonly secret?: string;
  /**
   * Tokens of clients, each with one role and at least 16 characters. Default: every client has
   * full access.
   */
  readonly tokens?: readonly { readonly token: string; readonly role: ClientRole }[];
  /** TLS, and the role of clients without a token. `security.peers` replaces `secret`. */
  readonly security?: NodeOptions['security'];
  /** Allows addresses beyond loopback without `secret`, `tokens` or TLS. Default false. */
  readonly insecure?: boolean;
  /**
   * Receives all events as objects. Called synchronously, and must not throw. Default: warnings and
   * errors are printed on stderr.
   */
  readonly log?: (event: NodeEvent) => void;
}

type WithMachine<Source> = Omit<CreateNodeOptions, 'machine'> & { readonly machine: Source };

/**
 * Thrown by `createNode` if the member could not start. `code` is stable; the message names cause
 * and remedy.
 */
export class NodeStartError extends Error {
  readonly code: StartCode;
  constructor(code: StartCode, message: string, options?: ErrorOptions) {
    super(withLocalCommands(message), options);
    this.name = 'NodeStartError';
    this.code = code;
  }
}

/**
 * Starts a member of a cluster inside this program. The same options serve the first start and all
 * later ones: if the data directory holds a member, that member is started.
 *
 * The promise resolves when the member runs, which may be before there is a leader. It rejects with
 * a NodeStartError, and then leaves nothing running.
 *
 * With a `machine` of `defineMachine`, `commands` and `queries` have a method for each operation.
 *
 * @example A cluster of one member
 * ```ts
 * const node = await createNode({
 *   id: 1,
 *   address: '127.0.0.1:7400',
 *   clientAddress: '127.0.0.1:7401',
 *   data: '/var/lib/seedraft',
 * });
 * await node.propose(['put', 'default', 'colour', 'blue']);
 * await node.stop();
 * ```
 */
export function createNode<State extends object, Commands, Queries>(
  options: WithMachine<MachineDefinition<State, Commands, Queries>>,
): Promise<TypedNodeHandle<MachineOf<State>> & Calls<Commands, Queries>>;
/** Starts a member whose `propose` and `query` have the types of the class. */
export function createNode<Machine extends StateMachine>(
  options: WithMachine<() => Machine>,
): Promise<TypedNodeHandle<Machine>>;
/** Starts a member with the built-in key-value store, or with any state machine. */
export function createNode(options: CreateNodeOptions): Promise<NodeHandle>;
export async function createNode(options: CreateNodeOptions): Promise<NodeHandle> {
  if (typeof options !== 'object' || options === null)
    throw invalid('give an object of options, with at least address and data.');
  const { readNodeOptions } = await import('./read-node-options.ts');
  try {
    return await start(readNodeOptions(options));
  } catch (error) {
    throw error instanceof UsageError ? invalid(error.message) : error;
  }
}

async function start(options: ReadOptions): Promise<NodeHandle> {
  // Imported late, so that programs which only simulate load neither sockets nor LevelDB.
  const translated = await memberOptionsOf(options);
  const { startMember } = await import('./start-member.ts');
  const { NodeHandle } = await import('./node-handle.ts');
  const { asClient } = await import('./serve/ask-leader.ts');
  await refuseBundle(translated);

  const { create, hasTables } = previewMachine(options);
  const tables = hasTables
    ? await (await import('./embedded-tables.ts')).embedTables(options)
    : null;
  let member: Member | Refusal | undefined;
  try {
    member = await startMember({ ...translated, machine: create, ...tables?.options });
  } finally {
    if (member?.ok) void member.node.stopped.then(tables?.stop);
    else await tables?.stop();
  }
  if (!member.ok) throw errorOf(member);
  await checkTicket(member, options);
  const { node, machine, apis, probes } = member;
  return new NodeHandle(node, machine, apis, () => asClient(translated.credentials), probes);
}

/** Creates the member's machine early, to see whether it has tables. */
function previewMachine({ machine, machineFile }: ReadOptions): {
  readonly create: ReadOptions['machine'];
  readonly hasTables: boolean;
} {
  if (machine === undefined) {
    if (machineFile === undefined) return { create: undefined, hasTables: false };
    throw invalid('machineFile needs machine: import the definition, and give both.');
  }
  try {
    const first = [machine()];
    const create = (): StateMachine => (first.length > 0 ? first.pop()! : machine());
    return { create, hasTables: first[0]?.evaluation !== undefined };
  } catch {
    // The start reports the error.
    return { create: machine, hasTables: false };
  }
}

async function memberOptionsOf(options: ReadOptions): Promise<MemberOptions> {
  const { Credentials, parseAddress, validateTls } = await import('../../node/src/index.ts');
  const listen = (text?: string): Address | null =>
    text === undefined ? null : parseAddress(text);

  if (options.advertise?.client !== undefined && options.clientAddress === undefined)
    throw invalid('advertise.client needs clientAddress, on which this member listens.');

  const credentials = new Credentials(securityOf(options));
  // The node itself refuses an invalid certificate or key.
  for (const [name, tls] of Object.entries({
    peers: credentials.peerTls,
    'clients.tls': credentials.clientTls,
  })) {
    const error = tls && validateTls(tls);
    if (error?.part === 'ca') throw invalid(`security.${name}.ca ${error.sentence}.`);
  }

  const { config, snapshot, durability, maxStateBytes, raiseLevelAfter } = options;
  const { state, stateCacheBytes, skipEntries, previousMachine, effectGrace } = options;
  return {
    directory: options.data,
    peerListen: listen(options.address),
    clientListen: listen(options.clientAddress),
    httpListen: listen(options.httpAddress),
    advertise: options.advertise ?? {},
    apis: Object.entries(options.apis ?? {}).map(([protocol, text]) => ({
      protocol: protocol as ApiName,
      listen: listen(text)!,
    })),
    origins: options.apiOrigins ?? [],
    isTlsOnly: options.apiTlsOnly,
    start: startOf(options),
    credentials,
    insecure: options.insecure === true,
    log: options.log ?? warningWriter(options.address),
    ...(config && { raft: config }),
    ...(snapshot && { snapshot }),
    ...(durability && { durability }),
    ...(state && { state }),
    ...(stateCacheBytes !== undefined && { stateCacheBytes }),
    ...(maxStateBytes !== undefined && { maxStateBytes }),
    ...(raiseLevelAfter !== undefined && { raiseLevelAfter }),
    ...(effectGrace !== undefined && { effectGrace }),
    ...(skipEntries && { skipEntries }),
    ...(previousMachine && { previousMachine }),
  };
}

/** Loads the code of the ports before anything is written, since a bundle may lack it. */
async function refuseBundle({ httpListen, apis = [] }: MemberOptions): Promise<void> {
  if (!isBundled) return;
  if (httpListen) throw invalid(KEEP_OUTSIDE_BUNDLE);
  try {
    await import('./serve/apis.ts');
    for (const { protocol } of apis) if (protocol !== 'http') await PROTOCOLS[protocol]();
  } catch (error) {
    throw invalid(`${KEEP_OUTSIDE_BUNDLE} (${error})`);
  }
}

function errorOf({ step, code, sentence, cause }: Refusal): NodeStartError {
  if (step === 'apis') return new NodeStartError(code, `apis.${sentence}`);
  if (step === 'monitoring') {
    const startCode = code === 'PORT_TAKEN' ? code : 'INVALID_OPTIONS';
    return new NodeStartError(
      startCode,
      `httpAddress: ${sentence}. Give another address, or leave the option out.`,
    );
  }
  // LevelDB is loaded when the directory is opened.
  if (code === 'INTERNAL_ERROR' && isBundled) return invalid(KEEP_OUTSIDE_BUNDLE);
  return new NodeStartError(code, withOptionNames(sentence), cause ? { cause } : undefined);
}

/**
 * Stops the member if the ticket is for another id. A directory that holds a member always starts
 * as that member, so the ticket was meant for another directory.
 */
async function checkTicket(member: Member, { ticket, data }: CreateNodeOptions): Promise<void> {
  const { node } = member;
  if (ticket === undefined || ticket.reservedId === node.id) return;
  await member.stop();
  throw new NodeStartError(
    'IDENTITY_MISMATCH',
    `${data} belongs to member ${node.id}, and the ticket is for member ${ticket.reservedId}. Give the new member its own directory, or start member ${node.id} without a ticket.`,
  );
}

const invalid = (message: string): NodeStartError => new NodeStartError('INVALID_OPTIONS', message);

function startOf(options: CreateNodeOptions): Start {
  const { id = 1, advertise, peers = [], cluster = 'seedraft' } = options;
  const address = advertise?.peer ?? options.address;
  const clientAddress = advertise?.client ?? options.clientAddress ?? '';
  const joining = joinOf(options);
  if (joining !== null) {
    if (peers.length > 0)
      throw invalid(
        'join enters an existing cluster, and peers creates one: give only one of them.',
      );
    if (options.cluster !== undefined)
      throw invalid(
        "cluster: a member that joins learns the cluster's name from the other members. Leave the option out.",
      );
    return joining;
  }

  const members = [{ id, address, clientAddress }, ...peers]
    .sort((one, other) => one.id - other.id)
    .map((member) => ({
      id: member.id,
      name: `n${member.id}`,
      peerAddress: member.address,
      clientAddress: member.clientAddress ?? '',
    }));
  return { how: 'bootstrap', clusterId: cluster, id, members };
}

function joinOf({ join, ticket, ...options }: CreateNodeOptions): Start | null {
  const token = adminToken(options);
  if (ticket === undefined) {
    return join === undefined ? null : { how: 'join', endpoints: join, token };
  }
  const known = [ticket.leaderAddr, ...ticket.peers.map(({ clientAddress }) => clientAddress)];
  const endpoints = [...new Set(join ?? known)].filter((address) => address !== '');
  const { clusterId, reservedId: id } = ticket;
  return { how: 'join', endpoints, token, clusterId, id, promote: false };
}

/** The token that this member presents at the others' client ports, or '' if it has none. */
function adminToken(options: CreateNodeOptions): string {
  const tokens = securityOf(options).clients?.tokens ?? [];
  return tokens.find(({ role }) => role === 'admin')?.token ?? '';
}

function securityOf({
  security,
  secret,
  tokens,
}: CreateNodeOptions): NonNullable<NodeOptions['security']> {
  if (secret !== undefined && security?.peers !== undefined)
    throw invalid(
      'secret and security.peers are two ways to authenticate members: give only one of them.',
    );
  if (tokens !== undefined && security?.clients?.tokens !== undefined)
    throw invalid('tokens and security.clients.tokens are the same option: give only one of them.');
  return {
    ...(secret !== undefined && { peers: { kind: 'secret', secret } as const }),
    ...security,
    ...(tokens && { clients: { ...security?.clients, tokens } }),
  };
}
