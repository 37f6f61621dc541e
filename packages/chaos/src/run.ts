/**
 * One run against real processes: start, inject faults under load, heal, converge, read everything
 * back, and check. Whatever happens, every process that it started has exited when it returns.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { NetworkKnobs, Plan } from '../../../sim/src/index.ts';
import { type ChaosApi, STORES, sharedKey } from './apis.ts';
import { type CheckResult, checkRun, type Evidence } from './check.ts';
import { ChaosCluster } from './cluster.ts';
import { CommittedLog } from './committed-log.ts';
import { type Convergence, converge, NOT_CONVERGED, readBack } from './converge.ts';
import type { ChaosFolder } from './folder.ts';
import { ruleOf } from './link-rules.ts';
import { type LockCounts, Lockers } from './lockers.ts';
import { type ChaosMachine, fileForMembers, MachineClients, NO_OUTSIDE } from './machine.ts';
import { Nemesis } from './nemesis.ts';
import { Operator } from './operator.ts';
import { type Counts, HistoryRecorder } from './recorder.ts';
import { SlowCallers, type SlowCalls } from './slow-callers.ts';
import { Workload } from './workload.ts';
import { ChaosWorld } from './world.ts';

export interface ChaosProgress {
  readonly seconds: number;
  readonly operations: number;
  readonly ok: number;
  readonly faults: number;
  readonly kills: number;
  readonly elections: number;
}

export interface ChaosOptions {
  readonly plan: Plan;
  /** Latency and loss that apply to all links for the whole run. */
  readonly network: Partial<NetworkKnobs>;
  readonly folder: ChaosFolder;
  /** The protocols of the clients; there are at least as many clients as protocols. */
  readonly apis: readonly ChaosApi[];
  /**
   * The client of each protocol. Tests replace it with one that returns false results, which must
   * be detected.
   */
  readonly stores?: typeof STORES;
  /** Default: the key-value store. */
  readonly machine?: ChaosMachine | undefined;
  /** They need a machine with tables. */
  readonly hasSlowCallers?: boolean;
  /** If set, a run in which no fault strikes does not pass. */
  readonly needsFaults?: boolean;
  readonly signal: AbortSignal;
  readonly onEvent: (line: string) => void;
  readonly onProgress: (progress: ChaosProgress) => void;
}

export interface ChaosResult extends CheckResult, Omit<ChaosProgress, 'faults'>, Readonly<Counts> {
  /** Operations per second in the phase with faults. */
  readonly rate: number;
  readonly members: number;
  readonly apis: Readonly<Partial<Record<ChaosApi, Counts>>>;
  readonly faults: Readonly<Record<string, number>>;
  readonly missed: number;
  readonly locks: LockCounts;
  readonly slowCalls?: SlowCalls;
  readonly convergence: Convergence;
  readonly story: readonly string[];
}

/**
 * Timeout for recovery after healing, in ms. It allows for restarts, elections, snapshots and a
 * replacement on a busy machine.
 */
const RECOVERY_TIMEOUT_MS = 60_000;
const PROGRESS_MS = 250;
const POLL_MS = 20;

