/**
 * Clients in a world without time: each request is a step, each answer reaches its client
 * immediately, and there are no timeouts. Their history is checked like any other.
 */

import type { ClientRequest } from '../../../packages/replica/src/index.ts';
import type { Mutable } from '../clients/client.ts';
import type { Submission, Submitted } from '../clients/connection.ts';
import { Invocations } from '../clients/invocations.ts';
import type { ClientOperation } from '../plan/observer.ts';
import type { SimMember } from '../raft/member.ts';
import type { Invocation } from '../workloads/history.ts';
import { type Intent, kvSubject, type OperationAsk } from '../workloads/kv.ts';
import type { ScheduleWorld } from './world.ts';

/** The operation that a step requests. */
export interface StepRequest {
  readonly type: 'put' | 'get' | 'lease-get';
  readonly key: string;
  readonly ttl?: number;
}

const MODES = { put: 'write', get: 'linearizable', 'lease-get': 'lease' } as const;

/** The client of the step `propose n1`. */
const ANONYMOUS = 0x7fff;

interface ScheduledClient {
  sessionId: number;
  sequence: number;
  readonly requests: Map<number, Submission>;
}

export class ScheduleClients extends Invocations {
  readonly #clients = new Map<number, ScheduledClient>();
  readonly #world: ScheduleWorld;
  #proposals = 0;

  constructor(world: ScheduleWorld) {
    super(world, kvSubject, 0);
    this.#world = world;
  }

  openSession(client: number, timeout: number, member: SimMember): boolean {
    const request = { type: 'OpenSession', timeout } as const;
    this.#client(client);
    return this.#send(member, this.#submission(client, null, request));
  }

  propose(member: SimMember): boolean {
    this.#proposals += 1;
    return this.operate(ANONYMOUS, this.#proposals, { type: 'put', key: 'k0' }, member);
  }

  /** Sends an operation. A `number` that the client has used before resends that request. */
  operate(index: number, number: number, request: StepRequest, member: SimMember): boolean {
    if (member.replica === null) return false;
    const client = this.#client(index);
    const before = client.requests.get(number);
    if (before !== undefined) return this.#send(member, before);
    const submission = this.#invoke(index, client, request, member);
    client.requests.set(number, submission);
    return this.#send(member, submission);
  }

  /**
   * Whether a client would send the operation at this position of the history again. A write
   * without a session is never resent, since it would be applied twice.
   */
  mayRepeat(position: number): boolean {
    const operation = this.operations[position];
    return operation?.outcome === 'open' && (operation.readOnly || operation.sessionId > 0);
  }

  #invoke(
    index: number,
    client: ScheduledClient,
    { type, key, ttl }: StepRequest,
    member: SimMember,
  ): Submission {
    const id = this.operations.length + 1;
    const readOnly = type !== 'put';
    const write = ttl === undefined ? 'put' : 'expire';
    const f = readOnly ? 'get' : write;
    const mode = MODES[type];
    const input = readOnly ? { key } : { key, value: `<${id}>`, ...(ttl !== undefined && { ttl }) };
    // Keys that expire are not part of the model.
    const intent: Intent = { f, input, readOnly, mode, isChecked: ttl === undefined };

    const inSession = !readOnly && client.sessionId > 0;
    if (inSession) client.sequence += 1;
    const { sessionId, sequence } = inSession ? client : { sessionId: 0, sequence: 0 };
    const operation = this.invoked({
      client: index,
      // Each operation has its own process, since a client here may send a request before the last
      // one is answered.
      process: id,
      intent,
      sessionId,
      sequence,
      member: member.id,
    });
    return this.#submission(index, operation, requestOf(intent, sessionId, sequence));
  }

  #submission(
    client: number,
    operation: ClientOperation | null,
    request: ClientRequest,
  ): Submission {
    return {
      client,
      operation,
      attempt: 1,
      request,
      connection: null,
      requestId: 0,
      isDuplicated: false,
    };
  }

  answered({ submission, reply }: Submitted): void {
    if (reply.type !== 'Ok') return;
    const operation = submission.operation as Mutable<Invocation> | null;
    if (operation === null) {
      const client = this.#client(submission.client);
      client.sessionId = reply.value as number;
      client.sequence = 0;
      return;
    }
    if (operation.outcome !== 'open') return;
    this.ended(operation, 'ok', reply.index, kvSubject.outputOf(operation.intent, reply.value));
    for (const observer of this.#world.observers.complete) observer.onComplete(operation);
  }

  #send(member: SimMember, submission: Submission): boolean {
    return this.#world.request(member, submission);
  }

  #client(index: number): ScheduledClient {
    const known = this.#clients.get(index) ?? { sessionId: 0, sequence: 0, requests: new Map() };
    this.#clients.set(index, known);
    return known;
  }
}

function requestOf(intent: Intent, sessionId: number, sequence: number): ClientRequest {
  const ask = kvSubject.askFor(intent);
  if (ask.type === 'query') return { type: 'Query', mode: ask.mode, query: ask.query };
  const { command } = ask as Extract<OperationAsk, { type: 'command' }>;
  return { type: 'Command', sessionId, sequence, firstIncomplete: sequence, command };
}
