/**
 * Searches the steps of the user's client for races (docs/services/races.md), in place of a
 * workload.
 */
import {
  type RaceFinding,
  type RaceKind,
  type RacePlan,
  type RaceReport,
  Violation,
} from 'seedraft/sim';
import { inconclusive, PASS, type Phase, type RunOutcome, UserMistake } from '#simulator';
import type { RacesOptions } from '../../define.ts';
import type { Host } from '../host.ts';
import type { Machine } from '../machines.ts';
import type { Startup } from '../startup.ts';
import type { ProgramWorld } from '../world.ts';
import { findingOf, nameOfRace, tellingOf } from './findings.ts';
import { type Flow, Flows, keyOf, type Step } from './flows.ts';
import { isWrite, shapeOf } from './orders.ts';
import { ChangesNothing, type Failed, type Tried, tryRace } from './race.ts';
import { Services } from './services.ts';
import { factsOf } from './state.ts';
import { type KnownStep, learnSteps } from './steps.ts';
import { Traffic } from './traffic.ts';
import { Entangled, NotTried, type Race, Trials } from './trials.ts';
import { rankOf } from './verdict.ts';

export const RACE = 'RACE';

const DEFAULT_ORDERS = 12;
/** In µs. */
const MAX_LOADING = 300_000_000;
/** If something is used up within so many iterations, each trial gets the data of the setup. */
const SOON = 20;
/** Each trial for the last item repeats the steps that use up the others. */
const MAX_STEPS_BEFORE_LAST = 400;

interface Found extends Failed {
  readonly race: Race;
  readonly finding: RaceFinding;
}

export interface SearchOptions {
  readonly world: ProgramWorld;
  readonly machines: readonly Machine[];
  readonly startups: readonly Startup[];
  readonly options: RacesOptions;
  readonly onProgress: ((text: string) => void) | undefined;
}

export class RaceSearch {
  readonly flows: Flows;
  /** How many have been tried. */
  orders = 0;
  readonly #given: SearchOptions;
  readonly #clients: readonly Host[];
  readonly #traffic: Traffic;
  readonly #services: Services;
  readonly #trials: Trials;
  #steps: readonly KnownStep[] = [];
  /** The steps that write nothing, and those that fail once something is used up. */
  readonly #reads = new Set<string>();
  readonly #exhausted = new Set<string>();
  readonly #found: Found[] = [];
  readonly #tried: Record<RaceKind, number> = { twice: 0, pair: 0, users: 0, last: 0, retry: 0 };
  readonly #notTried: RaceReport['notTried'][number][] = [];
  readonly #notes = new Set<string>();
  #ordersLeftOut = 0;

