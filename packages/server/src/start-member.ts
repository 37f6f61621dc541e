/**
 * Starts a member with all its ports. `createNode`, `seedraft serve` and `seedraft compat` only
 * translate their settings into `MemberOptions`, and a refusal into their kind of error.
 */
import { KvMachine } from '../../kv/src/index.ts';
import {
  hiddenErrorLog,
  type NameRetry,
  type RunningNode,
  type StartCode,
  startNode,
} from '../../node/src/index.ts';
import type { StateMachine } from '../../replica/src/index.ts';
import { type MemberOptions, problemOf } from './member-options.ts';
import { announce } from './serve/announce.ts';
import type { ApiPortError, Apis } from './serve/apis.ts';
import { hostNamesOf } from './serve/host-names.ts';
import type { Probes } from './serve/probes.ts';

export interface Member {
  readonly ok: true;
  readonly node: RunningNode;
  readonly machine: StateMachine;
  readonly apis: Apis;
  /** The port for monitoring, if there is one. */
  readonly probes: Probes | null;
  /** Starts a node that has stopped again. The port for monitoring stays open meanwhile. */
  restart(): Promise<Member | Refusal>;
  stop(): Promise<void>;
}

/** After a refusal nothing stays open or locked. */
export interface Refusal {
  readonly ok: false;
  /** The step of `startMember` that failed. */
  readonly step: 'options' | 'monitoring' | 'node' | 'apis';
  readonly code: StartCode;
  readonly sentence: string;
  readonly cause?: unknown;
}

/**
 * Checks the options, opens the port for monitoring, starts the node, and opens the ports for other
 * protocols. Monitoring comes first, since opening a large directory or joining may take long.
 */
export async function startMember(options: MemberOptions): Promise<Member | Refusal> {
  const sentence = problemOf(options);
  if (sentence !== null) return { ok: false, step: 'options', code: 'INVALID_OPTIONS', sentence };

  const probes = await openMonitoring(options);
  if (probes !== null && 'step' in probes) return probes;

  const start = async (): Promise<Member | Refusal> => {
    let started: Member | Refusal | undefined;
    try {
      started = await startNodeAndApis(options, probes, start);
      return started;
    } finally {
      if (!started?.ok) await probes?.close();
    }
  };
  return await start();
}

async function startNodeAndApis(
  options: MemberOptions,
  probes: Probes | null,
  startAgain: Member['restart'],
): Promise<Member | Refusal> {
  const { backups } = options;
  let machine!: StateMachine;
  const started = await startNode({
    ...options,
    start: backups?.guarded(options.start, options.signal) ?? options.start,
    ...backups?.options,
    machine: () => {
      machine = options.machine ? options.machine() : new KvMachine();
      return machine;
    },
    servesHttp: (options.apis ?? []).some(({ protocol }) => protocol === 'http'),
    advertise: { ...options.advertise, ...(probes && { http: probes.address }) },
    log: (event) => {
      options.log(event);
      probes?.onEvent(event);
      backups?.onEvent(event);
    },
  });
  if (!started.ok) return { ...started, step: 'node' };
  const { node } = started;
  announce(node);

  const apis = await openApiPorts(node, machine, options);
  if ('step' in apis) {
    await node.stop();
    return apis;
  }

  // The member counts as ready only when all its ports are open.
  probes?.begin(node);
  backups?.begin(node);
  return {
    ok: true,
    node,
    machine,
    apis,
    probes,
    restart: () => apis.stop().then(startAgain),
    stop: async () => {
      // Clients get their open answers while the node still runs.
      const stopNode = (): Promise<void> => node.stopWith(() => apis.stop());
      await (backups ? backups.stop(stopNode) : stopNode());
      await probes?.close();
    },
  };
}

// Both kinds of ports are imported on demand, which saves a third of the startup time.

async function openMonitoring(options: MemberOptions): Promise<Probes | Refusal | null> {
  const { httpListen, origins = [], credentials, backups, logger } = options;
  if (!httpListen) return null;
  const { openProbes } = await import('./serve/probes.ts');
  try {
    const metrics = () => backups?.metrics ?? null;
    const probes = await openProbes(
      { ...httpListen, origins, hostNames: hostNamesOf(options) },
      credentials,
      metrics,
      nameRetry(options),
      portWarning(options),
    );
    const { address } = probes;
    logger?.info(
      { address },
      `metrics at http://${address}/metrics, status page at http://${address}/`,
    );
    return probes;
  } catch (error) {
    const { code, message } = error as ApiPortError;
    return { ok: false, step: 'monitoring', code, sentence: message };
  }
}

async function openApiPorts(
  node: RunningNode,
  machine: StateMachine,
  options: MemberOptions,
): Promise<Apis | Refusal> {
  const { apis = [], origins = [], isTlsOnly, hasTesting = false } = options;
  if (apis.length === 0) return { addresses: {}, stop: () => Promise.resolve() };

  const { credentials, logger } = options;
  const { openApis } = await import('./serve/apis.ts');
  try {
    const hostNames = hostNamesOf(options);
    const ports = { apis, origins, hostNames, isTlsOnly, hasTesting, credentials, machine };
    const hideError = hiddenErrorLog((event) => options.log({ ...event, level: 'warn' }));
    const opened = await openApis(
      node,
      { ...ports, hideError },
      portWarning(options),
      nameRetry(options),
    );
    for (const [protocol, address] of Object.entries(opened.addresses)) {
      logger?.info({ protocol, address }, `serves ${protocol} at ${address}`);
    }
    return opened;
  } catch (error) {
    const { code, message } = error as ApiPortError;
    return { ok: false, step: 'apis', code, sentence: message };
  }
}

const portWarning =
  ({ logger, log }: MemberOptions) =>
  (sentence: string): void =>
    logger ? logger.warn(sentence) : log({ type: 'ApiWarning', level: 'warn', sentence });

/** These ports wait for a host name as those of the node do. */
const nameRetry = ({ signal, log }: MemberOptions): NameRetry => ({
  signal,
  warn: (sentence) => log({ type: 'NameUnresolved', level: 'warn', sentence }),
});