export async function runChaos(options: ChaosOptions): Promise<ChaosResult> {
  const {
    plan,
    network,
    folder,
    signal,
    apis,
    machine,
    stores = STORES,
    hasSlowCallers = false,
  } = options;
  const began = performance.now();
  const secondsSince = (from: number): number => (performance.now() - from) / 1000;
  const story: string[] = [];
  const log = (message: string): void => {
    const line = `t=${secondsSince(began).toFixed(3)} s  ${message}`;
    story.push(line);
    options.onEvent(line);
  };

  const { data, logs } = folder;
  const file = machine && fileForMembers(machine, folder.path, hasSlowCallers);
  const cluster = await ChaosCluster.plan({ plan, apis, machine: file, data, logs, log });
  // No paused process may remain, even if this process crashes.
  const killAll = (): void => cluster.killAll();
  process.once('exit', killAll);

  // The first stops the clients' requests, the second the operator.
  const [stopClients, stopOperator] = [new AbortController(), new AbortController()];
  const stopFollowing = new AbortController();
  let timer: NodeJS.Timeout | undefined;
  try {
    await Promise.race([cluster.start(), aborted(signal)]);
    log(`${plan.members.length} members run`);
    await firstElection(cluster, signal);
    cluster.rules.add(null, null, ruleOf(network));

    const recorder = new HistoryRecorder();
    const clients = machine && new MachineClients(machine, plan, recorder);
    const operator = new Operator(cluster, stopOperator.signal, log);
    const workload = new Workload({
      plan,
      recorder,
      apis,
      stores,
      machine: clients,
      signal: stopClients.signal,
      endpoints: (api) => cluster.endpointsOf(api),
    });
    const nemesis = new Nemesis(new ChaosWorld({ plan, cluster, operator, workload, log }), log);
    const progress = (): ChaosProgress => ({
      seconds: secondsSince(began),
      operations: recorder.operations,
      ok: recorder.counts.ok,
      faults: [...nemesis.counts.values()].reduce((sum, count) => sum + count, 0),
      kills: cluster.kills,
      elections: cluster.elections.size,
    });
    timer = setInterval(() => options.onProgress(progress()), PROGRESS_MS);

    workload.start();
    const lockers = new Lockers(() => cluster.endpointsOf('native'), stopClients.signal);
    const locking = machine === undefined ? lockers.run() : Promise.resolve();
    // It is awaited below; until then its error must not count as unhandled.
    locking.catch(() => {});
    const slow = new SlowCallers();
    const slowing = hasSlowCallers
      ? slow.run(() => cluster.endpoints, stopClients.signal, stopOperator.signal)
      : Promise.resolve();
    slowing.catch(() => {});
    const committed = new CommittedLog();
    const following = machine && committed.follow(cluster, stopFollowing.signal);
    following?.catch(() => {});
    const from = performance.now();
    const endsEarly = AbortSignal.any([signal, cluster.failed]);
    await nemesis.run(endsEarly);
    const rate = recorder.operations / secondsSince(from);
    stopClients.abort();

    const finalReads = async (): Promise<Evidence['readBack']> => {
      if (clients === undefined) return readBack(cluster, recorder, sharedKeys(plan, apis));
      return (await clients.readBack(cluster.endpoints)) ? new Map() : null;
    };
    let convergence = NOT_CONVERGED;
    let found: Evidence['readBack'] = null;
    if (cluster.failed.aborted) log('the run ends early, because too many members keep failing');
    if (endsEarly.aborted) nemesis.stop();
    else {
      nemesis.heal();
      log('everything is healed');
      const callers = [workload.finished(), locking, Promise.race([slowing, aborted(signal)])];
      await Promise.race([Promise.all(callers), aborted(cluster.failed)]);
      convergence = await converge(cluster, operator, RECOVERY_TIMEOUT_MS, signal);
      log(convergence.message);
      if (!endsEarly.aborted) found = await finalReads();
    }

    stopFollowing.abort();
    await following;
    if (machine !== undefined) {
      await cluster.refresh();
      await committed.catchUp(cluster);
    }

    const { events, acknowledged, byApi, unexpected } = recorder;
    if (machine === undefined) folder.writeHistory(events);
    else folder.writeEvents('history', events);
    const checked = checkRun({
      events,
      machine: machine &&
        clients && { system: machine.system, requests: clients.requests, log: committed },
      acknowledged,
      readBack: found,
      convergence,
      findings: [...cluster.findings, ...unexpected, ...lockers.findings, ...slow.findings],
      answered: new Map([...byApi].map(([api, { ok }]) => [api, ok])),
      lacksFaults:
        options.needsFaults === true &&
        progress().faults + slow.counts.finished + slow.counts.stopped === 0,
      isInterrupted: signal.aborted,
    });
    return {
      ...checked,
      ...(machine?.hasOutside && {
        checked: checked.checked === undefined ? NO_OUTSIDE : `${checked.checked}. ${NO_OUTSIDE}`,
      }),
      ...progress(),
      ...recorder.counts,
      rate,
      members: plan.members.length,
      apis: Object.fromEntries(byApi),
      faults: Object.fromEntries(nemesis.counts),
      missed: nemesis.missed,
      locks: lockers.counts,
      ...(hasSlowCallers && { slowCalls: slow.counts }),
      convergence,
      story,
    };
  } finally {
    clearInterval(timer);
    stopClients.abort();
    stopOperator.abort();
    stopFollowing.abort();
    await cluster.stop();
    process.off('exit', killAll);
  }
}

/**
 * Waits for the first leader. On a busy machine a short run could otherwise end, or kill a
 * majority, before any operation can be answered.
 */
async function firstElection(cluster: ChaosCluster, signal: AbortSignal): Promise<void> {
  const deadline = performance.now() + RECOVERY_TIMEOUT_MS;
  while (cluster.leader === null && performance.now() < deadline) {
    if (signal.aborted || cluster.findings.length > 0) return;
    await sleep(POLL_MS);
  }
}

function sharedKeys({ workload: { kind, keys } }: Plan, apis: readonly ChaosApi[]): string[] {
  const indexes = Array.from({ length: kind === 'kv' ? keys : 1 }, (_, at) => at);
  return apis.flatMap((api) => indexes.map((at) => sharedKey(api, at)));
}

function aborted(signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    if (signal.aborted) resolve();
    else signal.addEventListener('abort', () => resolve(), { once: true });
  });
}
