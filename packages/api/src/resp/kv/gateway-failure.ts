/** Converts failures of the cluster to errors that Redis clients know. */
import type { ClientRefusalCode, ClientReply } from '../../../../replica/src/index.ts';
import type { MemberStatus } from '../../../../wire/src/index.ts';
import { reasonOf } from '../../reason.ts';
import { Failure } from '../codec/reply.ts';

type NotOk = Exclude<ClientReply, { type: 'Ok' }>;

const LEADERLESS: ReadonlySet<ClientRefusalCode> = new Set<ClientRefusalCode>([
  'NO_LEADER',
  'NOT_LEADER',
  'NOT_READY',
  'TOO_MANY_HOPS',
]);
/** Refusals that the command itself causes, so that a retry would fail too. */
const COMMAND_ERRORS: ReadonlySet<ClientRefusalCode> = new Set<ClientRefusalCode>([
  'BAD_REQUEST',
  'COMMANDS_PAUSED',
  'ENTRY_TOO_LARGE',
  'MACHINE_ERROR',
  'STATE_LIMIT',
]);

/** The cluster cannot serve now, or the outcome is unknown. Later commands of a pipeline must not run. */
export class ClusterFailure extends Failure {
  readonly isOutcomeUnknown: boolean;

  constructor(message: string, isOutcomeUnknown: boolean) {
    super(message);
    this.isOutcomeUnknown = isOutcomeUnknown;
  }
}

export const notTried = (): Failure =>
  new Failure('TRYAGAIN not carried out, because the outcome of an earlier command is unknown.');

export function failureOf(
  reply: NotOk,
  status: Pick<MemberStatus, 'founding' | 'problems'>,
): Failure {
  const { sentence: message } = reasonOf(reply, status);
  if (reply.type === 'Unknown') return new ClusterFailure(`UNKNOWN ${message}`, true);
  if (LEADERLESS.has(reply.code))
    return new ClusterFailure(`CLUSTERDOWN no leader: ${message}`, false);
  if (reply.code === 'COMMANDS_PAUSED') return new Failure(`PAUSED ${message}`);
  if (reply.code === 'STATE_LIMIT') return new Failure(`OOM ${message}`);
  if (COMMAND_ERRORS.has(reply.code)) return new Failure(`ERR ${message}`);
  return new ClusterFailure(`TRYAGAIN ${message}`, false);
}
