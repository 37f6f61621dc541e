/**
 * Tracks the HTTP requests of one call. A small request that has timed out stays open during its
 * retry, since its answer may just be late. A large one is aborted, and once an answer begins to
 * arrive, so are all other requests. That way two large bodies never compete for a slow link.
 */

import { INTRODUCTION_HEADER, type Introduction } from '../introduction.ts';
import type { Culprit } from '../rejection.ts';
import { parseJsonText } from '../values/parse-json.ts';
import type { Check, Verdict } from './cluster-guard.ts';
import { partsOf, Silence, timeToSend } from './silence.ts';

export type Outcome = 'not applied' | 'unknown';

export interface Body {
  readonly result?: unknown;
  readonly error?: Culprit & {
    readonly code: string;
    readonly message: string;
    readonly outcome: Outcome;
    readonly details?: unknown;
  };
}

export interface Answer {
  readonly status: number;
  /** The log index in the response, or -1 if the state machine has not answered. */
  readonly index: number;
  readonly body: Body;
}

type OnMark = ((index: number) => void) | undefined;

/** One attempt of a call. */
interface Attempt {
  readonly url: string;
  readonly path: string;
  readonly headers: Headers;
  readonly onMark?: OnMark;
  /** This is called before each request. */
  check(): Check;
}

/** A request that only gets a member's introduction. It changes a stream that no member has. */
export const GREETING = { path: '/live', body: '{"stream":"","at":0}' };

/** A member answers or sends a heartbeat within 5 s, so one that is silent for longer is gone. */
const SILENCE = 7000;
/** A request body counts as large if sending it may take more than this many ms. */
const LARGE = 1000;
const INDEX = 'seedraft-index';
/**
 * The requests of all calls that have timed out but are still open. At most two are kept, since a
 * browser allows only six connections per host.
 */
const overdue: AbortController[] = [];

/** A proxy may add a charset. */
export const hasType = ({ headers }: Response, type: string): boolean =>
  headers.get('content-type')?.split(';')[0] === type;

/** Empty if it is not that of a member, as the error of a proxy. */
export async function bodyOf(response: Response, silence: Silence): Promise<Body> {
  if (!hasType(response, 'application/json')) return {};
  let text = '';
  let isHeartbeat = response.status === 202;
  for await (const part of partsOf(response, silence)) {
    text += part;
    isHeartbeat &&= !part.trim();
    if (isHeartbeat) silence.start(SILENCE);
  }
  const body = parseJsonText(text) as Body | null;
  const { error, ...rest } = body ?? {};
  return typeof error?.message === 'string' ? body! : rest;
}

export class Attempts {
  /**
   * False if the latest request certainly reached no member, because its connection was refused.
   * Browsers do not reveal that cause, so there this is always true.
   */
  wasSent = true;
  readonly #body: string;
  readonly #members: number;
  readonly #open: AbortController[] = [];
  #timeouts = 0;
  /** The answer that has begun to arrive. */
  #answer: Promise<Answer | null> | null = null;
  #wake: (() => void) | undefined;

  constructor(body: string, members: number) {
    this.#body = body;
    this.#members = members;
  }

  /** Aborts the requests, except for `kept`. */
  abort(kept?: AbortController): void {
    for (const one of this.#open) if (one !== kept) one.abort();
  }

  /**
   * Sends a request and returns the answer, or null if no complete answer arrives. If the answer to
   * an earlier request is already arriving, waits for that one and sends nothing.
   */
  async next(attempt: Attempt): Promise<Answer | null> {
    this.wasSent = true;
    if (!this.#answer)
      await new Promise<void>((wake) => {
        this.#wake = wake;
        void this.#send(attempt, wake);
      });
    const answer = await this.#answer;
    this.#answer = null;
    return answer;
  }

  async #send({ url, path, headers, onMark, check }: Attempt, wake: () => void): Promise<void> {
    const controller = new AbortController();
    const { signal } = controller;
    const body = this.#body;
    const upload = timeToSend(body);
    // Double the timeout only after every member has timed out, so that failover stays quick.
    const limit = SILENCE * Math.min(2 ** Math.floor(this.#timeouts / this.#members), 4);
    let response: Response | undefined;
    const silence = new Silence(() => {
      this.#timeouts += 1;
      if (response || upload > LARGE) controller.abort();
      else if (overdue.push(controller) > 2) overdue.shift()!.abort();
      wake();
    });
    this.#open.push(controller);
    const post = async (to: string, text: string): Promise<[Response, Verdict]> => {
      const { parameter, verdictOn } = check();
      const own = new Headers(headers);
      own.append('accept', `*/*; heartbeat=1; wait=0${parameter}`);
      silence.start(limit, timeToSend(text));
      const got = await fetch(url + to, { method: 'POST', headers: own, body: text, signal });
      return [got, verdictOn(got, await hiddenIntroductionIn(got))];
    };

    try {
      // A large upload needs a long timeout, which would delay failover if the member is down. It
      // would also cross the link twice if the member held it. So a small request goes first.
      if (upload > LARGE) await post(GREETING.path, GREETING.body);
      let [got, verdict] = await post(path, body);
      while (verdict.mustResend && wake === this.#wake) [got, verdict] = await post(path, body);
      if (verdict.mustResend) return;
      response = got;
      const isOfMachine = !verdict.refusal && (response.ok || response.headers.has(INDEX));
      if (this.#answer || !(isOfMachine || wake === this.#wake)) return;
      if (isOfMachine) this.abort(controller);
      if (overdue.includes(controller)) overdue.splice(overdue.indexOf(controller), 1);
      silence.start(limit);
      this.#answer = answerOf(response, verdict, silence, onMark).catch(() => null);
      this.#wake!();
      await this.#answer;
    } catch (error) {
      const { cause } = Object(error) as { readonly cause?: { readonly code?: string } };
      if (wake === this.#wake) this.wasSent = cause?.code !== 'ECONNREFUSED';
      wake();
    } finally {
      silence.stop();
      controller.abort();
    }
  }
}

/** Returns the introduction in the body of a held command's response, if its header is hidden. */
async function hiddenIntroductionIn(response: Response): Promise<Introduction | undefined> {
  const { status, headers } = response;
  const isBare = status === 200 && !headers.has(INDEX) && !headers.has(INTRODUCTION_HEADER);
  if (!isBare || !hasType(response, 'application/json')) return undefined;
  const body = await response
    .clone()
    .json()
    .catch(() => null);
  return (body as { readonly member?: Introduction } | null)?.member;
}

async function answerOf(
  response: Response,
  { refusal, onIndex }: Verdict,
  silence: Silence,
  onMark: OnMark,
): Promise<Answer> {
  if (refusal) return refusal;
  const body = await bodyOf(response, silence);
  // An answer that began with heartbeats has its status and headers in its body.
  const { status, headers, ok } =
    response.status === 202 ? new Response(null, body as ResponseInit) : response;
  const index = Number(headers.get(INDEX) ?? -1);
  onIndex?.(index);
  if (headers.has('seedraft-mark')) onMark?.(index);
  // A server that answers every path with its page is no member.
  return { status: ok && index === -1 ? 404 : status, index, body };
}
