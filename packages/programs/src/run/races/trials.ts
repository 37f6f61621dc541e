/** One trial: a new user gets to a step, and then its two requests are sent in a given order. */
import type { RaceKind } from 'seedraft/sim';
import type { Phase } from '#simulator';
import type { Host } from '../host.ts';
import type { ProgramWorld } from '../world.ts';
import { type Flow, type Flows, type HeldStep, inProgram, reasonOf, type Step } from './flows.ts';
import type { Services } from './services.ts';
import { factsOf } from './state.ts';
import type { Exchange, Interference, Traffic } from './traffic.ts';
import type { Reply, Trial } from './verdict.ts';

export interface Race {
  readonly kind: RaceKind;
  /** One step, or for a pair two. */
  readonly steps: readonly Step[];
  /** See Iteration. */
  readonly choices: number | null;
  /** The two users have different iterations, since with the same one they are one user. */
  readonly isApart?: boolean;
  /** The iterations that use up all items but the last. */
  readonly earlierUsers?: number;
  /** The second request cannot be made before the first is over. */
  readonly startsLate?: boolean;
}

export interface Schedule extends Interference {
  readonly order: Trial['order'];
  /**
   * In µs: how long the second request may run while the first is held. Null sends them in turn.
   */
  readonly overlap: number | null;
}

/** A race cannot be made. The message says why. */
export class NotTried extends Error {}
export class Entangled extends NotTried {}

/** A client may reach a step in only some of its iterations. */
const MAX_ITERATIONS = 12;
/** In µs. */
const GAP = 20_000;
const MAX_REQUEST = 180_000_000;
const GAVE_UP = /time[d ]*out|abort|fetch failed|terminated|socket hang up|ECONN|EPIPE/i;

export interface Parts {
  readonly world: ProgramWorld;
  readonly clients: readonly Host[];
  readonly flows: Flows;
  readonly traffic: Traffic;
  readonly services: Services;
  isIgnored(path: string): boolean;
}

export class Trials {
  /** The client uses something up so soon that each trial needs the data of the setup. */
  restartsEachTime = false;
  readonly #parts: Parts;
  #iterations = 0;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** Runs the next iteration of the first client. */
  *iterate(choices: number | null, wanted: readonly Step[] = []): Phase<Flow> {
    const { flows, clients, services } = this.#parts;
    services.iterations += 1;
    return yield* flows.run(clients[0]!, { number: ++this.#iterations, choices }, wanted);
  }

  /** `hasStruck` tells whether the first request got as far as the schedule's interference. */
  *run(race: Race, schedule: Schedule, wantsLines = false): Phase<Trial & { hasStruck: boolean }> {
    const { services, traffic, isIgnored } = this.#parts;
    if (this.restartsEachTime || race.earlierUsers !== undefined) yield* services.restart();
    for (let user = 0; user < (race.earlierUsers ?? 0); user += 1)
      yield* this.iterate(race.choices);
    const held = yield* this.#arrive(race);

    yield* services.begin();
    const exchange = traffic.begin(schedule, wantsLines);
    const steps = schedule.order.map((at) => held[at] ?? held[0]!);
    const { replies, isInTurn } = yield* this.#send(
      exchange,
      steps,
      schedule,
      race.startsLate === true,
    );
    traffic.end();
    const { changes, crash } = yield* services.end();
    if (!isInTurn) throw new Entangled('its two requests cannot be sent in turn');

    const { statements, hasStruck } = exchange;
    const facts = factsOf(changes, isIgnored);
    return { order: schedule.order, replies, changes, facts, statements, crash, hasStruck };
  }

  *#arrive({ kind, steps, choices, isApart }: Race): Phase<readonly HeldStep[]> {
    let flow = yield* this.iterate(choices, steps);
    const tookAnotherWay = ({ hasArrived, held, end, performed }: Flow): boolean =>
      !hasArrived &&
      held.length === 0 &&
      end?.error === undefined &&
      performed.every(({ error }) => error === null);
    for (let tries = 1; tries < MAX_ITERATIONS && tookAnotherWay(flow); tries += 1)
      flow = yield* this.iterate(choices, steps);
    if (!flow.hasArrived) throw new NotTried(whyNotArrived(flow, 'the client'));
    if (kind !== 'users' && kind !== 'last') return flow.held;

    const { flows, clients } = this.#parts;
    const number = isApart ? ++this.#iterations : this.#iterations;
    const other = yield* flows.run(clients[1]!, { number, choices }, steps);
    if (!other.hasArrived) throw new NotTried(whyNotArrived(other, 'a second user'));
    return [flow.held[0]!, other.held[0]!];
  }

