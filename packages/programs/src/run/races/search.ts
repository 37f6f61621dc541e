/**
 * Searches the steps of the user's client for races (docs/services/races.md), in place of a
 * workload.
 */
import {
  inconclusive,
  PASS,
  type Phase,
  type PlayOptions,
  type RaceKind,
  type RacePlan,
  type RaceReport,
  type RunOutcome,
  UserMistake,
  Violation,
} from '../../../../../sim/src/index.ts';
import type { RacesOptions, Seen } from '../../define.ts';
import type { Machine } from '../machines.ts';
import type { Startup } from '../startup.ts';
import type { ProgramWorld } from '../world.ts';
import { Exemptions } from './exemptions.ts';
import { Flows, stepKey } from './flows.ts';
import { ChangesNothing, Independent, RaceAttempt, type Tried } from './race.ts';
import { Report } from './report.ts';
import { Services } from './services.ts';
import { isWrite } from './statements.ts';
import { distantPairs, type KnownStep, learnSteps } from './steps.ts';
import { Supplies } from './supplies.ts';
import { Traffic } from './traffic.ts';
import {
  type ClientStep,
  type Executed,
  NeedsChange,
  NotTried,
  type Race,
  raceName,
  Untestable,
} from './trial.ts';
import { type Parts, Trials } from './trials.ts';

export const RACE = 'RACE';

const DEFAULT_ORDERS = 12;
const DEFAULT_PAIRS = 20;
const ATTEMPTS_PER_PAIR = 3;
const MAX_REFILLS = 2;
const SAME_USER =
  'the step changes nothing after the first iteration, since all iterations send the same request. Build the names in the request from client and iteration';
/** The client's file may take this many µs to load. */
const MAX_LOADING = 300_000_000;

export interface SearchOptions {
  readonly world: ProgramWorld;
  readonly seen: Seen;
  readonly machines: readonly Machine[];
  readonly startups: readonly Startup[];
  readonly options: RacesOptions;
  readonly onProgress: PlayOptions['onProgress'];
}

export class RaceSearch {
  readonly flows: Flows;
  readonly #given: SearchOptions;
  readonly #parts: Parts;
  readonly #trials: Trials;
  readonly #exemptions: Exemptions;
  readonly #report = new Report();
  #steps: readonly KnownStep[] = [];
  /** These sets hold the keys of the steps that cannot race alone, set off a job, or share data. */
  readonly #reads = new Set<string>();
  readonly #withJob = new Set<string>();
  readonly #shared = new Set<string>();
  /** Says for a plan why one of its races could not be tried. */
  readonly #obstacles = new Map<RacePlan, string>();
  /** Counts the pairs of steps that are not neighbours, and could be tried. */
  #distantPairs = 0;
  /** Pairs with a read count apart, so that they leave room for the others. */
  readonly #distantAttempts = { withRead: 0, others: 0 };

