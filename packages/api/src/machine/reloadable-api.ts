/**
 * The HTTP port of `seedraft dev`. It stays open while the member restarts, and requests wait
 * during a reload. So connections survive, and clients need no retries.
 */
import type { StateMachine } from '../../../replica/src/index.ts';
import type { Gateway } from '../gateway.ts';
import {
  type HttpAnswer,
  type HttpContext,
  HttpDialect,
  type HttpRequest,
  type HttpService,
  type Identified,
} from '../http.ts';
import { defaultApiLimits, RateGate } from '../limits.ts';
import { type ApiAddress, type ApiListener, listen, waitAtMost } from '../listener.ts';
import { error } from './answers.ts';
import { machineService } from './http.ts';

/** A reload waits this many ms for requests in flight. */
const DRAIN_TIMEOUT = 2000;

export interface ReloadableOptions extends Pick<HttpContext, 'access' | 'origins'> {
  readonly warn: (message: string) => void;
}

export class ReloadableApi {
  readonly #context: HttpContext & ReloadableOptions;
  readonly #open = new Set<Promise<unknown>>();
  readonly #waiting: (() => void)[] = [];
  #service: HttpService | null = null;
  #lastWarning = '';

  constructor(options: ReloadableOptions) {
    const limits = defaultApiLimits;
    const gate = new RateGate(limits.requestsPerSecond);
    this.#context = { limits, gate, ...options };
  }

  /** Rejects if the port is in use. */
  listen(address: ApiAddress): Promise<ApiListener> {
    // The code may be reloaded while a body is being read, so authentication happens afterwards.
    const anyone: Identified = { access: 'write', answer: (request) => this.#answer(request) };
    const dialect = new HttpDialect(this.#context, {
      answer: anyone.answer,
      identify: async () => anyone,
      visitors: anyone,
      error: (status, code, message) => this.#error(status, code, message),
    });
    return listen(address, dialect, defaultApiLimits);
  }

  /** Holds new requests back, waits for the open ones, and ends the live queries. */
  async pause(): Promise<void> {
    const service = this.#service;
    this.#service = null;
    await waitAtMost(DRAIN_TIMEOUT, Promise.allSettled(this.#open));
    await service?.drainUpgraded?.();
  }

  serve(machine: StateMachine, gateway: Gateway): void {
    this.#resume(machineService(machine, { gateway, isDev: true, ...this.#context }));
  }

  /** Answers all requests with 503 and this message. */
  refuse(message: string): void {
    const answer = async (): Promise<HttpAnswer> => error(503, 'NOT_RUNNING', message);
    this.#resume({ answer, error });
  }

  #resume(service: HttpService): void {
    this.#service = service;
    for (const resume of this.#waiting.splice(0)) resume();
  }

  async #answer(request: HttpRequest): Promise<HttpAnswer> {
    while (this.#service === null) await new Promise<void>((resume) => this.#waiting.push(resume));
    const answer = this.#answerBy(this.#service, request);
    this.#open.add(answer);
    return answer.finally(() => this.#open.delete(answer));
  }

  async #answerBy(service: HttpService, request: HttpRequest): Promise<HttpAnswer> {
    const { token } = request;
    const role = this.#context.access(token);
    let identified = token === '' ? service.visitors : undefined;
    if (role === 'none' && token !== '') identified = await service.identify?.(token);
    return (identified ?? service).answer({ ...request, access: identified?.access ?? role });
  }

  /** Browsers hide a CORS refusal from the page, so its remedy is printed in the terminal too. */
  #error(status: number, code: string, message: string): HttpAnswer {
    if (code === 'FOREIGN_ORIGIN' && message !== this.#lastWarning) {
      this.#lastWarning = message;
      this.#context.warn(message);
    }
    return error(status, code, message);
  }
}
