/**
 * The phases of a run that depend on how programs start: the wait until they are ready, the
 * workload with its faults, and the wait until they have come up again.
 */
import {
  EventKind,
  type Micros,
  msg,
  type Phase,
  Violation,
  type Wait,
} from '../../../../sim/src/index.ts';
import type { ClientIterations } from './client-iterations.ts';
import { describeLosses } from './disk-advice.ts';
import type { ProgramNemesis } from './nemesis.ts';
import type { SeenRun } from './seen.ts';
import { LISTENS_WITHIN, type Startup } from './startup.ts';
import type { ProgramWorld } from './world.ts';

export const ALIVE = 'ALIVE';

/** The time that a program has to meet its option `ready`. */
const READY_WITHIN: Micros = 300_000_000;
/** A program is broken if it fails so often without a fault, although all others are ready. */
const MAX_FAILED_STARTS = 3;
/** The time that a program has to come up after the faults, besides that of one start. */
const UP_WITHIN: Micros = 60_000_000;
/** How much longer than its first start a later one is waited for. */
const START_MARGIN: Micros = 5_000_000;
/** How often conditions are checked that the passing of time alone can meet. */
const STEP: Micros = 50_000;

const LOAD_AFTER_RESTART: Micros = 400_000;

/** With `workload.backoff`: the part of an outage that clients and faults meet at full rate. */
const FULL_RATE: Micros = 200_000;
/** After that, they slow down by this factor, or by more, so that a start counts as `FULL_RATE`. */
const BACKOFF = 10;

/** While clients wait for an operation to succeed, they halve their rate at this interval. */
const SLOWER_AFTER: Micros = 500_000;

/** Returns true if `isStopped` has ended the wait. */
export function* awaitReadiness(
  world: ProgramWorld,
  startups: readonly Startup[],
  isStopped: Wait['isMet'],
): Phase<boolean> {
  const isMet = (): boolean => isStopped?.() || !startups.some(({ isAwaited }) => isAwaited);
  const failuresOf = (all: readonly Startup[]): number =>
    Math.min(...all.map(({ failures }) => failures));
  // A program may fail as long as it needs another that is still starting.
  let excused = 0;
  while (!(yield { until: world.now + STEP, isMet })) {
    const awaited = startups.filter(({ isAwaited }) => isAwaited);
    const failing = awaited.filter(({ failure }) => failure !== null);
    const isLate = world.now >= READY_WITHIN;
    if (failing.length < awaited.length)
      excused = Math.max(0, ...failing.map((one) => one.failures));
    if (failing.length > 0 && (isLate || failuresOf(failing) >= excused + MAX_FAILED_STARTS)) {
      const { host, failure, thrown } = failing[0]!;
      const message = msg`${host} fails at every start: ${failure!}`;
      throw Object.assign(new Violation(ALIVE, message), { cause: thrown });
    }
    if (isLate) {
      throw new Violation(
        ALIVE,
        msg`${awaited[0]!.host} is not ready after ${READY_WITHIN / 1e6} s. Check that its option ready in the config names the right port, path or log line`,
      );
    }
  }
  return isStopped?.() === true;
}

/** Tells how to avoid the wait for programs that have not listened. */
export function readinessWarnings(startups: readonly Startup[]): readonly string[] {
  const names = startups
    .filter(({ wasAwaitedInVain }) => wasAwaitedInVain)
    .map(({ host }) => host.programName);
  return [...new Set(names)].map(
    (name) =>
      `${name} did not listen within ${LISTENS_WITHIN / 1e6} s, so clients and faults began only after that wait. Give program() the option ready: false if it never listens, or ready: { port: 80 } if it needs longer.`,
  );
}

/** For a config without a client: names the services that nobody has used. */
export function idleWarnings(startups: readonly Startup[]): readonly string[] {
  const names = (all: readonly Startup[]): string[] => all.map(({ host }) => host.programName);
  const used = names(startups.filter(({ hasAccepted }) => hasAccepted));
  return [
    ...new Set(
      names(
        startups.filter(({ serves, host }) => serves && (host.tcp.listens() || host.udp.listens())),
      ),
    ),
  ]
    .filter((name) => !used.includes(name))
    .map(
      (name) =>
        `${name} listens, but nothing connected to it. To test its requests, add client: './client.ts' to the config.`,
    );
}

export interface Workload {
  readonly world: ProgramWorld;
  readonly startups: readonly Startup[];
  readonly seen: SeenRun;
  readonly nemesis: ProgramNemesis;
  readonly iterations: ClientIterations;
}