  /**
   * Both actions begin together, and the bytes of the second wait. So it is the same request in
   * turn as at once, whatever token or cookie the answer to the first brings.
   */
  *#send(
    exchange: Exchange,
    steps: readonly HeldStep[],
    { overlap, holdAfter }: Schedule,
    startsLate: boolean,
  ): Phase<{ readonly replies: readonly Reply[]; readonly isInTurn: boolean }> {
    const { world } = this.#parts;
    const replies: (Reply | undefined)[] = steps.map(() => undefined);
    const sentAt = [world.now, world.now];
    const start = (request: 0 | 1): void => {
      const onEnd = (failure: { readonly error: unknown } | null): void => {
        replies[request] = replyOf(
          failure,
          exchange.statuses[request],
          world.now - sentAt[request]!,
        );
      };
      const { perform, action } = steps[request]!;
      void exchange.origins.within(request, () =>
        perform(async () => {
          try {
            const output = await action();
            onEnd(null);
            return output;
          } catch (error) {
            onEnd({ error });
            throw error;
          }
        }),
      );
    };
    const wait = function* (isMet: () => boolean): Phase<void> {
      if (yield { until: world.now + MAX_REQUEST, isMet }) return;
      throw new NotTried(`it has not ended after ${MAX_REQUEST / 1e6} s`);
    };

    const [first, second] = steps;
    const isOneClient = second?.host === first!.host;
    inProgram(first!.host, () => {
      start(0);
      if (isOneClient && !startsLate) start(1);
    });
    if (second === undefined) {
      yield* wait(() => replies[0] !== undefined);
      return { replies: replies as Reply[], isInTurn: true };
    }

    if (overlap === null || holdAfter !== undefined)
      yield* wait(
        () => replies[0] !== undefined || (holdAfter !== undefined && exchange.hasStruck),
      );
    if (overlap === null) yield { until: world.now + GAP, isMet: null };
    const wasEarly =
      exchange.isEntangled ||
      replies[1] !== undefined ||
      exchange.statements.some(({ request, answer }) => request === 1 && answer !== null);

    sentAt[1] = world.now;
    exchange.release(1);
    if (!isOneClient || startsLate) inProgram(second.host, () => start(1));
    yield { until: world.now + (overlap ?? 0), isMet: () => replies[1] !== undefined };
    exchange.release(0);
    yield* wait(() => replies.every((reply) => reply !== undefined));
    return { replies: replies as Reply[], isInTurn: overlap !== null || !wasEarly };
  }
}

function replyOf(
  failure: { readonly error: unknown } | null,
  status: number | null,
  duration: number,
): Reply {
  if (failure === null) {
    const isRefused = (status ?? 0) >= 400;
    return { outcome: isRefused ? 'refused' : 'ok', status, reason: `HTTP ${status}`, duration };
  }
  const reason = reasonOf(failure.error) || `HTTP ${status}`;
  const hasGivenUp = (status ?? 0) < 400 && GAVE_UP.test(reason);
  return { outcome: hasGivenUp ? 'unknown' : 'refused', status, reason, duration };
}

function whyNotArrived({ held, performed, end }: Flow, who: string): string {
  if (held.length > 0) return 'the second step needs the first';
  const refused = performed.find(({ error }) => error !== null);
  if (refused !== undefined)
    return `for ${who}, "${refused.name}" fails before it: ${refused.error}`;
  return `${who} does not get to it${end?.error === undefined ? '' : `: ${reasonOf(end.error)}`}`;
}
