/** What members did with the clients' operations, including what no client has learned. */

import type { Operation } from '../../../packages/check/src/index.ts';
import type { HandlerCount } from '../engine/result.ts';
import type { Invocation } from './early-observer.ts';
import type { ProtocolEffects, ProtocolInput } from './protocol.ts';

interface Service {
  readonly f: string;
  /** The operation's requests that were not refused, in the order of their arrival. */
  arrivals: { readonly id: number; readonly position: number }[];
  /** Its answers, which may have been lost. */
  readonly answers: { readonly position: number; readonly output: unknown }[];
}

export class Served {
  readonly #byOperation = new Map<number, Service>();
  readonly #byRequest = new Map<number, Service>();
  /** Maps each operation name to the reason given in its latest `refused` or `unknown` reply. */
  readonly #refusals = new Map<string, string>();
  #position = 0;

  onStep(input: ProtocolInput, { replies }: ProtocolEffects): void {
    if (input.type === 'Request') {
      const { id, operation, f } = input.request;
      const service: Service = this.#byOperation.get(operation) ?? { f, arrivals: [], answers: [] };
      service.arrivals.push({ id, position: this.#position++ });
      this.#byOperation.set(operation, service);
      this.#byRequest.set(id, service);
    }
    for (let n = 0; replies && n < replies.length; n += 1) {
      const reply = replies[n]!;
      const service = this.#byRequest.get(reply.request);
      if (service === undefined) continue;
      if ('unknown' in reply) this.#refusals.set(service.f, reply.unknown);
      else if ('refused' in reply) {
        service.arrivals = service.arrivals.filter(({ id }) => id !== reply.request);
        this.#refusals.set(service.f, String(reply.refused));
      } else service.answers.push({ position: this.#position++, output: reply.output ?? null });
    }
  }

  /**
   * Returns the operation with the interval from its first arrival to its answer, or null if
   * no member has taken it.
   */
  narrowed(id: number, operation: Operation): Operation | null {
    const { arrivals, answers = [] } = this.#byOperation.get(id) ?? {};
    const invoked = arrivals?.[0]?.position;
    if (invoked === undefined) return null;
    const answer =
      operation.returned === Infinity
        ? answers[0]
        : answers.find(({ output }) => Object.is(output, operation.output))!;
    return {
      ...operation,
      invoked,
      returned: answer?.position ?? Infinity,
      output: answer?.output,
    };
  }

  counts(operations: readonly Invocation[]): HandlerCount[] {
    const counts = new Map<string, { accepted: number; rejected: number }>();
    for (const { f, outcome } of operations) {
      if (!counts.has(f)) counts.set(f, { accepted: 0, rejected: 0 });
      counts.get(f)![outcome === 'ok' ? 'accepted' : 'rejected'] += 1;
    }
    return Array.from(counts, ([name, count]) => ({
      kind: 'operation',
      name,
      ...count,
      ...(count.accepted === 0 && { codes: [this.#refusals.get(name) ?? 'no reply'] }),
    }));
  }
}
