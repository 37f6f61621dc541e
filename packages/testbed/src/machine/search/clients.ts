/**
 * The clients of a user's workload in a search. Their internal state cannot be copied, so a
 * checkpoint records all calls of `next` and `learn`, and replays them on new clients.
 */

import {
  askInMix,
  type Plan,
  Randomness,
  runUserCode,
  WorkloadDraw,
} from '../../../../../sim/src/index.ts';
import {
  type Answer,
  decodeAnswer,
  encodeRequest,
  inputOf,
  mayCall,
} from '../../../../machine/src/index.ts';
import { callersOfClients } from '../callers.ts';
import type { AnyClient } from '../config.ts';
import type { Session } from '../runner/session.ts';
import type { CallStep } from '../runner/steps.ts';
import type { TableApplication } from '../tables/application.ts';
import { operationNamed } from '../view.ts';
import { assertDrawable, completed, givenCaller, understands, validated } from '../workload.ts';
import type { DrawnCall, Situation } from './guide.ts';
import type { Random } from './random.ts';

/** One call of a client's `next`. The exchanges form a linked list from newest to oldest. */
interface Exchange {
  readonly previous: Exchange | undefined;
  readonly id: number;
  readonly client: number;
  readonly seed: number;
  /** The calls that `drawn()` has returned during this one call of `next`, kept for a replay. */
  readonly drawn: DrawnCall[];
  ended?: { readonly call: CallStep; readonly answer: Answer };
}

export interface SavedClients {
  readonly last: Exchange | undefined;
  /** The default caller of each client. */
  readonly callers: readonly unknown[];
}

/** Replaying this many exchanges costs about one operation. */
const EXCHANGES_PER_OPERATION = 8;

/** Values are copied, since a client may mutate what it receives and what it has returned. */
const copyOf = (value: unknown): unknown => inputOf(encodeRequest('', value));
const copyOfCall = ({ f, input, caller }: CallStep): CallStep => ({
  f,
  input: copyOf(input),
  caller: copyOf(caller),
});

export class Clients {
  saved: SavedClients;
  readonly #application: TableApplication;
  readonly #plan: Plan;
  readonly #random: Random;
  readonly #clients: AnyClient[] = [];

  constructor(session: Session, plan: Plan, random: Random, saved: SavedClients | undefined) {
    const { application } = session;
    this.#application = application;
    this.#plan = plan;
    this.#random = random;
    const count = Math.min(plan.workload.clients, random.pick([1, 2, 3, 3, 8]));
    this.saved = saved ?? {
      last: undefined,
      callers: callersOfClients(application.drawnCallers, count, random),
    };

    const all: Exchange[] = [];
    for (let one = saved?.last; one !== undefined; one = one.previous) all.push(one);
    session.overhead += all.length / EXCHANGES_PER_OPERATION;
    for (const exchange of all.reverse()) {
      const drawn = exchange.drawn.values();
      this.#ask(exchange, () => drawn.next().value?.call ?? { f: '' });
      this.#tell(exchange);
    }
  }

  /** Whether the last client has called `drawn()`. */
  get hasHandedBack(): boolean {
    return this.saved.last!.drawn.length > 0;
  }

  /** Returns undefined for a call that the running version would not understand. */
  next(
    situation: Situation,
    isSameClient: boolean,
    draw: (f?: string) => DrawnCall,
  ): DrawnCall | undefined {
    const { spec, config } = this.#application;
    const { last: previous, callers } = this.saved;
    const client = isSameClient ? previous!.client : this.#random.below(callers.length);
    const last: Exchange = {
      previous,
      id: (previous?.id ?? 0) + 1,
      client,
      seed: this.#random.seed(),
      drawn: [],
    };
    this.saved = { last, callers };
    const handBack = (named?: string): CallStep => {
      assertDrawable(spec, named);
      last.drawn.push(draw(named));
      return last.drawn.at(-1)!.call;
    };
    const given = validated(spec, this.#ask(last, handBack));
    const { f, input } = given;
    givenCaller(spec, f, given.caller);
    const operation = operationNamed(situation.spec, f);
    if (operation !== operationNamed(spec, f) && !understands(operation, input)) return undefined;

    const listed = 'caller' in given || config.callers === undefined ? null : situation.callers();
    const own = listed === null ? callers[client] : listed[client % listed.length];
    const takesCaller = situation.spec.caller !== undefined && mayCall(situation.spec, f, 'caller');
    const caller = takesCaller ? ('caller' in given ? given.caller : own) : undefined;
    const call = runUserCode(`the workload's ${f}`, () => copyOfCall({ f, input, caller }));
    const { free = [] } = last.drawn.findLast((one) => one.call.f === f) ?? {};
    return { call: config.model === undefined ? call : { ...call, client }, free };
  }

  learn(call: CallStep, answer: Answer): void {
    this.saved.last!.ended = { call, answer };
    this.#tell(this.saved.last!);
  }

  #ask({ id, client, seed }: Exchange, drawn: (f?: string) => CallStep): CallStep {
    const { root, workload } = this.#plan;
    const draw = new WorkloadDraw(
      new Randomness(root).own('search.client', seed, 0),
      client,
      workload,
    );
    draw.id = id;
    return runUserCode("the workload's next()", () => {
      this.#clients[client] ??= this.#application.workload!(client);
      return askInMix(draw, () => this.#clients[client]!.next(draw, (f) => copyOfCall(drawn(f))));
    });
  }

  #tell({ client, ended }: Exchange): void {
    if (ended === undefined) return;
    const { call, answer } = ended;
    runUserCode("the workload's learn()", () =>
      this.#clients[client]!.learn?.(completed(call.f, copyOf(call.input), decodeAnswer(answer))),
    );
  }
}
