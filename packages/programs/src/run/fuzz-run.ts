/**
 * Clients work while faults strike. After the faults are healed, clients start no new iterations
 * and must finish their current ones. Then the `eventually` rules must hold. If the config has a
 * model, a few more operations run at the end to detect lost data (final-operations.ts).
 */
import {
  type HandlerCount,
  inconclusive,
  msg,
  NO_SUCCESS,
  PASS,
  type Phase,
  type RunFindings,
  type RunOutcome,
  ref,
  Violation,
  type Wait,
} from '../../../../sim/src/index.ts';
import type { ProgramsConfig } from '../define.ts';
import type { Activity } from './activity.ts';
import { unlessLimited } from './caught-limits.ts';
import type { ClientModule } from './client-iterations.ts';
import type { ClusterMembers } from './cluster-members.ts';
import { type Drivers, NO_CORE } from './drivers.ts';
import { FinalOperations } from './final-operations.ts';
import type { Host } from './host.ts';
import type { KnownCrashes } from './known-crashes.ts';
import {
  awaitAfterFaults,
  awaitRecovery,
  idleWarnings,
  restartInTurn,
  runWorkload,
  type Workload,
} from './phases.ts';
import { RuleSet, type SeenRun } from './seen.ts';

export const ANSWERED = 'ANSWERED';

/** The maximum latency of links and disks after healing, in µs. */
const HEALED_LATENCY = 5_000;
/**
 * The time that clients have to finish, in µs. A connection may take minutes to notice that its
 * peer has lost power.
 */
const DRAIN_TIMEOUT = 180_000_000;
const SETTLES_MS = 30_000;
const NOTHING_SEEN =
  "the rules had nothing to check: there is no client, and no program called operation or expose, or printed a line. Call operation or expose in a program, or add client: './client.ts' to the config";
const LATE_SUCCESS =
  'only the final operations of a run succeeded. If the programs start slowly, give the scenario workload: { warmUp: 60s }.';
const NO_RULES =
  'the config has no client and no rule, so only the built-in rules were checked, such as that no program crashes.';

interface Parts {
  readonly members: ClusterMembers;
  readonly drivers: Drivers | null;
  readonly knownCrashes: KnownCrashes;
  readonly hasClients: boolean;
}

export class FuzzRun implements Activity {
  readonly #config: ProgramsConfig;
  readonly #workload: Workload;
  readonly #seen: SeenRun;
  readonly #parts: Parts;
  readonly #final: FinalOperations;
  readonly #always: RuleSet;
  readonly #eventually: RuleSet;
  readonly #sometimes: RuleSet;
  readonly #warnings: string[] = [];
  /** Whether no operation has succeeded. */
  #isBroken = false;
  #hasCheckedEventually = false;
  #checkedOperations = 0;

  constructor(config: ProgramsConfig, workload: Workload, parts: Parts) {
    this.#config = config;
    this.#workload = workload;
    this.#seen = workload.seen;
    this.#parts = parts;
    this.#final = new FinalOperations(workload);
    this.#always = new RuleSet(config.always);
    this.#eventually = new RuleSet(config.eventually);
    this.#sometimes = new RuleSet(config.sometimes);
    if (config.client === undefined && !hasRules(config) && !config.raft)
      this.#warnings.push(NO_RULES);
  }

  get needsCauses(): boolean {
    return this.#isBroken;
  }

  addClient(host: Host, module: ClientModule): void {
    this.#workload.iterations.add(host, module);
  }

  seek(findings: RunFindings): void {
    const { knownCrashes } = this.#parts;
    knownCrashes.findings = findings;
    this.#workload.world.survives = (host, crash) => knownCrashes.admit(host, crash);
  }