  constructor(given: SearchOptions) {
    const { world, machines, startups, options } = given;
    const traffic = new Traffic(world, machines);
    this.#given = given;
    this.flows = new Flows(world, traffic);
    this.#exemptions = new Exemptions(options);
    this.#parts = {
      world,
      clients: world.members.slice(machines.length),
      flows: this.flows,
      traffic,
      services: new Services(world, machines, startups, traffic),
      isIgnored: this.#exemptions.isIgnored,
    };
    this.#trials = new Trials(this.#parts);
  }

  /** Counts the concurrent schedules that were tried. */
  get orders(): number {
    return this.#report.orders;
  }

  /** Removes the async hook of a trial, which a run that ends early would leave in the process. */
  stop(): void {
    this.#parts.traffic.end();
  }

  *run(wanted: 'all' | RacePlan): Phase<RunOutcome> {
    const { world, onProgress } = this.#given;
    const report = this.#report;
    yield* this.#awaitClients();
    onProgress?.('learning the steps of the client');
    yield* this.#parts.traffic.polls.learn();
    this.#steps = yield* learnSteps(this.#trials);
    this.#assertKnownNames();

    const supplies = new Supplies(this.#trials, this.#parts, this.#steps);
    const plans = this.#plans(wanted);
    if (wanted !== 'all' && !wanted.afterOthers) {
      // The races that would have shown these properties of the step do not run.
      const { step } = this.#steps[wanted.step - 1]!;
      if (wanted.kind === 'last') supplies.exhausted.add(step.name);
      if (wanted.kind === 'job') this.#withJob.add(stepKey(step));
    }
    for (const [at, plan] of plans.entries()) {
      const { name } = this.#steps[plan.step - 1]!.step;
      onProgress?.(`race ${at + 1} of ${plans.length}: "${name}", ${plan.kind}`);
      // A run folder names a plan, so a plan ends with its first finding.
      for (const race of this.#races(plan)) if (yield* this.#try(race, plan, supplies)) break;
    }

    if (wanted !== 'all') report.keepOnly(wanted);
    else if (world.plan.raceStep === undefined) {
      const names = this.#steps.flatMap(({ step }) => [
        step.name,
        ...this.#steps.map((next) => raceName({ steps: [step, next.step] })),
      ]);
      for (const note of this.#exemptions.unusedEntries(names)) report.notes.add(note);
    }
    const { findings, notTried, coverage } = this.report();
    if (findings.length > 0)
      throw new Violation(RACE, findings.map(({ headline }) => headline).join('\n'));
    const obstacle = wanted === 'all' ? undefined : this.#obstacles.get(wanted);
    // The races before the wanted one must not make its plan pass.
    if (obstacle !== undefined) return inconclusive(`the race could not be tried. ${obstacle}`);
    if (report.orders > 0) {
      // A client with one step may be meant to be refused, like one that guesses passwords.
      if (coverage.length === 1 || coverage.some(({ refusal }) => refusal === null)) return PASS;
      return inconclusive(`every step is refused. "${coverage[0]!.name}": ${coverage[0]!.refusal}`);
    }
    const reasons = notTried.map(({ name, reason }) => `"${name}": ${reason}`);
    const advice =
      this.#reads.size > 0 && !this.#steps.some((one) => one.repeatsWrite)
        ? ". If every iteration is the same user, build the user's names from client and iteration"
        : '';
    return inconclusive(`no race could be tried. ${[...new Set(reasons)].join('; ')}${advice}`);
  }

  *#awaitClients(): Phase<void> {
    const { world, machines } = this.#given;
    const { clients } = this.#parts;
    if (!machines.some(({ server }) => server !== undefined)) {
      throw new UserMistake(
        'races compares what changes in databases, but the config has no database. Add one to programs: db: postgres(), or cache: redis()',
      );
    }
    if (clients.length === 0)
      throw new UserMistake(
        "races sends the steps of a client, but the config has no client. Add client: './client.js'",
      );
    const haveLoaded = (): boolean => clients.every((host) => this.flows.has(host));
    if (!(yield { until: world.now + MAX_LOADING, isMet: haveLoaded })) {
      throw new UserMistake(
        `the client's file has not loaded after ${MAX_LOADING / 1e6} s. Let the file's top-level code finish, and send requests only in its default export`,
      );
    }
  }

  /** A misspelled step would not be tried, and the search would pass. */
  #assertKnownNames(): void {
    const names = [...new Set(this.#steps.map(({ step }) => step.name))];
    const assertKnown = (option: string, name: string | undefined): void => {
      if (name === undefined || names.includes(name)) return;
      throw new UserMistake(
        `${option} names "${name}", which is not a step of the client. Use one of: ${names.join(', ')}`,
      );
    };
    for (const name of this.#given.options.retry ?? []) assertKnown('races.retry', name);
    assertKnown('--step', this.#given.world.plan.raceStep);
  }

  #isSelected({ name }: ClientStep): boolean {
    return (this.#given.world.plan.raceStep ?? name) === name;
  }

  #plans(wanted: 'all' | RacePlan): RacePlan[] {
    const { retry = [] } = this.#given.options;
    const of = (kind: RaceKind, isWanted: (known: KnownStep) => boolean = () => true): RacePlan[] =>
      this.#steps.flatMap((known, at) => {
        const partners = kind === 'pair' || kind === 'job' ? known.partners : [];
        const isSelected = [known.step, ...partners].some((one) => this.#isSelected(one));
        return isSelected && isWanted(known) ? { kind, step: at + 1 } : [];
      });
    // What `twice` learns about a step saves trials of the other kinds.
    const all = [
      ...of('twice'),
      ...of('retry', ({ step }) => retry.includes(step.name)),
      ...of('users'),
      ...of('pair', ({ partners }) => partners.length > 0),
      ...of('job'),
      ...of('last', ({ step }) => step.error === null),
      ...distantPairs(this.#steps).filter((plan) => this.#races(plan).length > 0),
    ];
    if (wanted === 'all') return all;
    const at = all.findIndex(
      ({ kind, step, partner }) =>
        kind === wanted.kind && step === wanted.step && partner === wanted.partner,
    );
    if (at < 0)
      throw new UserMistake(
        `the plan asks for the race "${wanted.kind}" at step ${wanted.step} of the client, but the client has no such race. Run \`npx seedraft races\` to search again`,
      );
    return [...(wanted.afterOthers ? all.slice(0, at) : []), wanted];
  }

  /** A pair has a race for each partner of its step, and a job also one with the step itself. */
  #races({ kind, step: position, partner }: RacePlan): Race[] {
    const { step, partners, choices } = this.#steps[position - 1]!;
    const race = (...steps: ClientStep[]): Race => {
      const hasJob = steps.some((one) => this.#withJob.has(stepKey(one)));
      return {
        kind,
        steps,
        choices,
        hasJob,
        between: partner === undefined ? undefined : 'skipped',
      };
    };
    const pairs = (partner === undefined ? partners : [this.#steps[partner - 1]!.step])
      .filter((next) => this.#isSelected(step) || this.#isSelected(next))
      .map((next) => race(step, next));
    if (kind === 'pair') return pairs;
    if (kind !== 'retry' && this.#reads.has(stepKey(step))) return [];
    if (kind !== 'job') return [race(step)];

    // The client cannot go on from one step more than once, so each trial needs a new user.
    const withNext = pairs.map((pair) => ({ ...pair, needsNewUsers: true, hasJob: true }));
    // A step that is not selected has not shown whether it has a job.
    if (!this.#isSelected(step)) return withNext;
    return this.#withJob.has(stepKey(step)) ? [race(step), ...withNext] : [];
  }

  /** Returns true if the race has a new finding. */
  *#try(race: Race, plan: RacePlan, supplies: Supplies): Phase<boolean> {
    const { world, seen, onProgress } = this.#given;
    const { kind, steps } = race;
    const step = steps[0]!;
    if (kind !== 'retry' && this.#exemptions.allow.includes(raceName(race))) {
      if (kind === 'twice' || kind === 'pair')
        this.#report.skip(race, 'listed in races.allow', false);
      return false;
    }

    const { pairs = DEFAULT_PAIRS } = this.#given.options;
    if (
      race.between === 'skipped' &&
      !this.#admitDistant(race, pairs) &&
      plan !== world.plan.races
    ) {
      if (!steps.some((one) => this.#changesNothing(one)))
        this.#report.skip(
          race,
          `over the limit on pairs; set races: { pairs: ${pairs + 100} } in the config to try more`,
          false,
        );
      return false;
    }

    try {
      let ready: Race | null = race;
      if (kind === 'last') ready = yield* this.#forLastItem(race, supplies);
      if (kind === 'pair') ready = yield* this.#withReads(race);
      if (ready === null) return false;
      const tried = yield* this.#tryInEachWay(ready, plan, supplies);
      if (race.between !== undefined) this.#distantPairs += 1;
      if (kind === 'users') this.#shared.add(stepKey(step));
      const { events, hash } = world.choices;
      const end = { events, hash, simulatedMicros: world.now, operations: seen.operations.length };
      const finding = this.#report.add(race, plan, tried, end);
      if (finding !== null) onProgress?.(finding);
      return finding !== null;
    } catch (thrown) {
      if (!(thrown instanceof NotTried)) throw thrown;
      // The second step may need one of those before it, such as a login.
      if (race.between === 'skipped')
        return yield* this.#try({ ...race, between: 'sent' }, plan, supplies);
      this.#skip(race, plan, thrown);
      return false;
    }
  }

  /** Counts an attempt, since a pair that cannot be tried costs time too. */
  #admitDistant({ steps }: Race, limit: number): boolean {
    const group = steps.some((one) => this.#changesNothing(one)) ? 'withRead' : 'others';
    return (
      this.#distantPairs < limit && ++this.#distantAttempts[group] <= ATTEMPTS_PER_PAIR * limit
    );
  }

  #skip(race: Race, plan: RacePlan, why: NotTried): void {
    const { kind } = race;
    const { step, repeatsWrite } = this.#steps[plan.step - 1]!;
    const report = this.#report;
    const isRead = why instanceof ChangesNothing;
    if (kind === 'job' && (isRead || why instanceof Independent)) return;
    const isRefused = kind === 'twice' && step.error !== null;
    if (isRead || isRefused) this.#reads.add(stepKey(step));
    const isUntestable = why instanceof Untestable;
    if (isUntestable && kind !== 'job')
      this.#obstacles.set(plan, `"${raceName(race)}": ${why.message}`);

    if (isRefused) report.skip(race, `the step is refused in every iteration: ${step.error}`, true);
    else if (isRead) report.skip(race, repeatsWrite ? SAME_USER : why.message, repeatsWrite);
    else if (kind === 'users' || kind === 'last') report.skip(race, why.message, isUntestable);
    else report.skip(race, why.message, kind === 'twice' || kind === 'retry');
  }

  /** Returns null if the step has no last item, or if the race of two users was already for it. */
  *#forLastItem(race: Race, supplies: Supplies): Phase<Race | null> {
    const step = race.steps[0]!;
    const isExhausted = (): boolean => supplies.exhausted.has(step.name);
    if (!isExhausted() && !this.#shared.has(stepKey(step))) return null;
    if (!isExhausted()) yield* supplies.probe(race);
    if (!isExhausted())
      throw new NotTried(
        `no supply of items ran out within ${this.#parts.services.iterations} users`,
      );
    const earlierUsers = yield* supplies.usersBeforeLast(race);
    return earlierUsers === 0 ? null : { ...race, earlierUsers };
  }

  /** A step that is not selected has not been sent twice, so the flow must tell what it does. */
  #changesNothing(step: ClientStep): boolean {
    if (this.#isSelected(step)) return this.#reads.has(stepKey(step));
    return this.#steps.some((one) => stepKey(one.step) === stepKey(step) && one.step.seemsToRead);
  }

  /**
   * Returns null if a step of the pair only reads. A step that changes nothing can still race: it
   * may write back what it has read, write only if it comes first, or fill a cache in memory.
   */
  *#withReads(race: Race): Phase<Race | null> {
    const idle = ([0, 1] as const).filter((at) => this.#changesNothing(race.steps[at]!));
    let ready = race;
    for (const at of idle) {
      const [first, second] = yield* this.#sendTwice(race, at);
      if (first.some(isWrite)) continue;
      if (second.length >= first.length || ready !== race) return null;
      ready = { ...race, cachedRead: at, needsNewUsers: true };
    }
    return ready;
  }

  /** Returns the statements of each request, or none if the step cannot come first in its pair. */
  *#sendTwice(race: Race, at: 0 | 1): Phase<[Executed[], Executed[]]> {
    // The second step may work once those between the two are sent, which NotTried brings about.
    const maySendMore = at === 1 && race.between === 'skipped';
    try {
      const { statements, replies } = yield* this.#trials.run(
        { ...race, needsNewUsers: true, startsLate: true },
        { order: [at, at], isConcurrent: false },
      );
      if (maySendMore && replies[0]?.outcome === 'refused')
        throw new NotTried('the step is refused');
      const sentBy = (request: number): Executed[] =>
        statements.filter((one) => one.request === request);
      return [sentBy(0), sentBy(1)];
    } catch (thrown) {
      if (thrown instanceof NotTried && !maySendMore) return [[], []];
      throw thrown;
    }
  }

  /** Changes the settings of a race until it can be tried. Throws NotTried if none helps. */
  *#tryInEachWay(given: Race, { order }: RacePlan, supplies: Supplies): Phase<Tried> {
    const options = {
      // The number of an order changes with the service and with seedraft, so all are tried.
      maxOrders: order === undefined ? (this.#given.options.orders ?? DEFAULT_ORDERS) : Infinity,
      allow: this.#exemptions.allow,
      reported: this.#report.findings.flatMap(({ allowEntries }) => allowEntries),
    };
    let race = given;
    let refills = 0;
    const refill = function* (): Phase<boolean> {
      if (race.kind === 'last' || refills === MAX_REFILLS) return false;
      if (!(yield* supplies.refill(race, refills > 0))) return false;
      refills += 1;
      return true;
    };
    for (;;) {
      try {
        // Each attempt has a race object of its own, and so begins with a new user.
        const tried = yield* new RaceAttempt(this.#trials, { ...race }, options).run();
        if (race.hasJob && race.kind === 'twice') this.#withJob.add(stepKey(race.steps[0]!));
        // If something ran out during the trials, they may have passed or differed because of that.
        if (tried.wasRefused && (yield* refill())) continue;
        if (race.needsNewUsers && !given.needsNewUsers && tried.failed === null)
          this.#report.withNewUsers.add(`"${raceName(race)}"`);
        return tried;
      } catch (thrown) {
        const isFinal = thrown instanceof ChangesNothing || thrown instanceof Independent;
        if (!(thrown instanceof NotTried) || isFinal) throw thrown;
        if (thrown instanceof NeedsChange && !race[thrown.setting])
          race = { ...race, [thrown.setting]: true, suspicion: thrown.suspicion ?? race.suspicion };
        else if (this.#trials.wasRestored) race = { ...race, needsNewUsers: true };
        else if (yield* refill()) race = { ...race, needsNewUsers: given.needsNewUsers === true };
        else if (race.kind === 'users' && !race.isApart) race = { ...given, isApart: true };
        else throw thrown;
      }
    }
  }

  report(): RaceReport {
    const steps = this.#steps.map(({ step }) => step);
    return this.#report.summary(steps.filter((one) => this.#isSelected(one)));
  }
}
