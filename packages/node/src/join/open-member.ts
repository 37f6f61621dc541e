/**
 * Opens the data directory according to the start options: an existing member is used, and a new
 * one is created only if the options ask for it.
 */
import { randomBytes } from 'node:crypto';
import { firstConfiguration } from '../../../core/src/index.ts';
import { latestConfiguration } from '../../../store/src/level/index.ts';
import type { StoreInbox } from '../driver/store-inbox.ts';
import { joinRequestOf, type Start } from '../settings/options.ts';
import type {
  OpenedStorage,
  Opening,
  StartCode,
  Storage,
  StorageRefusal,
} from '../storage/storage.ts';
import { type FoundCluster, type Joining, join, type PendingIdentity } from './join.ts';

export interface OpeningContext {
  readonly directory: string;
  /** Why no new member can be created with these options, or null if one can. */
  readonly addressError: string | null;
  readonly start: Start;
  readonly storage: Storage;
  readonly inbox: StoreInbox;
  readonly onFailure: Parameters<Storage['open']>[1];
  /** Listens first, since a joiner must announce its address. */
  joining(): Promise<Joining | StorageRefusal>;
  /** Looks for the cluster to join. Resolves to null if no endpoint answers. */
  findCluster(): Promise<FoundCluster | null>;
}

export async function openMember(context: OpeningContext): Promise<OpenedStorage | StorageRefusal> {
  const opening = await open(context);
  switch (opening.outcome) {
    case 'refused':
      return opening;
    case 'open':
      return checkIdentity(context, opening);
    case 'joining':
      return context.addressError === null
        ? joinAndOpen(context, opening.identity)
        : badAddress(context);
    case 'empty':
      return context.addressError === null ? createAndOpen(context) : badAddress(context);
  }
}

function badAddress({ addressError }: OpeningContext): StorageRefusal {
  return refused('INVALID_OPTIONS', addressError ?? '');
}

function open({ storage, inbox, onFailure }: OpeningContext): Promise<Opening> {
  return storage.open(inbox, onFailure);
}

/**
 * Checks that the member found in the directory belongs to the cluster that the options name. If
 * so, `bootstrap` and `join` simply start it.
 */
async function checkIdentity(
  context: OpeningContext,
  opened: OpenedStorage,
): Promise<OpenedStorage | StorageRefusal> {
  const { start, directory } = context;
  const { clusterId, id, incarnation } = opened.identity;
  const mayJoin = joinRequestOf(start) !== null;

  // A member that was allowed to join may have received a different id than it had as an initial
  // member.
  const isExpected =
    start.how !== 'bootstrap' || (clusterId === start.clusterId && (id === start.id || mayJoin));
  if (!isExpected) {
    await opened.close();
    return refused(
      'IDENTITY_MISMATCH',
      `${directory} belongs to member ${id} of cluster "${clusterId}", not to member ${start.id} of "${start.clusterId}". Give this member its own directory, or start the member that the directory belongs to: with serve, leave out --bootstrap, --cluster, --members and --id; with createNode, give its id and cluster.`,
    );
  }

  const asking = mayJoin ? context.findCluster() : Promise.resolve(null);
  const cluster = await asking.catch(async (thrown: unknown) => {
    await opened.close();
    throw thrown;
  });
  if (cluster === null) return opened;

  if (cluster.clusterId !== clusterId) {
    await opened.close();
    return refused(
      'IDENTITY_MISMATCH',
      `${directory} belongs to member ${id} of cluster "${clusterId}", and the cluster at ${cluster.address} is "${cluster.clusterId}". ` +
        `Leave out --join to start that member, or give --data an empty directory to join "${cluster.clusterId}".`,
    );
  }

  const isMember = cluster.members.some((member) => member.incarnation === incarnation);
  if (isMember || !cluster.hasBegun) return opened;
  if (needsBootstrap(opened)) {
    await opened.close();
    return joinAndOpen(context, null, incarnation);
  }
  // With other members, it starts all the same: a stranger at an endpoint must not stop a cluster.
  if (!isAlone(opened)) return opened;
  await opened.close();
  return refused(
    'IDENTITY_MISMATCH',
    `${directory} holds a cluster "${clusterId}" with one member, and the cluster at ${cluster.address} is another one of that name. ` +
      `Leave out --join to start that member alone, or give --data an empty directory to join the cluster at ${cluster.address}.`,
  );
}

/** Whether the member is the only one in its cluster. */
function isAlone({ identity, recovered }: OpenedStorage): boolean {
  const { members } = latestConfiguration(recovered);
  return members.length === 1 && members[0]!.id === identity.id;
}

/**
 * Whether this is an initial member that never voted and that no cluster has counted, so that it
 * can be discarded.
 */
function needsBootstrap({ identity, recovered }: OpenedStorage): boolean {
  const { configuration, hardState, entries, snapshot } = recovered.core;
  const own = configuration.members.find(({ id }) => id === identity.id);
  const isPristine = hardState.votedFor === 0 && entries.length === 0 && snapshot === null;
  return isPristine && own?.incarnation === '';
}

/** Joins the cluster and opens the new member. See `join` for the parameters. */
async function joinAndOpen(
  context: OpeningContext,
  recorded: PendingIdentity | null,
  over = '',
): Promise<OpenedStorage | StorageRefusal> {
  if (joinRequestOf(context.start) === null) {
    return refused(
      'JOIN_UNFINISHED',
      `${context.directory} belongs to a member that has not finished joining its cluster. Start it with --join and the client address of a member.`,
    );
  }

  const joining = await context.joining();
  if ('outcome' in joining) return joining;
  const joined = await join(joining, recorded, over);
  return joined.outcome === 'refused' ? joined : reopen(context);
}

async function createAndOpen(context: OpeningContext): Promise<OpenedStorage | StorageRefusal> {
  const { start, directory, storage } = context;
  if (start.how === 'join') return joinAndOpen(context, null);
  if (start.how === 'existing') {
    return refused(
      'DIRECTORY_EMPTY',
      `${directory} holds no member's data. Use --bootstrap to create a new cluster, or --join to enter an existing one. If data was here before, it is lost: use --join with the same peer address, and the new member replaces the old one.`,
    );
  }
  for (;;) {
    if (joinRequestOf(start) !== null && (await context.findCluster())?.hasBegun) {
      return joinAndOpen(context, null);
    }
    const verdict = (await start.guard?.()) ?? 'proceed';
    if (verdict === 'proceed') break;
    if (verdict !== 'retry') return verdict;
  }

  const incarnation = randomBytes(16).toString('hex');
  const members = start.members.map(({ id, name, peerAddress, clientAddress }) => ({
    id,
    // Incarnations are recorded during the bootstrap. A cluster of one has no other members to ask.
    incarnation: start.members.length === 1 ? incarnation : '',
    name,
    peerAddress,
    clientAddress,
    role: 'voter' as const,
    priority: 0,
  }));

  const name = members.find(({ id }) => id === start.id)?.name ?? '';
  const identity = { clusterId: start.clusterId, id: start.id, incarnation, name };
  const made = await storage.create(identity, firstConfiguration(members));
  return made.outcome === 'refused' ? made : reopen(context);
}

async function reopen(context: OpeningContext): Promise<OpenedStorage | StorageRefusal> {
  const opening = await open(context);
  if (opening.outcome === 'open' || opening.outcome === 'refused') return opening;
  return refused(
    'DIRECTORY_UNUSABLE',
    `${context.directory} was created, but no member was found when it was read again. Check its disk.`,
  );
}

function refused(code: StartCode, message: string): StorageRefusal {
  return { outcome: 'refused', code, sentence: message };
}
