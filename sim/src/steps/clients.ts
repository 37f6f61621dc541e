/**
 * The clients of a Raft schedule: each request is a step, each answer reaches its client at once,
 * and there are no timeouts. After `heal`, ordinary clients add to the same history.
 */

import type { ClientRequest } from '../../../packages/replica/src/index.ts';
import type { Mutable } from '../clients/client.ts';
import { Clients } from '../clients/clients.ts';
import type { Submission, Submitted } from '../clients/connection.ts';
import { CLIENT_BASE } from '../engine/link.ts';
import type { SimMember } from '../raft/member.ts';
import type { World } from '../raft/world.ts';
import type { StepNamed, StoreStep } from '../schedule/step.ts';
import { EventKind } from '../time/choices.ts';
import type { Invocation } from '../workloads/history.ts';
import { type Intent, kvSubject, type OperationAsk } from '../workloads/kv.ts';
import { freshWriteOf } from '../workloads/subject.ts';

const MODES = { put: 'write', get: 'linearizable', 'lease-get': 'lease' } as const;

/** The client of the step `propose n1`. */
const ANONYMOUS = 0x7fff;

interface ScheduledClient {
  sessionId: number;
  sequence: number;
  readonly requests: Map<number, Asked>;
}

type Asked = Pick<Submission, 'operation' | 'request'>;

export class ScheduleClients extends Clients {
  readonly #clients = new Map<number, ScheduledClient>();
  readonly #world: World;
  /** The requests that steps have sent. */
  readonly #sent = new Set<Submission>();
  #proposals = 0;

  constructor(world: World) {
    super(world, { ...kvSubject, fresh: freshWriteOf(world.plan) });
    this.#world = world;
  }

  openSession({ client, timeout }: StepNamed<'session'>, member: SimMember): void {
    this.#send(client, member, () => ({
      operation: null,
      request: { type: 'OpenSession', timeout },
    }));
  }

  propose(member: SimMember): void {
    this.#proposals += 1;
    this.operate({ step: 'put', client: ANONYMOUS, operation: this.#proposals, key: 'k0' }, member);
  }

  /** Sends an operation. A number that the client has used before resends that request. */
  operate(step: Omit<StoreStep, 'member'>, member: SimMember): void {
    const { requests } = this.#client(step.client);
    this.#send(step.client, member, () =>
      requests.getOrInsertComputed(step.operation, () => this.#invoke(step, member)),
    );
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
    { step: type, client: index, key, ttl }: Omit<StoreStep, 'member'>,
    member: SimMember,
  ): Asked {
    const client = this.#client(index);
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
      process: this.tally.newProcess(),
      intent,
      sessionId,
      sequence,
      member: member.id,
    });
    return { operation, request: requestOf(intent, sessionId, sequence) };
  }

  /** `ask` is called within the client's event, since it may invoke an operation. */
  #send(client: number, { id }: SimMember, ask: () => Asked): void {
    const { network } = this.#world;
    this.#world.executed(EventKind.ClientInvoke, CLIENT_BASE + client, id, 0);
    const { operation, request } = ask();
    const submission: Submission = {
      client,
      operation,
      attempt: 1,
      request,
      connection: null,
      requestId: 0,
      isDuplicated: false,
    };
    this.#sent.add(submission);
    network.addClient(client, id);
    network.sendRequest(client, id, submission);
  }

  /** The model does not know what a key holds once it was written with a ttl. */
  override writtenKeys(): readonly string[] {
    const expiring = this.operations.filter(({ f }) => f === 'expire');
    const keys = new Set(expiring.map(({ input }) => (input as { key: string }).key));
    return super.writtenKeys().filter((key) => !keys.has(key));
  }

  override answered(index: number, submitted: Submitted): void {
    if (this.#sent.has(submitted.submission)) this.#noteAnswer(submitted);
    else super.answered(index, submitted);
  }

  #noteAnswer({ submission, reply }: Submitted): void {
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
