/**
 * Sends requests to other members on behalf of a member's own clients, for operations that only the
 * leader can execute. Each is sent once, over the native protocol.
 */
import { type ConnectOptions, connect, SeedraftError } from '../../../client/src/index.ts';
import type { Credentials } from '../../../node/src/index.ts';
import type { ClientRefusalCode, ClientReply, ClientRequest } from '../../../replica/src/index.ts';
import type { MemberStatus } from '../../../wire/src/index.ts';
import { isSameCluster } from '../../../wire/src/index.ts';

/** Error codes that come from the client library instead of the leader. */
const LOCAL: ReadonlySet<string> = new Set([
  'TIMEOUT',
  'ABORTED',
  'CLOSED',
  'QUEUE_FULL',
  'CONNECTION_LOST',
  'UNKNOWN_OUTCOME',
  'BAD_REPLY',
  'WRONG_CLUSTER',
  'VERSION',
  'BAD_COMMAND',
  'BAD_VALUE',
  'WRONG_PORT',
  'TLS_REQUIRED',
  'TLS_UNSUPPORTED',
  'CERTIFICATE_REFUSED',
]);

export function leaderAsker(
  status: () => MemberStatus,
  credentials: () => Pick<ConnectOptions, 'token' | 'tls'>,
): (request: ClientRequest, within: number) => Promise<ClientReply> {
  return async (request, within) => {
    const { leader, leaderAddress, clusterId } = status();
    if (leaderAddress === '') return withoutAddress(status());

    const began = performance.now();
    try {
      const timeouts = { connect: within, call: within };
      const options = { endpoints: [leaderAddress], clusterId, timeouts };
      const client = await connect({ ...options, ...credentials(), exactlyOnce: false });
      try {
        const left = (): number => Math.max(1, within - (performance.now() - began));
        // Another cluster of the same name may have taken the leader's address.
        if (!isSameCluster(await client.status({ timeout: left() }), status()))
          return { type: 'Refused', code: 'NO_LEADER', leader };
        return {
          type: 'Ok',
          index: status().appliedIndex,
          value: await send(client, request, left()),
        };
      } finally {
        await client.close({ within: 0 });
      }
    } catch (error) {
      return replyOf(error, leader);
    }
  };
}

function withoutAddress({ leader, configuration, configurationIndex }: MemberStatus): ClientReply {
  // Until the first leader has recorded the members, this one knows only what it was started with.
  if (configurationIndex === 0 || !configuration.members.some(({ id }) => id === leader))
    return { type: 'Refused', code: 'NO_LEADER', leader };
  const reason = `Only the leader, member ${leader}, can do this, and this member knows no client port at which it could ask the leader. Start every member with the option clientAddress, also in each entry of peers (with serve: --client-listen), or call changeMembership or transferLeader on the leader.`;
  return { type: 'Refused', code: 'BAD_REQUEST', leader, reason };
}

/** The credentials with which a member connects to the client ports of others. */
export function asClient({
  adminToken,
  clientTls,
}: Credentials): Pick<ConnectOptions, 'token' | 'tls'> {
  return { token: adminToken, ...(clientTls && { tls: { ca: String(clientTls.ca) } }) };
}

/** The status of another member; rejects with a SeedraftError. */
export async function askStatus(
  address: string,
  clusterId: string,
  credentials: Pick<ConnectOptions, 'token' | 'tls'>,
  within: number,
): Promise<MemberStatus> {
  const timeouts = { connect: within, call: within };
  const options = { endpoints: [address], clusterId, timeouts, ...credentials };
  const client = await connect({ ...options, exactlyOnce: false });
  try {
    return await client.status({ address });
  } finally {
    await client.close({ within: 0 });
  }
}

type Connected = Awaited<ReturnType<typeof connect>>;

async function send(client: Connected, request: ClientRequest, timeout: number): Promise<unknown> {
  switch (request.type) {
    case 'ChangeMembership':
      await client.members.change(request.changes, request.mode, {
        timeout,
        force: request.force === true,
      });
      return null;
    case 'TransferLeadership':
      return await client.transfer(request.target, { timeout });
    default:
      throw new Error(`invariant broken: ${request.type} is not a leader-only request`);
  }
}

function replyOf(error: unknown, leader: number): ClientReply {
  if (!(error instanceof SeedraftError)) throw error;
  if (error.outcome === 'unknown') return { type: 'Unknown', index: 0, term: 0 };
  const code = LOCAL.has(error.code) ? 'NOT_READY' : (error.code as ClientRefusalCode);
  // The general message of LAGGING would not name the members that fail.
  const reason = error.message.slice(`${code}: `.length);
  return { type: 'Refused', code, leader, ...(code === 'LAGGING' && { reason }) };
}
