/** Carries out calls: it gets tokens, sends requests and waits, as policy.ts decides. */
import { assertOptions, type OptionNames } from '../../../basics/src/index.ts';
import { COMMAND_OPTIONS, QUERY_OPTIONS } from '../call-options.ts';
import type { CallOptions, QueryOptions } from '../types.ts';
import { fromJson, toJson } from '../values/json.ts';
import { Attempts, GREETING } from './attempts.ts';
import { type Check, ClusterGuard } from './cluster-guard.ts';
import { Connection } from './connection.ts';
import { badReply, CLOSED, errorOf, RequestError } from './errors.ts';
import { CallPolicy, ClientPolicy } from './policy.ts';
import { TokenSource } from './token-source.ts';

export interface ConnectOptions {
  /** The HTTP ports of the members, or a load balancer in front of them. */
  readonly urls: readonly string[];
  /**
   * A function is called for each call and each update of the live queries, so it can renew the
   * token or return that of another user. It should cache the token.
   */
  readonly token?: string | (() => string | undefined | Promise<string | undefined>);
  /** The timeout of a call including all its retries, in milliseconds. Default 30,000. */
  readonly timeout?: number;
  /**
   * Whether commands are sent one at a time, and so take effect in the order of the calls. By
   * default they are, unless `token` returns the tokens of several users at the same time.
   */
  readonly ordered?: boolean;
}

const OPTIONS: OptionNames<ConnectOptions> = {
  urls: true,
  token: true,
  timeout: true,
  ordered: true,
};

type Options = CallOptions & { readonly idempotencyKey?: string };

/** A command or query, with what all its attempts share. */
interface Call {
  readonly name: string;
  readonly path: string;
  readonly policy: CallPolicy;
  readonly attempts: Attempts;
  /** Only a command has an idempotency key. */
  readonly key: string | undefined;
  /** The token from this call's own options, if any. It overrides the client's token. */
  readonly ownToken: string | undefined;
  /** This is aborted by the caller's signal, by `close()`, or with the reason `TIMED_OUT`. */
  readonly signal: AbortSignal;
  abort(): void;
  /** Ends the call's current wait, so that it asks its policy again. */
  wake?: () => void;
}

const TIMED_OUT = 'timed out';
const DEFAULT_TIMEOUT = 30_000;

const isCancelled = ({ aborted, reason }: AbortSignal): boolean => aborted && reason !== TIMED_OUT;

export function sleep(milliseconds: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const end = (): void => {
      clearTimeout(timer);
      signal?.removeEventListener('abort', end);
      resolve();
    };
    const timer = setTimeout(end, signal?.aborted ? 0 : milliseconds);
    signal?.addEventListener('abort', end);
  });
}

/**
 * Builds the headers of a request. It throws for a token or key that no header can hold, which must
 * not count as a lost request.
 */
export function requestHeaders(token: string, key?: string): Headers {
  return new Headers({
    'content-type': 'application/json',
    ...(token && { authorization: `Bearer ${token}` }),
    ...(key !== undefined && { 'idempotency-key': JSON.stringify(key) }),
  });
}

const withoutSlash = (url: string): string => url.replace(/\/$/, '');

export class Members {
  readonly connection: Connection;
  readonly policy: ClientPolicy;
  readonly guard: ClusterGuard;
  readonly tokens: TokenSource;
  isClosed = false;
  /** This listener gets each token that the application has given for a call. */
  onToken: ((token: string) => void) | undefined;
  /** This listener gets the index of an answered command, which resolves when the listener has. */
  onCommand: ((index: number, signal: AbortSignal, mayWait: boolean) => Promise<void>) | undefined;
  /** This adds a request for a mark to a command. Its result is called if the member agrees. */
  requestMark: ((headers: Headers) => ((index: number) => void) | undefined) | undefined;
  readonly onUserChange = new Set<() => void>();
  /** These listeners are called when the machine has answered a command. */
  readonly onAnswer = new Set<() => void>();
  readonly #urls: readonly string[];
  readonly #calls = new Map<CallPolicy, Call>();