  *work(isStopped: Wait['isMet']): Phase<boolean> {
    if (yield* runWorkload(this.#workload, isStopped)) return true;
    if (this.#config.client === undefined)
      this.#warnings.push(...idleWarnings(this.#workload.startups));
    return false;
  }

  onSeen(): void {
    this.#always.assertAll(this.#seen);
    this.#sometimes.note(this.#seen);
  }

  *heal(): Phase<RunOutcome> {
    const { world, seen, startups, nemesis, iterations } = this.#workload;
    if (!world.plan.liveness) {
      // No fault excuses a program that cannot start.
      if (world.plan.faults.length === 0) yield* awaitRecovery(world, startups);
      return PASS;
    }

    nemesis.healAll(HEALED_LATENCY);
    world.graceEnd = world.now + (world.plan.workload.grace ?? 0);
    const { drivers, members, hasClients } = this.#parts;
    if (drivers !== null)
      yield* restartInTurn(this.#workload, () => drivers.awaitProgress(startups));
    iterations.end();
    // The user's rules measure their recovery deadlines from this time.
    seen.healed = world.deadline(0) / 1000;
    world.reportFault('healed', 'every fault is over; clients begin no new iterations');

    yield* awaitRecovery(world, startups);
    // Start the final reads while clients are still busy, unless the user has written rules (custom
    // assertions). The linearizability check allows a read at any time, but a rule may assume that
    // the final reads come after all other operations.
    const { model, ...withoutModel } = this.#config;
    if (model !== undefined && !hasRules(withoutModel)) this.#final.beginEarly();
    if (drivers !== null) yield* drivers.awaitProgress(startups);
    if (!(yield* awaitAfterFaults(world, DRAIN_TIMEOUT, () => !iterations.areBusy))) {
      const [open] = seen.open;
      const what =
        open === undefined
          ? 'an iteration of a client has not finished'
          : msg`${open.client} still waits for ${ref.operation(open.id)} (${open.name})`;
      const message = msg`${what}, ${DRAIN_TIMEOUT / 1e6} s after every fault was over`;
      throw Object.assign(new Violation(ANSWERED, message), { operation: open?.name });
    }

    // Keep running until the grace period ends, which is the time in `seen.healed`. A user's rule
    // may look only at what happens from then on, and would otherwise check nothing.
    if (world.now < world.graceEnd && (hasRules(withoutModel) || this.#config.sometimes))
      yield { until: world.graceEnd, isMet: null };

    const { settles = SETTLES_MS, hasFailed } = this.#config;
    this.#hasCheckedEventually = true;
    let missing = this.#eventually.note(seen);
    iterations.pollAfterwards(() => missing === null);
    const isMet = (): boolean => {
      missing = this.#eventually.note(seen);
      return missing === null || hasFailed?.(missing.name, seen) === true;
    };
    const isEarly = yield* awaitAfterFaults(world, settles * 1_000, isMet);
    const when = `${isEarly ? '' : `${settles / 1000} s `}after every fault was over`;
    for (; missing !== null; missing = this.#eventually.note(seen)) {
      const broken = new Violation(missing.name, `${missing.message}, ${when}`);
      if (!this.#parts.knownCrashes.findings.mute(missing.name, broken.identity())) throw broken;
      // A rule with a count is not asked again.
      this.#eventually.counts[missing.name] = 1;
    }

    yield* members.converge();
    if (model !== undefined && hasClients) yield* this.#final.run(model);
    return PASS;
  }

  checkHistory(): RunOutcome {
    return this.#parts.knownCrashes.conclude(this.#checkEnd());
  }

  #checkEnd(): RunOutcome {
    const outcome = this.#checkOperations();
    if (outcome.verdict === 'pass' && this.#parts.drivers?.hasCores === false)
      return inconclusive(NO_CORE);
    return outcome;
  }

  #checkOperations(): RunOutcome {
    this.onSeen();
    const { others } = this.#final;
    if (others.length > 0 && !others.some((one) => this.#seen.hasSucceeded(one))) {
      if (this.#seen.successes > 0) {
        // This throws if the final operations are not linearizable.
        this.checkHistorySoFar();
        this.#warnings.push(LATE_SUCCESS);
      }
      this.#isBroken = true;
      return inconclusive(NO_SUCCESS);
    }
    if (this.#config.client === undefined && hasRules(this.#config) && this.#seen.isEmpty)
      return inconclusive(NOTHING_SEEN);
    return this.checkHistorySoFar();
  }

  checkHistorySoFar(): RunOutcome {
    const { model } = this.#config;
    if (model === undefined) return PASS;
    const history = this.#seen.history();
    this.#checkedOperations = history.length;
    return unlessLimited(
      this.#workload.world,
      this.#parts.knownCrashes.findings,
      this.#final.check(model, history),
    );
  }

  counts(): ReturnType<Activity['counts']> {
    const { drivers } = this.#parts;
    const handlers = [...(drivers?.moments() ?? []), ...this.#conditionalRules()];
    return {
      rules: {
        ...drivers?.counts(),
        ...this.#always.counts,
        ...this.#eventually.counts,
        ...(this.#config.model !== undefined && { LIN: this.#checkedOperations }),
      },
      ...(handlers.length > 0 && { handlers }),
      sometimes: this.#sometimes.counts,
      warnings: [...this.#warnings],
    };
  }

  /**
   * Counts the rules that a campaign can pass without testing them, so that its verdict names
   * those. A `sometimes` rule may never hold. No `eventually` rule is checked without `liveness`, or
   * in a run that has ended at a known finding.
   */
  #conditionalRules(): HandlerCount[] {
    const checks = Number(this.#hasCheckedEventually);
    return [
      ...Object.entries(this.#sometimes.counts).map(
        ([name, accepted]): HandlerCount => ({ kind: 'moment', name, accepted, rejected: 0 }),
      ),
      ...Object.keys(this.#eventually.counts).map(
        (name): HandlerCount => ({ kind: 'rule', name, accepted: checks, rejected: 0 }),
      ),
    ];
  }
}

function hasRules({ always, eventually, model }: ProgramsConfig): boolean {
  return model !== undefined || Object.keys({ ...always, ...eventually }).length > 0;
}
