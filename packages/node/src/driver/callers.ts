/** Replaces the tokens in requests with their callers, so that no token reaches the replica. */
import type { AskedRequest, Evaluation } from 'seedraft/replica';
import type { RequestFrame } from 'seedraft/wire';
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

export function withCallers(driver: ReplicaDriver, evaluation: Evaluation | undefined): Requests {
  if (evaluation === undefined) return driver;
  return {
    request(request, asker, tag) {
      const operations = operationsOf(request);
      const checks = operations.map((operation) => evaluation.authenticate(operation));
      if (checks.every((check) => check === null)) {
        driver.request(request, asker, tag);
        return;
      }
      void Promise.all(
        checks.map(async (check, at) => check ?? { operation: operations[at] }),
      ).then((all) => {
        const refusal = all.find((one) => 'code' in one);
        const checked = all.map((one) => ('operation' in one ? one.operation : null));
        if (refusal === undefined) driver.request(withOperations(request, checked), asker, tag);
        else
          asker.answered(tag, { type: 'Refused', leader: driver.replica.raft.leader, ...refusal });
      });
    },
  };
}
