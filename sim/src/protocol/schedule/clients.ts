/**
 * The clients of a protocol's schedule. An operation begins when its first request arrives, and its
 * answer takes no time. Each client keeps the promises of those in a timed run.
 */

import type { Mutable } from '../../clients/client.ts';
import { CLIENT_BASE } from '../../engine/link.ts';
import { UserMistake } from '../../engine/stop-reason.ts';
import type { RequestStep } from '../../schedule/step.ts';
import { EventKind } from '../../time/choices.ts';
import { clientName } from '../client-numbers.ts';
import type { ProtocolClients } from '../clients.ts';
import type { Invocation } from '../early-observer.ts';
import type { Answered } from '../member.ts';
import type { ProtocolWorld } from '../world.ts';

interface Asked {
  readonly operation: Mutable<Invocation>;
  attempts: number;
  refusals: number;
}

export class ScheduledClients {
  readonly #world: ProtocolWorld;
  readonly #history: ProtocolClients;
  readonly #byNumber = new Map<number, Asked>();
  /** By client: its operation with the highest number. */
  readonly #latest = new Map<number, Asked>();
  /** By operation: how many of its requests are still to come. */
  readonly #left = new Map<number, number>();
  /** The operations whose next answer is lost. */
  readonly #toLose = new Set<number>();

  constructor(world: ProtocolWorld, history: ProtocolClients, requests: readonly RequestStep[]) {
    this.#world = world;
    this.#history = history;
    const calls = new Map<number, string>();
    for (const { operation, client, f, input } of requests) {
      const call = JSON.stringify([client, f, input]);
      if ((calls.get(operation) ?? call) !== call)
        throw new UserMistake(
          `two operations of the schedule have the number ${operation}; give each its own number`,
        );
      calls.set(operation, call);
      this.#left.set(operation, (this.#left.get(operation) ?? 0) + 1);
    }
  }

  /** Sends a request. Returns false if no client would repeat it. */
  send(step: RequestStep, to: number): boolean {
    const { client, operation, mode } = step;
    this.#left.set(operation, (this.#left.get(operation) ?? 1) - 1);
    const known = this.#byNumber.get(operation);
    if (known !== undefined && mode === undefined && known.attempts > known.refusals) return false;

    const { network } = this.#world;
    this.#world.executed(EventKind.ClientInvoke, CLIENT_BASE + client, to, operation);
    const asked = known ?? this.#begin(step);
    asked.attempts += 1;
    const { f, input } = asked.operation;
    network.addClient(client, to);
    network.sendRequest(client, to, { client, operation, attempt: asked.attempts, f, input });
    return true;
  }

  loseAnswer(operation: number): void {
    this.#toLose.add(operation);
  }

  /**
   * Whether to drop this answer. Each `loseAnswer` drops one output; refusals are never dropped.
   */
  isLost({ submission, reply }: Answered): boolean {
    return 'output' in reply && this.#toLose.delete(submission.operation);
  }

  giveUpAll(): void {
    for (const asked of this.#latest.values()) this.#end(asked, 'info');
  }

  answered({ submission, reply }: Answered): void {
    const asked = this.#byNumber.get(submission.operation)!;
    if ('output' in reply) this.#end(asked, 'ok', reply.output);
    else if ('unknown' in reply) {
      // A retryable or read-only operation stays open, so that a later step can retry it.
      if (!asked.operation.retry && !asked.operation.readOnly) this.#end(asked, 'info');
    } else {
      asked.refusals += 1;
      if (asked.refusals === asked.attempts && this.#left.get(submission.operation) === 0)
        this.#end(asked, 'fail');
    }
  }

  /** Of two operations of a client, the one with the lower number has been given up. */
  #begin({ client, operation: id, f, input, mode }: RequestStep): Asked {
    const latest = this.#latest.get(client);
    const isLate = latest !== undefined && latest.operation.id > id;
    if (latest !== undefined && !isLate) this.#end(latest, 'info');

    // A process must not continue after an unknown outcome.
    const process =
      latest?.operation.client !== clientName(client, id) ||
      latest.operation.outcome === 'info' ||
      isLate
        ? this.#byNumber.size
        : latest.operation.process;
    const call = { f, input, readOnly: mode === 'readOnly', retry: mode === 'retry' };
    const operation = this.#history.invoke(call, id, { index: client, process });
    const asked = { operation, attempts: 0, refusals: 0 };
    this.#byNumber.set(id, asked);
    if (isLate) this.#end(asked, 'info');
    else this.#latest.set(client, asked);
    return asked;
  }

  #end({ operation }: Asked, outcome: 'ok' | 'fail' | 'info', output?: unknown): void {
    if (operation.outcome !== 'open') return;
    this.#history.complete(
      operation,
      outcome === 'info' && operation.readOnly ? 'fail' : outcome,
      output,
    );
  }
}