  constructor(options: ConnectOptions) {
    assertOptions(options, OPTIONS);
    if (!Array.isArray(options.urls) || options.urls.length === 0)
      throw new TypeError("urls: name at least one member, such as ['http://127.0.0.1:8080']");
    // A relative URL would resolve against the page, and `host:port` would parse as a scheme.
    const wrong = options.urls.findIndex((url) => !/^(https?:\/\/[^/]|\/|$)/i.test(url));
    if (wrong >= 0)
      throw new TypeError(`urls: ${options.urls[wrong]} must begin with http://, https:// or /`);
    if (options.ordered !== undefined && typeof options.ordered !== 'boolean')
      throw new TypeError('ordered: give true or false, or leave it out');
    this.#urls = options.urls;
    const { size } = new Set(options.urls.map(withoutSlash));
    this.connection = new Connection(size);
    this.tokens = new TokenSource(options);
    this.policy = new ClientPolicy({
      members: options.urls.length,
      timeout: options.timeout ?? DEFAULT_TIMEOUT,
      ordered: options.ordered,
      random: () => Math.random(),
    });
    this.guard = new ClusterGuard(this.policy.users, size);
  }

  userChanged(): void {
    const inDoubt = [...this.#calls.keys()].filter((call) => call.beforeUserChange());
    this.policy.userChanges += 1;
    this.policy.users.forget();
    this.tokens.userChanged();
    if (inDoubt.length > 0)
      this.tokens.current().then(
        (next) => {
          for (const call of inDoubt) call.onNextToken(next);
        },
        // The calls stay in doubt.
        () => {},
      );
    for (const listener of [...this.onUserChange]) listener();
  }

  close(): void {
    this.isClosed = true;
    this.connection.setStatus('closed');
    for (const call of this.#calls.values()) call.abort();
  }

  urlOf(member = this.policy.member): string {
    return withoutSlash(this.#urls[member % this.#urls.length]!);
  }

  command(name: string, input: unknown, options: Options = {}): Promise<unknown> {
    // `randomUUID` is missing on pages without TLS.
    const key = options.idempotencyKey ?? crypto.getRandomValues(new Uint32Array(4)).join('-');
    return this.#call(name, `/commands/${encodeURIComponent(name)}`, input, options, key);
  }

  query(name: string, input: unknown, options: QueryOptions = {}): Promise<unknown> {
    const mode = options.mode === undefined ? '' : `?mode=${options.mode}`;
    return this.#call(name, `/queries/${encodeURIComponent(name)}${mode}`, input, options);
  }

  async #call(
    name: string,
    path: string,
    input: unknown,
    options: Options,
    key?: string,
  ): Promise<unknown> {
    assertOptions(options, key === undefined ? QUERY_OPTIONS : COMMAND_OPTIONS);
    const body = input === undefined ? '' : JSON.stringify(toJson(input));
    const hasOwnToken = 'token' in Object(options);
    const ownToken = hasOwnToken ? options.token || '' : undefined;
    const [isCommand, isFromTokenFunction] = [key !== undefined, this.tokens.isRunning];
    const controller = new AbortController();
    const { signal } = controller;
    const abort = (): void => controller.abort();
    if (this.isClosed || options.signal?.aborted) abort();
    options.signal?.addEventListener('abort', abort);

    const policy = new CallPolicy(this.policy, {
      name,
      isCommand,
      hasOwnToken,
      hasOwnKey: isCommand && key === options.idempotencyKey,
      isFromTokenFunction,
      isPage: 'document' in globalThis || 'importScripts' in globalThis,
      timeout: options.timeout ?? undefined,
      calledAt: performance.now(),
    });
    const attempts = new Attempts(body, this.#urls.length);
    const call: Call = { name, path, policy, attempts, key, ownToken, signal, abort };
    this.#calls.set(policy, call);
    this.#wakeFirst();
    signal.addEventListener('abort', () => {
      attempts.abort();
      call.wake?.();
    });
    let timer: ReturnType<typeof setTimeout> | undefined;
    const checkTime = (): void => {
      const left = policy.deadline - performance.now();
      if (left > 0) timer = setTimeout(checkTime, Math.min(left, DEFAULT_TIMEOUT));
      else controller.abort(TIMED_OUT);
    };

    if (isCommand) this.connection.addCommands(1);
    try {
      checkTime();
      await this.#run(call);
      return this.#resultOf(call);
    } finally {
      attempts.abort();
      policy.end(performance.now());
      this.#wakeFirst();
      const index = policy.answer?.index ?? -1;
      if (isCommand && index >= 0) {
        for (const listener of this.onAnswer) listener();
        // Live queries need the token, so a command that may be renewing it cannot wait for them.
        await this.onCommand?.(index, signal, !isFromTokenFunction && !hasOwnToken);
      }
      if (isCommand) this.connection.addCommands(-1);
      clearTimeout(timer);
      this.#calls.delete(policy);
      options.signal?.removeEventListener('abort', abort);
    }
  }

  /** Wakes the first queued command, the only one that a change of the queue can unblock. */
  #wakeFirst(): void {
    const [first] = this.policy.queue;
    if (first) this.#calls.get(first)!.wake?.();
  }

  async #run(call: Call): Promise<void> {
    const { policy, signal } = call;
    try {
      while (!signal.aborted) {
        const step = policy.next(performance.now());
        if (step === 'end') return;
        if (step === 'get token') await this.#getToken(call);
        else if (step === 'ask for user') await this.#askForUser(call);
        else if (step === 'send') await this.#send(call);
        else await wait(call, step);
      }
    } catch (thrown) {
      if (signal.aborted) return;
      if (policy.outcome === 'not applied') throw thrown;
      // An earlier attempt may have run, so the caller needs its key.
      throw new RequestError('UNAUTHORIZED', `no token: ${String(thrown)}`, 'unknown', call.key);
    }
  }

  async #getToken(call: Call): Promise<void> {
    const { name, policy, ownToken, signal } = call;
    const { tokens } = this;
    let asked: Promise<string>;
    if (ownToken !== undefined) asked = Promise.resolve(ownToken);
    else asked = policy.isQueued ? tokens.forQueued(name, signal) : tokens.current(signal);

    if (policy.isQueued && policy.token === undefined) {
      const report = (event: 'onDeadlock' | 'onOtherUser') => (): void => {
        policy[event]();
        call.wake?.();
      };
      const onOtherUser = policy.mayWaitForOtherUser ? report('onOtherUser') : undefined;
      tokens.watchForOtherUser(asked, signal, onOtherUser);
      tokens.watchForDeadlock(name, asked, report('onDeadlock'));
    }
    const token = await asked;
    if (ownToken === undefined) this.onToken?.(token);
    policy.onToken(token);
  }

