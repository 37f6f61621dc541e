/** Sends the requests of one trial as its schedule says. */
import type { Phase } from '../../../../../sim/src/index.ts';
import type { RowChange } from '../../servers/changes/changes.ts';
import type { ProgramWorld } from '../world.ts';
import type { Exchange } from './exchange.ts';
import { type HeldStep, inProgram } from './flows.ts';
import { readReply } from './replies.ts';
import type { Traffic } from './traffic.ts';
import { NeedsChange, NotTried, type Race, type Reply, type Schedule } from './trial.ts';

/** This many µs separate two sequential requests. */
export const GAP = 20_000;
/** A request hangs if it has not ended after this many µs. */
const MAX_REQUEST = 180_000_000;

const HUNG: Reply = {
  outcome: 'hung',
  isServerError: false,
  gist: '',
  reason: `the request has not ended after ${MAX_REQUEST / 1e6} s`,
  isDeletion: false,
  micros: MAX_REQUEST,
};

export class Sending {
  readonly #world: ProgramWorld;
  readonly #traffic: Traffic;
  readonly #exchange: Exchange;
  readonly #race: Race;
  readonly #schedule: Schedule;
  readonly #replies: (Reply | undefined)[] = [];
  readonly #outputs: unknown[] = [];
  readonly #sentAt: number[];

  constructor(
    { world, traffic }: { readonly world: ProgramWorld; readonly traffic: Traffic },
    exchange: Exchange,
    race: Race,
    schedule: Schedule,
  ) {
    this.#world = world;
    this.#traffic = traffic;
    this.#exchange = exchange;
    this.#race = race;
    this.#schedule = schedule;
    this.#sentAt = [world.now, world.now];
  }

  *run(held: readonly HeldStep[]): Phase<Reply[]> {
    const { order } = this.#schedule;
    const [first, second] = order.map((at) => held[at] ?? held[0]!);
    try {
      if (second === undefined) yield* this.#sendOne(first!);
      else yield* this.#sendBoth(first!, second);
    } finally {
      this.#exchange.release(0);
    }
    yield* this.#wait(MAX_REQUEST, () => order.every((_, at) => this.#hasEnded(at)));
    return order.map((_, at) => this.#replies[at] ?? HUNG);
  }

  /**
   * Sends a read once more, and returns its answer as a row. That shows a stale cache in memory.
   */
  *readAgain(step: HeldStep): Phase<RowChange> {
    const { statements, clientCalls } = this.#exchange;
    const { length } = statements;
    this.#replies[0] = undefined;
    yield* this.#wait(GAP);
    inProgram(step.host, () => this.#start(0, step));
    yield* this.#wait(MAX_REQUEST, () => this.#hasEnded(0));
    statements.length = length;
    const after = { '': clientCalls[0]?.response.body ?? '' };
    return { table: 'the next answer', before: null, after, ids: {} };
  }

  /** A single request, or one of its jobs, may be held while its other jobs run. */
  *#sendOne(step: HeldStep): Phase<void> {
    inProgram(step.host, () => this.#start(0, step));
    if (!this.#schedule.isConcurrent) return;
    yield* this.#awaitInterference();
    this.#exchange.release(1);
    yield* this.#traffic.settle();
  }

  /**
   * Where possible, both functions of the client begin together, and the bytes of the second wait.
   * So the second request is the same in every schedule, whatever cookie the first one brings.
   */
  *#sendBoth(first: HeldStep, given: HeldStep): Phase<void> {
    const exchange = this.#exchange;
    const { kind, steps, startsLate } = this.#race;
    const { isConcurrent, interference, patience = 0 } = this.#schedule;
    const continuesFlow = kind === 'job' && steps.length === 2;
    const beginTogether = given.host === first.host && !startsLate && kind !== 'job';
    inProgram(first.host, () => {
      this.#start(0, first);
      if (beginTogether) this.#start(1, given);
    });

    const delaysJob = interference?.type === 'defer' || (kind === 'job' && isConcurrent);
    if (delaysJob) yield* this.#awaitDelayedJob();
    else if (isConcurrent) yield* this.#awaitInterference();
    else yield* this.#awaitFirst();
    const wasEarly =
      exchange.isEntangled ||
      this.#hasEnded(1) ||
      exchange.statements.some(({ request }) => request === 1);

    exchange.release(1);
    if (wasEarly && !isConcurrent) throw new NeedsChange('startsLate');
    const second = continuesFlow ? yield* this.#nextStep(first) : given;
    this.#sentAt[1] = this.#world.now;
    if (!beginTogether) inProgram(second.host, () => this.#start(1, second));
    yield* this.#wait(patience, () => this.#hasEnded(1));
    // The job of the second request may overtake the delayed one.
    if (delaysJob && this.#hasEnded(1)) yield* this.#traffic.settle();
  }

  *#awaitInterference(): Phase<void> {
    const { interference } = this.#schedule;
    if (interference === undefined) return;
    yield* this.#wait(MAX_REQUEST, () => this.#exchange.hasStruck || this.#hasEnded(0));
    if (this.#race.hasJob) yield* this.#traffic.settle(() => this.#exchange.hasStruck);
    if (interference.type === 'pause') yield* this.#wait(GAP, () => this.#exchange.isDelivered);
  }

  *#awaitDelayedJob(): Phase<void> {
    yield* this.#awaitInterference();
    if (yield* this.#wait(this.#schedule.patience!, () => this.#hasEnded(0))) return;
    // The first request waits for its job, or shares a connection with it.
    this.#exchange.release(0);
    this.#exchange.hasStruck = false;
    yield* this.#wait(MAX_REQUEST, () => this.#hasEnded(0));
  }

  /** A sequence with an interference is as slow as its concurrent trial, but nothing overlaps. */
  *#awaitFirst(): Phase<void> {
    const { patience } = this.#schedule;
    if (patience !== undefined) {
      yield* this.#awaitInterference();
      yield* this.#wait(patience);
      this.#exchange.release(0);
    }
    yield* this.#wait(MAX_REQUEST, () => this.#hasEnded(0));
    yield* this.#race.hasJob ? this.#traffic.settle() : this.#wait(GAP);
  }

  /** Lets the client go on with the result of the first step, which the next one may need. */
  *#nextStep(first: HeldStep): Phase<HeldStep> {
    const next = first.resume(this.#outputs[0], this.#race.steps[1]!);
    yield* this.#traffic.settle(() => next() !== undefined);
    if (next() !== undefined) return next()!;
    throw new NotTried(
      "the client does not reach the second step while the first step's background job runs",
    );
  }

  #hasEnded(request: number): boolean {
    return this.#replies[request] !== undefined;
  }

  *#wait(micros: number, isMet: (() => boolean) | null = null): Phase<boolean> {
    return yield { until: this.#world.now + micros, isMet };
  }

  #start(request: 0 | 1, { name, perform, action }: HeldStep): void {
    const onEnd = (failure: { readonly error: unknown } | null): void => {
      const reply = readReply(name, failure, this.#exchange.clientCalls[request]);
      this.#replies[request] = { ...reply, micros: this.#world.now - this.#sentAt[request]! };
    };
    void this.#exchange.origins.within(request, () =>
      perform(async () => {
        try {
          this.#outputs[request] = await action();
          onEnd(null);
          return this.#outputs[request];
        } catch (error) {
          onEnd({ error });
          throw error;
        }
      }),
    );
  }
}
