/**
 * The client of a protocol. It keeps the promises of the simulator's clients: each has one open
 * operation, its operation numbers rise, and only an operation that allows it is ever repeated
 * after it may have arrived. Calls that overlap therefore act as separate clients.
 */

import { randomInt } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ProtocolOperation } from '../../../sim/src/index.ts';
import { CLIENT_IDS, ID_STEP, MAX_VALUE_BYTES, tooLarge } from '../../../sim/src/index.ts';
import { assertSoundNode } from '../../basics/src/index.ts';
import { SeedraftError, type SeedraftErrorCode } from '../../client/src/index.ts';
import { decodeOrThrow, tryEncode } from '../../codec/src/index.ts';
import { sanitizeLine } from '../../support/src/index.ts';
import { Channel, type Question } from './channel.ts';
import { endpointOf } from './connection.ts';
import type { ProtocolConnection } from './index.ts';
import { OpenAttempts, type Outcome } from './open-attempts.ts';
import { type ConnectProtocolOptions, checkTypes, clientSettings } from './options.ts';
import type { Packet } from './packets.ts';

/**
 * The timeout of the first attempt, to which round-trip time is added. It doubles after each
 * timeout, so that slow operations can finish.
 */
const ATTEMPT_MS = 500;
const OPERATION_TYPES = {
  f: 'string',
  input: 'any',
  to: 'string',
  readOnly: 'boolean',
  retry: 'boolean',
};

/** One client, as members see it. */
interface Session {
  name: string;
  nextOperation: number;
  /** How many of its reserved numbers are unused. */
  left: number;
}

export class Client implements ProtocolConnection {
  readonly #channels = new Map<string, Channel>();
  readonly #names: readonly string[];
  readonly #timeout: number;
  readonly #idle: Session[] = [];
  /** The member to ask next. */
  #target: string;
  #isClosed = false;

  constructor(options: ConnectProtocolOptions) {
    assertSoundNode();
    const { addresses, security, timeout } = clientSettings(options);
    const endpoint = endpointOf(security, { from: '', cluster: '', incarnation: '' }, () => null);
    for (const [name, address] of addresses)
      this.#channels.set(name, new Channel(endpoint, { name, address }));
    this.#names = [...addresses.keys()];
    this.#target = this.#names[randomInt(addresses.size)]!;
    this.#timeout = timeout;
  }

