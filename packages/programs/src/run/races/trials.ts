/**
 * Runs trials. A user gets to the step of a race once, and the rows and keys are restored before
 * each further trial, so that all trials share their values and cost only two requests.
 */
import type { Phase } from '../../../../../sim/src/index.ts';
import type { Host } from '../host.ts';
import type { ProgramWorld } from '../world.ts';
import { callsAsRows } from './calls.ts';
import { deletedRows, toFacts } from './facts.ts';
import type { Flow, Flows, HeldStep } from './flows.ts';
import { errorText } from './replies.ts';
import { GAP, Sending } from './sending.ts';
import type { Services } from './services.ts';
import type { Traffic } from './traffic.ts';
import {
  type ClientStep,
  NeedsChange,
  NotTried,
  type Race,
  type Schedule,
  type Trial,
} from './trial.ts';

/** A client may reach a step in only some of its iterations. */
const MAX_ITERATIONS = 12;

export interface Parts {
  readonly world: ProgramWorld;
  readonly clients: readonly Host[];
  readonly flows: Flows;
  readonly traffic: Traffic;
  readonly services: Services;
  isIgnored(path: string): boolean;
}

export class Trials {
  /** The client uses something up so soon that each new user needs the data of the setup. */
  restartsEachTime = false;
  readonly #parts: Parts;
  #iterations = 0;
  /** This is the user of the last trial, as long as nothing else has run since. */
  #user: { readonly race: Race; readonly held: readonly HeldStep[] } | null = null;
  /** This is true if the last trial began on restored data. */
  wasRestored = false;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** Runs the next iteration of the first client. */
  *iterate(
    choices: number | null,
    wanted: readonly ClientStep[] = [],
    between?: Race['between'],
  ): Phase<Flow> {
    const { flows, clients, services } = this.#parts;
    services.iterations += 1;
    this.#user = null;
    return yield* flows.run(clients[0]!, { number: ++this.#iterations, choices, between }, wanted);
  }

  /** Runs an iteration, and sums up which rows it has added and which numbers it has changed. */
  *measure(choices: number | null): Phase<{ flow: Flow; rows: string }> {
    const { services, traffic } = this.#parts;
    yield* traffic.settle();
    yield* services.begin();
    const flow = yield* this.iterate(choices);
    const { changes } = yield* services.end();
    const facts = [...toFacts(changes, { from: 0, to: 0 }, () => false)].sort();
    const counts = facts.map(([key, { aspect, values }]) =>
      aspect === 'rows' ? `${key} ${values[0]}` : aspect === 'amount' ? key : '',
    );
    return { flow, rows: counts.filter(Boolean).join() };
  }

  /**
   * A trial that confirms a finding has a new user, so that no finding rests on restored data. It
   * also records source lines.
   */
  *run(race: Race, schedule: Schedule, confirms = false): Phase<Trial> {
    const { world, clients, services, traffic, isIgnored } = this.#parts;
    const held = yield* this.#prepare(race, confirms);
    yield* services.begin();
    // A replica needs a moment to receive the restored rows.
    yield { until: world.now + GAP, isMet: null };

    const clock = (): number => clients[0]!.wallMicros() / 1000;
    const from = clock();
    const exchange = traffic.begin(schedule.interference, confirms);
    const sending = new Sending(this.#parts, exchange, race, schedule);
    let replies: Trial['replies'];
    try {
      replies = yield* sending.run(held);
    } catch (thrown) {
      if (thrown instanceof NotTried) yield* services.end();
      throw thrown;
    }
    const answers =
      race.cachedRead === undefined ? [] : [yield* sending.readAgain(held[race.cachedRead]!)];
    const { changes: stored, crash } = yield* services.end();
    const period = { from, to: clock() };
    // A request that hangs may keep its locks and connections for ever.
    const hangs = replies.some(({ outcome }) => outcome === 'hung');
    if (hangs) yield* services.restart();
    if ((hangs || crash !== null) && !race.needsNewUsers)
      throw new NeedsChange('needsNewUsers', crash === null ? 'no answer' : 'crash');

    const changes = [...stored, ...answers, ...callsAsRows([...exchange.calls])];
    return {
      schedule,
      start: race.needsNewUsers ? 0 : this.#iterations,
      period,
      replies,
      changes,
      facts: new Map([
        ...toFacts(changes, period, isIgnored),
        // The rows of different users cannot be compared.
        ...(race.needsNewUsers ? [] : deletedRows(stored, isIgnored)),
      ]),
      statements: exchange.statements,
      isAsPlanned: schedule.interference === undefined || exchange.hasStruck,
      crash,
    };
  }

  *#prepare(race: Race, wantsNewUser: boolean): Phase<readonly HeldStep[]> {
    const { services, traffic } = this.#parts;
    this.wasRestored = this.#user?.race === race && !race.needsNewUsers && !wantsNewUser;
    if (this.wasRestored) {
      if (yield* services.undo()) return this.#user!.held;
      throw new NeedsChange('needsNewUsers');
    }

    if (this.restartsEachTime || race.earlierUsers !== undefined) yield* services.restart();
    for (let user = 0; user < (race.earlierUsers ?? 0); user += 1)
      yield* this.iterate(race.choices);
    const held = yield* race.between === 'sent' ? this.#arriveOutOfOrder(race) : this.#arrive(race);
    yield* traffic.settle();
    this.#user = { race, held };
    return held;
  }

  /** A service may die of a step whose predecessor is missing, which is no race. */
  *#arriveOutOfOrder(race: Race): Phase<readonly HeldStep[]> {
    const { services } = this.#parts;
    yield* services.begin();
    let held: readonly HeldStep[];
    try {
      held = yield* this.#arrive(race);
    } catch (thrown) {
      if (thrown instanceof NotTried) yield* services.end();
      throw thrown;
    }
    if ((yield* services.end()).crash === null) return held;
    throw new NotTried('a step between the two steps needs the result of the first');
  }

  *#arrive({ kind, steps: all, choices, isApart, between }: Race): Phase<readonly HeldStep[]> {
    // In a race with a job, the second step may need the result of the first. So the client stops
    // at the first step, and the trial lets it continue.
    const steps = kind === 'job' ? all.slice(0, 1) : all;
    let flow = yield* this.iterate(choices, steps, between);
    const tookAnotherWay = ({ hasArrived, held, end, performed }: Flow): boolean =>
      !hasArrived &&
      held.length === 0 &&
      end?.error === undefined &&
      performed.every(({ error }) => error === null);
    for (let tries = 1; tries < MAX_ITERATIONS && tookAnotherWay(flow); tries += 1)
      flow = yield* this.iterate(choices, steps, between);
    if (!flow.hasArrived) throw new NotTried(whyNotArrived(flow, 'the client'));
    if (kind !== 'users' && kind !== 'last') return flow.held;

    const { flows, clients } = this.#parts;
    const number = isApart ? ++this.#iterations : this.#iterations;
    const other = yield* flows.run(clients[1]!, { number, choices }, steps);
    if (!other.hasArrived) throw new NotTried(whyNotArrived(other, 'a second user'));
    return [flow.held[0]!, other.held[0]!];
  }
}

function whyNotArrived({ held, performed, end }: Flow, who: string): string {
  if (held.length > 0) return 'the second step needs the result of the first';
  const refused = performed.find(({ error }) => error !== null);
  if (refused !== undefined)
    return `for ${who}, the earlier step "${refused.name}" fails: ${refused.error}`;
  return `${who} does not reach the step${end?.error === undefined ? '' : `: ${errorText(end.error)}`}`;
}
