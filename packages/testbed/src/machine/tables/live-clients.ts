/**
 * In some runs, clients also subscribe to their queries, through the production `LiveQuery`. This
 * checks rule S32 on the results that they receive.
 */

import type { Randomness } from '../../../../../sim/src/index.ts';
import { type Backlog, type LiveClient, msg, ref, violated } from '../../../../../sim/src/index.ts';
import {
  type Answer,
  type Call,
  decodeAnswer,
  type Indexed,
  isRequest,
  LiveQuery,
} from '../../../../machine/src/index.ts';
import { showReturned, showSent } from '../view.ts';
import type { LiveResults } from './live-results.ts';
import { isSameAnswer } from './same.ts';
import { isTimeout } from './slow-handlers.ts';
import type { Version } from './version.ts';

interface Parts {
  readonly randomness: Randomness;
  readonly results: LiveResults;
  /** The current version comes first. */
  readonly versions: readonly Version[];
  /** Returns the index of the last entry that has taken effect. */
  lastIndex(): number;
}

/** The share of runs with live queries, in ppm. It is higher if callers' results could be mixed. */
const SHARE = { withCallers: 750_000, without: 250_000 };
const MAX_CLIENTS = 4;
const QUERIES_OF_CLIENT = 2;
/**
 * The probability, in ppm, that a client subscribes to a further query, which evicts its oldest.
 */
const CHANGE = 100_000;
/** Each reader waits one of these delays, in ms, before it consumes a result. */
const DELAYS = [0, 0, 20, 300];
/** Larger inputs are skipped, to stay well below a member's limit for live queries. */
const MAX_INPUT_BYTES = 1024;

export class LiveClients {
  /** The number of results that were taken. */
  checks = 0;
  readonly #parts: Parts;
  readonly #isOn: boolean;
  readonly #readers = new Map<number, Reader[]>();

  constructor(parts: Parts) {
    const share = parts.versions[0]!.spec.caller ? SHARE.withCallers : SHARE.without;
    this.#parts = parts;
    this.#isOn = parts.randomness.draw('live', 0).chance('is on', share);
  }

  offer(client: number, query: unknown, port: LiveClient): void {
    const readers = this.#readers.get(client) ?? [];
    if (!this.#isOn || (readers.length === 0 && this.#readers.size === MAX_CLIENTS)) return;
    const call = isRequest(query) ? { call: query } : (query as Call);
    const stream = this.#parts.randomness.stream('live', client);
    if ((call.call[1]?.length ?? 0) > MAX_INPUT_BYTES) return;
    if (readers.length > 0 && !stream.chance(CHANGE)) return;

    if (readers.length === QUERIES_OF_CLIENT) readers.shift()!.stop();
    const delay = DELAYS[stream.below(DELAYS.length)]!;
    const reader: Reader = new Reader(client, call, port, delay, (taken) =>
      this.#check(reader, taken, port.lastIndex()),
    );
    this.#readers.set(client, [...readers, reader]);
  }

  #check({ name, call, taken: before }: Reader, { index, value }: Taken, lastIndex: number): void {
    this.checks += 1;
    const gets = (): ReturnType<typeof msg> =>
      msg`${name} gets ${shown(value)} from index ${ref.index(index)}`;
    if (index < (before?.index ?? 0))
      throw violated('S32.order', msg`${gets()}, after a result from ${ref.index(before!.index)}`);
    if (index < lastIndex) {
      const command = msg`its command at index ${ref.index(lastIndex)} was answered`;
      throw violated('S32.order', msg`${gets()}, after ${command}`);
    }

    const { results, versions } = this.#parts;
    if (versions.some((one) => isSameAnswer(results.at(index, one, call, value).answer, value)))
      return;
    const { answer } = results.at(index, versions[0]!, call);
    throw violated('S32.result', msg`${gets()}, where its result is ${shown(answer)}`);
  }

  backlog(): Backlog {
    const { results, versions, lastIndex } = this.#parts;
    const target = lastIndex();
    const isBehind = ({ call, taken }: Reader): boolean => {
      if (taken === null) return true;
      if (taken.index >= target || isTimeout(taken.value)) return false;
      const { answer, isVolatile } = results.at(lastIndex(), versions[0]!, call);
      return !isVolatile && !isSameAnswer(answer, taken.value);
    };
    let behind = [...this.#readers.values()].flat();
    return {
      left() {
        behind = behind.filter(isBehind);
        return behind.length;
      },
      wait: () => MAX_BACKOFF,
      describe() {
        const { name, taken } = behind[0]!;
        const has = taken ? `${shown(taken.value)} from index ${taken.index}` : 'no result';
        return `${name} has ${has}, and lacks its result at index ${target}`;
      },
    };
  }
}

/** This is well above a live query's retry delay plus a reader's delay, in ms. */
const MAX_BACKOFF = 10_000;

type Taken = Indexed & { readonly value: Answer };

class Reader {
  readonly name: string;
  readonly call: Call;
  taken: Taken | null = null;
  readonly #query: LiveQuery;
  #cancel: (() => void) | null = null;

  constructor(
    client: number,
    call: Call,
    port: LiveClient,
    delay: number,
    check: (taken: Taken) => void,
  ) {
    const take = (): void => {
      this.#cancel = null;
      const taken = this.#query.take();
      if (taken === undefined) return;
      // A rejection ends the live query of a real client.
      if (isTimeout(taken.value)) this.stop();
      else check(taken);
      this.taken = taken;
    };
    this.name = `the live query ${showSent(call.call, call)} of client ${client}`;
    this.call = call;
    this.#query = new LiveQuery(withCaller(port, call), call.call, undefined, () => {
      const { end } = this.#query;
      if (end?.error) throw violated('S32.latest', msg`${this.name} ends: ${end.error.message}`);
      if (end !== null) return;
      if (delay === 0) take();
      else this.#cancel ??= port.after(delay, take);
    });
  }

  stop(): void {
    this.#cancel?.();
    this.#query.stop();
  }
}

/** Adds the caller as a member does after it has checked a token. */
function withCaller(port: LiveClient, { caller }: Call): LiveClient {
  if (caller === undefined) return port;
  return {
    ...port,
    read: (query, done) => port.read({ ...(query as object), caller }, done),
    watch: (query, ...rest) => port.watch({ ...(query as object), caller }, ...rest),
  };
}

const shown = (answer: Answer | null): string =>
  answer === null ? 'none' : showReturned(decodeAnswer(answer));