/** Runs clients and faults for the plan's duration. Returns true if `isStopped` has ended that. */
export function* runWorkload(parts: Workload, isStopped: Wait['isMet']): Phase<boolean> {
  const { world, startups, seen, nemesis, iterations } = parts;
  const { duration, faults, workload } = world.plan;
  const { warmUp = 0, timeScale = 1 } = workload;
  if (warmUp > 0 && workload.clients > 0) {
    yield* awaitClients(parts, world.now + warmUp, () => isStopped?.() || seen.successes > 0);
    if (isStopped?.()) return true;
    seen.endWarmUp();
    world.reportFault('ready', 'the warm-up is over; faults begin');
  }
  // `timeScale` makes faults and the run last longer, for programs with long timeouts. Clients slow
  // down by only half that factor, which doubles the number of operations. More are needed because
  // only operations that run after a timeout has expired can show its effects.
  iterations.slowDown(Math.max(1, timeScale / 2));
  if (workload.backoff !== true || startups.length === 0) {
    nemesis.schedule();
    return yield { until: world.now + duration, isMet: isStopped };
  }

  let workedAt = world.now;
  for (let from = 0; from < duration;) {
    const slowest = slowestOutage(startups);
    if (slowest === null) workedAt = world.now;
    const factor =
      world.now - workedAt > FULL_RATE ? Math.max(BACKOFF, Math.ceil(slowest! / FULL_RATE)) : 1;
    const to = Math.min(duration, from + Math.ceil(STEP / factor));

    iterations.backOff(factor);
    for (const planned of faults)
      if (planned.at >= from && planned.at < to)
        nemesis.scheduleOne(planned, (planned.at - from) * factor);
    if (yield { until: world.now + (to - from) * factor, isMet: isStopped }) return true;
    from = to;
  }
  return false;
}

/**
 * Lets the clients run until `isMet`. They slow down to about one iteration a second, to limit the
 * number of failed writes. Each failed write may or may not have taken effect, so the
 * linearizability check has to try both cases.
 */
export function* awaitClients(
  { world, iterations }: Workload,
  until: Micros,
  isMet: () => boolean,
): Phase<boolean> {
  const slowest = Math.max(1, world.plan.workload.rate);
  for (let factor = 1; !isMet() && world.now < until; factor = Math.min(2 * factor, slowest)) {
    iterations.backOff(factor);
    yield { until: Math.min(until, world.now + SLOWER_AFTER), isMet };
  }
  iterations.backOff(1);
  return isMet();
}

/** The longest start among the services that have no ready instance. Null if there is none. */
function slowestOutage(startups: readonly Startup[]): Micros | null {
  const isServed = ({ host }: Startup): boolean =>
    startups.some((one) => one.isReady && one.host.programName === host.programName);
  const down = startups.filter((one) => one.serves && !one.isReady && !isServed(one));
  return down.length === 0 ? null : Math.max(...down.map(({ took }) => took!));
}

/** Waits for `timeout` after the faults. A known crash is a further fault, and extends the wait. */
export function* awaitAfterFaults(
  world: ProgramWorld,
  timeout: Micros,
  isMet: () => boolean,
): Phase<boolean> {
  for (let until = world.deadline(timeout); !(yield { until, isMet });) {
    if (world.graceEnd + timeout <= until) return false;
    until = world.graceEnd + timeout;
  }
  return true;
}

/** Waits for the services that are starting, and for all programs whose latest start has failed. */
export function* awaitRecovery(world: ProgramWorld, startups: readonly Startup[]): Phase<void> {
  const healedAt = world.deadline(0);
  const limit = UP_WITHIN + Math.max(0, ...startups.map(({ took }) => took ?? 0));
  // An instance need not listen again, as when only a leader does.
  const isStarting = ({ took, isReady }: Startup): boolean =>
    took !== null && !isReady && world.now < healedAt + took + START_MARGIN;
  const isMet = (): boolean => startups.every((one) => one.failure === null && !isStarting(one));
  while (!isMet() && world.now < healedAt + limit) yield { until: world.now + STEP, isMet };

  const failing = startups.find(({ failure }) => failure !== null);
  if (failing === undefined) return;
  const message = msg`${failing.host} still fails at every start, ${Math.round(limit / 1e6)} s after every fault was over: ${failing.failure!}${describeLosses(failing.host)}`;
  throw Object.assign(new Violation(ALIVE, message), { cause: failing.thrown });
}

/**
 * Performs the fault `rolling-restart`. Before and after each restart, it waits until the servers
 * have recovered and clients make progress. Clients then go on for a while, so that they read what
 * the member has recovered.
 */
export function* restartInTurn(
  { world, startups, nemesis, iterations }: Workload,
  awaitProgress: () => Phase<void>,
): Phase<void> {
  function* awaitHealth(): Phase<void> {
    iterations.tune(0);
    yield* awaitRecovery(world, startups);
    yield* awaitProgress();
  }

  iterations.slowDown(1);
  iterations.backOff(1);
  for (const { host, restart } of nemesis.finalRestarts) {
    yield* awaitHealth();
    if (host.driven === null) continue;
    const { boots } = host;
    world.defer(0, EventKind.Later, host.id, restart);
    yield {
      until: world.deadline(UP_WITHIN),
      isMet: () => host.boots > boots && host.driven !== null,
    };
    yield* awaitHealth();
    iterations.tune(1_000_000);
    yield { until: world.now + LOAD_AFTER_RESTART, isMet: null };
  }
}