  async call(asked: ProtocolOperation): Promise<unknown> {
    const input = this.#checkedInput(asked);
    const deadline = performance.now() + this.#timeout;
    const session = this.#idle.pop() ?? { name: '', nextOperation: 0, left: 0 };
    try {
      if (session.left === 0) {
        const reserve = { type: 'reserve', after: session.nextOperation } as const;
        const { first } = await this.#ask(
          reserve,
          'reserved',
          { ...asked, readOnly: true },
          deadline,
        );
        session.name ||= `c${first}`;
        session.nextOperation = first;
        session.left = CLIENT_IDS;
      }
      const operation = session.nextOperation;
      session.nextOperation += ID_STEP;
      session.left -= 1;
      const request = {
        type: 'request',
        operation,
        client: session.name,
        f: asked.f,
        input,
      } as const;
      return decodeOrThrow((await this.#ask(request, 'output', asked, deadline)).output);
    } finally {
      this.#idle.push(session);
    }
  }

  close(): void {
    this.#isClosed = true;
    for (const channel of this.#channels.values()) channel.close();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  #checkedInput(asked: ProtocolOperation): Uint8Array {
    checkTypes(asked, OPERATION_TYPES);
    const { f, to, input } = asked;
    if (f === undefined) throw new TypeError("An operation needs its name: { f: 'write', input }.");
    if (to !== undefined && !this.#channels.has(to))
      throw new TypeError(`${to} is not a member: use one of ${this.#names.join(', ')}.`);
    const encoded = tryEncode(input ?? null);
    if (!encoded.ok) throw new TypeError(`The input of ${f} cannot be encoded: ${encoded.reason}.`);
    if (encoded.bytes.length <= MAX_VALUE_BYTES) return encoded.bytes;
    throw new TypeError(`${tooLarge(`The input of ${f}`, encoded.bytes.length)}.`);
  }

  /** Asks one member after another until the answer of the `wanted` type arrives. */
  async #ask<Type extends 'reserved' | 'output'>(
    question: Question,
    wanted: Type,
    { to, readOnly, retry }: ProtocolOperation,
    deadline: number,
  ): Promise<Packet<Type>> {
    const mayRepeat = readOnly === true || retry === true;
    const attempts = new Attempts(readOnly === true);
    const open = new OpenAttempts(question, mayRepeat);
    let target = to ?? this.#target;
    try {
      for (let timeout = ATTEMPT_MS; ; await sleep(randomInt(5, 50))) {
        if (this.#isClosed && !open.hasNews)
          throw attempts.error('CLOSED', 'the client was closed');
        if (!open.hasNews && performance.now() >= deadline)
          throw attempts.error('TIMEOUT', `the operation got no result within ${this.#timeout} ms`);

        if (!open.hasNews) open.begin(target, this.#channels.get(target)!);
        const { member, result: answer, isOverdue } = await open.next(timeout, deadline);
        this.#target = member;
        if (answer.type === wanted) return answer as Packet<Type>;

        attempts.add(member, answer);
        target = attempts.nextAmong(this.#names, answer.type === 'refused' ? answer.ask : '');
        this.#target = target;
        if (answer.type === 'refused') continue;
        if (answer.type !== 'unanswered')
          throw attempts.error('MACHINE_ERROR', 'the request failed');
        if (answer.wasSent && !mayRepeat)
          throw attempts.error(
            'UNKNOWN_OUTCOME',
            'no answer came, and the operation is not repeated, since the protocol declares neither retry nor readOnly for it',
          );
        if (attempts.isShutOut(this.#names.length))
          throw attempts.error('UNAUTHORIZED', 'no member accepts this client');
        if (isOverdue) timeout *= 2;
      }
    } finally {
      open.close();
    }
  }
}

type Result = Outcome['result'];

/** The attempts of one call that brought no output. */
class Attempts {
  readonly #isReadOnly: boolean;
  readonly #lastByMember = new Map<string, Result>();
  readonly #round = new Set<string>();
  #mayHaveArrived = false;

  constructor(isReadOnly: boolean) {
    this.#isReadOnly = isReadOnly;
  }

  add(member: string, result: Result): void {
    this.#lastByMember.set(member, result);
    this.#round.add(member);
    this.#mayHaveArrived ||=
      result.type === 'unanswered' ? result.wasSent : result.type !== 'refused';
  }

  /** Follows a hint, but asks each member before any is asked again: hints may go in a circle. */
  nextAmong(members: readonly string[], hint: string): string {
    if (this.#round.size === members.length) this.#round.clear();
    const left = members.filter((one) => !this.#round.has(one));
    return left.includes(hint) ? hint : left[randomInt(left.length)]!;
  }

  /** Whether all members have refused the connection. */
  isShutOut(members: number): boolean {
    const results = [...this.#lastByMember.values()];
    return results.filter((one) => one.type === 'unanswered' && one.isRefusal).length === members;
  }

  error(code: SeedraftErrorCode, summary: string): SeedraftError {
    const reasons = [...this.#lastByMember].map(
      ([member, result]) =>
        `${member}: ${'reason' in result ? sanitizeLine(result.reason) : 'a wrong answer'}`,
    );
    const details = reasons.length === 0 ? '' : ` (${reasons.sort().join('; ')})`;
    const outcome = this.#mayHaveArrived && !this.#isReadOnly ? 'unknown' : 'not applied';
    return new SeedraftError(code, `${code}: ${summary}${details}`, outcome);
  }
}