  constructor(given: SearchOptions) {
    const { world, machines, startups } = given;
    const clients = world.members.slice(machines.length);
    const traffic = new Traffic(world, clients);
    this.#given = given;
    this.#clients = clients;
    this.#traffic = traffic;
    this.flows = new Flows(world, traffic);
    this.#services = new Services(world, machines, startups, traffic);
    const isIgnored = (path: string): boolean => this.#isIgnored(path);
    this.#trials = new Trials({
      world,
      clients,
      flows: this.flows,
      traffic,
      services: this.#services,
      isIgnored,
    });
  }

  #isIgnored(path: string): boolean {
    const { ignore = [] } = this.#given.options;
    return ignore.some(
      (name) => path.startsWith(name) && /^($|\.|\[)/.test(path.slice(name.length)),
    );
  }

  /** Releases what a run that ends early holds of the real process. */
  stop(): void {
    this.#traffic.end();
  }

  *run(wanted: 'all' | RacePlan): Phase<RunOutcome> {
    const { world, machines, onProgress } = this.#given;
    if (!machines.some(({ server }) => server !== undefined)) {
      throw new UserMistake(
        'races compares what changes in databases, and programs has none. Add one: db: postgres(), or cache: redis()',
      );
    }
    if (this.#clients.length === 0)
      throw new UserMistake("races needs a client, whose steps it sends: client: './client.js'");
    const haveLoaded = (): boolean => this.#clients.every((host) => this.flows.has(host));
    if (!(yield { until: world.now + MAX_LOADING, isMet: haveLoaded })) {
      throw new UserMistake(
        `the client's file has not loaded after ${MAX_LOADING / 1e6} s. Let its top level end, and send requests in its default export`,
      );
    }
    onProgress?.('learning the steps of the client');
    this.#steps = yield* learnSteps(this.#trials, (choices) => this.#measured(choices));
    this.#assertKnownNames();

    const plans = this.#plans(wanted);
    for (const [at, plan] of plans.entries()) {
      const { name } = this.#steps[plan.step - 1]!.step;
      const found = this.#found.length === 0 ? '' : `; ${this.#findings().length} found`;
      onProgress?.(`race ${at + 1} of ${plans.length}: "${name}", ${plan.kind}${found}`);
      // Only the wanted race is reported.
      if (wanted !== 'all' && at === plans.length - 1) this.#found.length = 0;
      yield* this.#try(plan);
    }

    const findings = this.#findings();
    if (findings.length > 0)
      throw new Violation(RACE, findings.map(({ headline }) => headline).join('\n'));
    if (this.orders > 0) return PASS;
    const reasons = this.#notTried.map(({ name, reason }) => `"${name}": ${reason}`);
    return inconclusive(`no race could be tried. ${[...new Set(reasons)].join('; ')}`);
  }

  *#measured(choices: number | null): Phase<{ flow: Flow; rows: string }> {
    yield* this.#services.begin();
    const flow = yield* this.#trials.iterate(choices);
    const { changes } = yield* this.#services.end();
    const facts = [...factsOf(changes, () => false)].sort();
    const counts = facts.map(([key, { aspect, values }]) =>
      aspect === 'rows' ? `${key} ${values[0]}` : aspect === 'amount' ? key : '',
    );
    return { flow, rows: counts.filter(Boolean).join() };
  }

  /** A misspelled step would not be retried, and the search would pass. */
  #assertKnownNames(): void {
    const names = [...new Set(this.#steps.map(({ step }) => step.name))];
    const { retry = [], allow = [] } = this.#given.options;
    const unknown = retry.find((name) => !names.includes(name));
    if (unknown !== undefined) {
      throw new UserMistake(
        `races.retry names "${unknown}", which is no step of the client. Use one of: ${names.join(', ')}`,
      );
    }
    const known = [
      ...names,
      ...this.#steps.map(({ step, next }) => `${step.name} + ${next?.name}`),
    ];
    for (const name of allow.filter((one) => !known.includes(one)))
      this.#notes.add(`races.allow names "${name}", which is no step of the client`);
  }

  #plans(wanted: 'all' | RacePlan): RacePlan[] {
    const { retry = [] } = this.#given.options;
    const of = (kind: RaceKind, isWanted: (known: KnownStep) => boolean = () => true): RacePlan[] =>
      this.#steps.flatMap((known, at) => (isWanted(known) ? { kind, step: at + 1 } : []));
    const succeeds = ({ error }: KnownStep): boolean => error === null;
    // What `twice` learns about a step saves trials of the others.
    const all = [
      ...of('twice'),
      ...of('retry', ({ step }) => retry.includes(step.name)),
      ...of('users', succeeds),
      ...of('pair', (known) => succeeds(known) && known.next !== null),
      ...of('last', succeeds),
    ];
    if (wanted === 'all') return all;
    const at = all.findIndex(({ kind, step }) => kind === wanted.kind && step === wanted.step);
    if (at < 0)
      throw new UserMistake(`the client has no race "${wanted.kind}" at its step ${wanted.step}`);
    if (wanted.kind === 'last') this.#exhausted.add(this.#steps[wanted.step - 1]!.step.name);
    return [...(wanted.afterOthers ? all.slice(0, at) : []), wanted];
  }

  *#try(plan: RacePlan): Phase<void> {
    const { kind } = plan;
    const { step, next, choices, error } = this.#steps[plan.step - 1]!;
    const steps = kind === 'pair' ? [step, next!] : [step];
    const name = nameOfRace({ steps });
    if (kind === 'last' && !this.#exhausted.has(name)) return;
    if (kind !== 'retry' && this.#reads.has(keyOf(step))) return;
    const isNextIdle = kind === 'pair' && this.#reads.has(keyOf(next!));
    if (isNextIdle && !(yield* this.#writesIfFirst({ kind, steps, choices }))) return;

    try {
      if (kind !== 'retry' && this.#given.options.allow?.includes(name)) {
        if (kind === 'twice' || kind === 'pair') throw new NotTried('races.allow names it');
        return;
      }
      if (error !== null) throw new NotTried(`it is refused in every iteration: ${error}`);
      const race: Race = { kind, steps, choices };
      const earlierUsers = kind === 'last' ? yield* this.#usersBeforeLast(race) : undefined;
      if (earlierUsers === 0) return;
      const tried = yield* this.#tryInEachWay(
        { ...race, ...(earlierUsers && { earlierUsers }) },
        plan,
      );
      if (tried === null) throw new NotTried('they share no data');
      this.#note(race, plan, tried);
    } catch (thrown) {
      if (!(thrown instanceof NotTried)) throw thrown;
      if (thrown instanceof ChangesNothing) this.#reads.add(keyOf(step));
      this.#notTried.push({ kind, name, reason: thrown.message });
    }
  }

  /** The second step of a pair may change nothing only because it comes late, as a cancellation. */
  *#writesIfFirst(race: Race): Phase<boolean> {
    if (this.#given.options.allow?.includes(nameOfRace(race))) return false;
    try {
      const { statements } = yield* this.#trials.run(race, { order: [1, 0], overlap: null });
      return statements.some((one) => one.request === 0 && isWrite(one));
    } catch (thrown) {
      this.#traffic.end();
      if (thrown instanceof NotTried) return false;
      throw thrown;
    }
  }

  /** Varies what may have kept the race from being made. Throws NotTried. */
  *#tryInEachWay(given: Race, { order }: RacePlan): Phase<Tried | null> {
    const limits = { maxOrders: this.#given.options.orders ?? DEFAULT_ORDERS, order };
    let race = given;
    for (let hasRestarted = false; ; ) {
      try {
        const tried = yield* tryRace(this.#trials, race, limits);
        // What ran out during its trials has made them pass, or differ.
        if (hasRestarted || !tried?.wasRefused || !(yield* this.#restartIfUsedUp(race)))
          return tried;
        hasRestarted = true;
      } catch (thrown) {
        this.#traffic.end();
        if (!(thrown instanceof NotTried) || thrown instanceof ChangesNothing) throw thrown;
        if (thrown instanceof Entangled && !race.startsLate) race = { ...race, startsLate: true };
        else if (!hasRestarted && (yield* this.#restartIfUsedUp(race))) hasRestarted = true;
        else if (race.kind === 'users' && !race.isApart) race = { ...race, isApart: true };
        else throw thrown;
      }
    }
  }

  /** Finds out with a plain iteration whether a step that has worked fails now. */
  *#restartIfUsedUp({ choices, steps }: Race): Phase<boolean> {
    const [trials, services] = [this.#trials, this.#services];
    if (trials.restartsEachTime) return false;
    const { performed } = yield* trials.iterate(choices);
    const hasWorked = (one: Step): boolean =>
      this.#steps.some(({ step, error }) => error === null && keyOf(step) === keyOf(one));
    const last = performed.findIndex((one) => keyOf(one) === keyOf(steps.at(-1)!));
    const failed = performed
      .slice(0, last < 0 ? undefined : last + 1)
      .find((one) => one.error !== null && hasWorked(one));
    if (failed === undefined) return false;

    this.#exhausted.add(failed.name);
    trials.restartsEachTime = services.iterations <= SOON;
    if (!trials.restartsEachTime) yield* services.restart();
    return true;
  }

  /** Counts the iterations after which only one more succeeds. Throws NotTried. */
  *#usersBeforeLast({ choices, steps: [step] }: Race): Phase<number> {
    yield* this.#services.restart();
    for (let users = 0, calls = 0; calls <= MAX_STEPS_BEFORE_LAST; users += 1) {
      const { performed } = yield* this.#trials.iterate(choices);
      calls += Math.max(1, performed.length);
      const isRefused = performed.some((one) => keyOf(one) === keyOf(step!) && one.error !== null);
      if (isRefused) return Math.max(0, users - 1);
    }
    throw new NotTried('it takes too long to get to the last item. Let the setup create fewer');
  }

  #note(race: Race, plan: RacePlan, { failed, orders, ordersLeftOut, notes }: Tried): void {
    this.#tried[race.kind] += 1;
    this.orders += orders;
    this.#ordersLeftOut += ordersLeftOut;
    for (const note of notes) this.#notes.add(`"${nameOfRace(race)}": ${note}`);
    if (failed === null) return;
    const { order, schedule, trial, failure } = failed;
    const finding = findingOf(race, { ...plan, order }, schedule, trial, failure);
    this.#found.push({ ...failed, race, finding });
  }

  /** The gravest first. One that another explains is only named there. */
  #findings(): RaceFinding[] {
    const kept: { readonly found: Found; readonly alsoIn: Set<string> }[] = [];
    for (const found of this.#found.toSorted(
      (one, other) => rankOf(one.failure) - rankOf(other.failure),
    )) {
      const same = kept.find((one) => isSameBug(one.found, found));
      if (same === undefined) kept.push({ found, alsoIn: new Set() });
      else if (same.found.finding.name !== found.finding.name) same.alsoIn.add(found.finding.name);
    }
    return kept.map(({ found, alsoIn }) => ({ ...found.finding, alsoIn: [...alsoIn] }));
  }

  report(): RaceReport {
    return {
      findings: this.#findings(),
      steps: this.#steps.map(({ step }) => step.name),
      tried: this.#tried,
      orders: this.orders,
      ordersLeftOut: this.#ordersLeftOut,
      notTried: this.#notTried,
      notes: [...this.#notes],
    };
  }
}

/**
 * The same data differs, and the races share a step, or the statements that the first one sends.
 */
function isSameBug(graver: Found, other: Found): boolean {
  if ((graver.race.kind === 'retry') !== (other.race.kind === 'retry')) return false;
  const pathsOf = ({ failure }: Found): string[] =>
    tellingOf(failure.differences).map(({ path }) => path);
  const [paths, own] = [pathsOf(graver), pathsOf(other)];
  if (!own.every((path) => paths.includes(path))) return false;
  // Without a difference in the data, only the cause can tell.
  if (own.length === 0 && graver.failure.cause !== other.failure.cause) return false;

  const shapesOf = ({ trial }: Found): string =>
    String(trial.statements.filter(({ request }) => request === 0).map(shapeOf));
  const sharesStep = other.race.steps.some(({ name }) =>
    graver.race.steps.some((one) => one.name === name),
  );
  return sharesStep || shapesOf(graver) === shapesOf(other);
}