  async #askForUser({ policy, signal }: Call): Promise<void> {
    const token = policy.renewed!;
    const attempts = new Attempts(GREETING.body, this.#urls.length);
    const abort = (): void => attempts.abort();
    policy.onSend(performance.now());
    const url = this.urlOf(policy.member);
    const headers = requestHeaders(token);
    const check = (): Check => this.guard.check(url, token);
    signal.addEventListener('abort', abort);
    const answer = await attempts.next({ url, path: GREETING.path, headers, check });
    signal.removeEventListener('abort', abort);
    abort();
    policy.onUserAnswer(answer, performance.now());
  }

  async #send({ path, policy, attempts, key, signal }: Call): Promise<void> {
    const token = policy.token!;
    const headers = requestHeaders(token, key);
    const onMark = key === undefined ? undefined : this.requestMark?.(headers);
    policy.onSend(performance.now());
    const url = this.urlOf(policy.member);
    const check = (): Check => this.guard.check(url, token, key !== undefined, policy.noteUser());
    const answer = await attempts.next({ url, path, headers, onMark, check });
    if (policy.onAnswer(answer, attempts.wasSent, performance.now())) this.connection.noteAnswer();
    else if (!isCancelled(signal)) this.connection.noteFailure(url);
  }

  /** Returns the result of a call that has ended, or throws its error. */
  #resultOf({ name, policy, key, signal }: Call): unknown {
    const { outcome, lastError } = policy;
    // While the token is being renewed, the refusal of the old one is not the last word.
    const answer = policy.renewed === undefined ? policy.answer : undefined;
    if (answer?.status === 200) return fromJson(answer.body.result, 'result');
    if (answer !== undefined) {
      const error = answer.body.error ?? badReply(this.urlOf(policy.member), answer.status);
      throw errorOf(name, error, outcome, key);
    }

    const aborted = (why: string): Error => new RequestError('ABORTED', why, outcome, key);
    if (this.isClosed) throw aborted(CLOSED);
    if (isCancelled(signal)) throw aborted('the call was aborted by its signal');
    if (policy.token === undefined && !policy.isSameUser())
      throw aborted(
        'the user changed before the call had its token, so the call was not sent. Await the call before you call userChanged()',
      );
    if (lastError) throw errorOf(name, lastError, outcome, key);
    const why = policy.isStillQueued
      ? 'the command was not sent, since earlier commands did not end in time. Call it again'
      : 'no member has answered';
    throw new RequestError('TIMEOUT', why, outcome, key);
  }
}

/** Resolves after the time, or when the call is woken. */
async function wait(call: Call, milliseconds: number): Promise<void> {
  let timer: ReturnType<typeof setTimeout> | undefined;
  await new Promise<void>((wake) => {
    call.wake = wake;
    if (milliseconds < Infinity) timer = setTimeout(wake, Math.ceil(milliseconds));
  });
  clearTimeout(timer);
}
