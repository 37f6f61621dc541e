/** Collects the findings of a search, and what it has and has not covered. */
import type { RaceFinding, RaceKind, RacePlan, RaceReport } from '../../../../../sim/src/index.ts';
import { allowedBy, CAUSES } from './exemptions.ts';
import { describeFinding } from './findings.ts';
import { severityRank } from './judge.ts';
import type { Tried } from './race.ts';
import { type ClientStep, type Race, raceName } from './trial.ts';

interface Found {
  readonly finding: RaceFinding;
  readonly rank: number;
  readonly alsoIn: Set<string>;
  /** Holds the plan of the finding, and those of the later races that it explains. */
  readonly plans: RacePlan[];
}

export class Report {
  /** Counts the concurrent schedules that were tried. */
  orders = 0;
  readonly notes = new Set<string>();
  /** Holds the quoted names of the races that have passed without restored data. */
  readonly withNewUsers = new Set<string>();
  #found: Found[] = [];
  readonly #tried: (Pick<Tried, 'orders' | 'counts'> & { readonly race: Race })[] = [];
  readonly #notTried: { readonly race: Race; readonly reason: string; readonly isGap: boolean }[] =
    [];
  readonly #masked = new Set<string>();
  #ordersLeftOut = 0;

  /** Lists the findings, the most severe first. */
  get findings(): RaceFinding[] {
    return this.#found
      .toSorted((one, other) => one.rank - other.rank)
      .map(({ finding, alsoIn }) => ({ ...finding, alsoIn: [...alsoIn] }));
  }

  /** Drops the findings that the race of this plan does not show. */
  keepOnly(plan: RacePlan): void {
    const own = this.#found.filter(({ plans }) => plans[0] === plan);
    this.#found = own.length > 0 ? own : this.#found.filter(({ plans }) => plans.includes(plan));
  }

  /** `isGap` is true if the step counts as untested without this race. */
  skip(race: Race, reason: string, isGap: boolean): void {
    this.#notTried.push({ race, reason, isGap });
  }

  /**
   * Returns the new finding, if there is one. A race that an earlier one explains is named there.
   */
  add(race: Race, plan: RacePlan, tried: Tried, end: RaceFinding['end']): RaceFinding | null {
    const { failed, subjects, orders } = tried;
    const name = raceName(race);
    this.#tried.push({ race, orders, counts: tried.counts });
    this.orders += orders;
    this.#ordersLeftOut += tried.ordersLeftOut;
    for (const path of tried.masked) this.#masked.add(path);
    for (const note of tried.notes) this.notes.add(`"${name}": ${note}`);
    if (failed === null) {
      const same = this.#found.find(({ finding }) =>
        subjects.some(allowedBy(finding.allowEntries, race)),
      );
      if (same?.finding.name !== name) same?.alsoIn.add(name);
      same?.plans.push(plan);
      return null;
    }

    const { order, trial, failure } = failed;
    const finding = {
      ...describeFinding(race, { ...plan, order }, trial, failure),
      allowEntries: race.kind === 'retry' ? [] : subjects.map((one) => `${name}: ${one}`),
      // A key without a prefix has the pattern `*`, which would ignore everything.
      ignoreEntries: subjects.some((one) => CAUSES.includes(one) || one === '*') ? [] : subjects,
      end,
    };
    this.#found.push({ finding, rank: severityRank(failure), alsoIn: new Set(), plans: [plan] });
    return finding;
  }

  /** Tells whether a step changes only what another step changes too, such as an access log. */
  #isOnlyCounted(name: string): boolean {
    const alone = this.#tried.filter(({ race }) => race.kind === 'twice');
    const own = alone.find(({ race }) => raceName(race) === name)?.counts ?? [];
    return (
      own.length > 0 &&
      alone.some(
        ({ race, counts }) => raceName(race) !== name && own.every((one) => counts.includes(one)),
      )
    );
  }

  #coverage(name: string, steps: readonly ClientStep[]): RaceReport['coverage'][number] {
    const hasStep = ({ race }: { race: Race }): boolean =>
      race.steps.some((one) => one.name === name);
    const tried = this.#tried.filter(hasStep);
    const rounds = steps.filter((one) => one.name === name);
    const refusal = rounds.every(({ error }) => error !== null) ? rounds[0]!.error : null;
    // A step that is always refused has been tested if it has raced with another step.
    const gap = this.#notTried.filter(hasStep).find(
      ({
        race: {
          kind,
          steps: [step],
        },
        isGap,
      }) => {
        if (!isGap) return false;
        // A step that succeeds only before a job has run can race with nothing but that job.
        if (tried.some(({ race }) => race.kind === 'job' && race.steps[1]?.name === name))
          return kind === 'retry';
        return step!.error === null || (refusal !== null && tried.length === 0);
      },
    );
    return {
      name,
      kinds: [...new Set(tried.map(({ race }) => race.kind))],
      orders: tried.reduce((sum, { orders }) => sum + orders, 0),
      rounds: rounds.map(({ occurrence }) => occurrence),
      refusal,
      untested:
        gap?.reason ??
        (refusal !== null && this.#isOnlyCounted(name)
          ? `the step is refused in every iteration: ${refusal}`
          : null),
    };
  }

  #wasTriedInOtherRound(skipped: Race): boolean {
    return this.#tried.some(
      ({ race }) => race.kind === skipped.kind && raceName(race) === raceName(skipped),
    );
  }

  summary(steps: readonly ClientStep[]): RaceReport {
    const names = steps.map(({ name }) => name);
    const tried: Record<RaceKind, number> = {
      twice: 0,
      pair: 0,
      users: 0,
      last: 0,
      retry: 0,
      job: 0,
    };
    for (const { race } of this.#tried) tried[race.kind] += 1;
    const notes = [...this.notes];
    if (this.withNewUsers.size > 0) {
      notes.push(
        `restoring the databases did not undo a trial of ${[...this.withNewUsers].join(', ')}, perhaps because a service crashed or keeps state in memory. So each trial used a new user, and values that differ between users were not compared`,
      );
    }
    return {
      findings: this.findings,
      steps: names,
      coverage: [...new Set(names)].map((name) => this.#coverage(name, steps)),
      tried,
      orders: this.orders,
      ordersLeftOut: this.#ordersLeftOut,
      notTried: this.#notTried.map(({ race, reason }) => ({
        kind: race.kind,
        name: raceName(race),
        reason,
        ...(this.#wasTriedInOtherRound(race) && { round: race.steps[0]!.occurrence }),
      })),
      masked: [...this.#masked].sort(),
      notes,
    };
  }
}
