/**
 * Every request to a definition with tables passes through here, from any port. Tokens are replaced
 * with their callers, so that no token reaches the replica, and errors are hidden from users.
 */
import type { AskedRequest, Evaluation } from '../../../replica/src/index.ts';
import type { RequestFrame } from '../../../wire/src/index.ts';
import type { Credentials } from '../settings/credentials.ts';
import type { ReplicaDriver } from './driver.ts';

export type Requests = Pick<ReplicaDriver, 'request'>;

type Request = AskedRequest['request'];

/** The commands or the query that a request holds for the state machine. */
export function operationsOf(request: Request | RequestFrame['request']): readonly unknown[] {
  if (request.type === 'Command') return [request.command];
  if (request.type === 'Batch') return Array.isArray(request.commands) ? request.commands : [];
  return request.type === 'Query' || request.type === 'Watch' ? [request.query] : [];
}

function withOperations(request: Request, operations: readonly unknown[]): Request {
  if (request.type === 'Command') return { ...request, command: operations[0] };
  if (request.type === 'Batch') return { ...request, commands: operations };
  return request.type === 'Query' ? { ...request, query: operations[0] } : request;
}

/** Returns the filter for the value of a request's reply, unless no operation needs one. */
function filterOf(
  { type }: Request,
  operations: readonly unknown[],
  evaluation: Evaluation,
): ((value: unknown) => unknown) | undefined {
  const filters = operations.map((operation) => evaluation.answerFilterFor(operation));
  if (filters.every((filter) => filter === null)) return undefined;
  if (type !== 'Batch') return filters[0]!;
  return (answers) => (answers as unknown[]).map((answer, at) => filters[at]?.(answer) ?? answer);
}

export function withCallers(
  driver: ReplicaDriver,
  evaluation: Evaluation | undefined,
  credentials: Pick<Credentials, 'clients'>,
): Requests {
  if (evaluation === undefined) return driver;
  return {
    request(request, asker, tag) {
      const operations = operationsOf(request);
      const checks = operations.map((operation) =>
        evaluation.authenticate(operation, asker.token, credentials.clients.tokens),
      );
      if (checks.every((check) => check === null)) {
        driver.request(request, asker, tag, filterOf(request, operations, evaluation));
        return;
      }
      void Promise.all(
        checks.map(async (check, at) => check ?? { operation: operations[at] }),
      ).then((all) => {
        const refusal = all.find((one) => 'code' in one);
        const checked = all.map((one) => ('operation' in one ? one.operation : null));
        const filter = filterOf(request, checked, evaluation);
        if (refusal === undefined)
          driver.request(withOperations(request, checked), asker, tag, filter);
        else
          asker.answered(tag, { type: 'Refused', leader: driver.replica.raft.leader, ...refusal });
      });
    },
  };
}
