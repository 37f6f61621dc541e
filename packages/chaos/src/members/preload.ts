/**
 * Runs in the process of each `seedraft serve`. It adds a member of a second cluster, with tables,
 * which thus meets the same faults. And it shows the checks what both members believe, beside the
 * sockets that the machine really has.
 */
import type { EventEmitter } from 'node:events';
import { hostname } from 'node:os';
import type { NetworkKnobs } from '../../../../sim/src/index.ts';
import type { HeldSocket } from '../../../programs/src/index.ts';
import type { StateMachine } from '../../../replica/src/index.ts';
import { createNode, NODE_STARTED, type NodeHandle } from '../../../server/src/index.ts';
import { jobs } from './jobs.ts';
import { serveCalls } from './json-calls.ts';
import { isMiscounter, MACHINES } from './machines.ts';
import {
  CONTROL_PORT,
  isPlain,
  isTimed,
  JOBS_CLIENT_PORT,
  JOBS_HTTP_PORT,
  JOBS_PORT,
  MEMBERS,
  STATE_CACHE,
} from './ports.ts';
import { SPARE_CALLS } from './spare-members.ts';

declare const MACHINE: {
  sockets(): HeldSocket[];
  stepDate(ms: number): void;
  writtenBytes(): number;
  /** Crashes the machine, and starts it with an empty disk after this many ms. */
  wipe(ms: number): void;
  tuneLinks(hosts: readonly string[], knobs: Partial<NetworkKnobs>): void;
};

type Node = Pick<NodeHandle, 'status' | 'metrics' | 'stopped' | 'request'>;
export type ClusterName = 'store' | 'jobs';

export interface Inspection {
  readonly status: ReturnType<Node['status']>;
  readonly metrics: Awaited<ReturnType<Node['metrics']>>;
  readonly sockets: readonly HeldSocket[];
  /** The setting for the entries between two snapshots. */
  readonly snapshotEntries: number;
}

interface LinkLimit {
  readonly hosts: readonly string[];
  readonly bandwidth: number;
  readonly queueBytes: number;
  /** In ms. */
  readonly roundTrip: number;
}

export interface Observation {
  readonly term: number;
  /** How many clients were disconnected because they did not read their replies. */
  readonly slowClients: number;
  /** The bytes that all hosts together have written to their connections. */
  readonly writtenBytes: number;
}

/** The user's machine that `serve` runs, if any. */
let served: StateMachine | undefined;
const snapshotEntries = Number(process.env.SEEDRAFT_SNAPSHOT_ENTRIES);

async function startJobs(store: Node) {
  // This turns off the time limit of handlers, which uses real time.
  process.env.SEEDRAFT_SIMULATION = '1';

  const all = MEMBERS.map((name, at) => ({
    id: at + 1,
    address: `${name}:${JOBS_PORT}`,
    clientAddress: `${name}:${JOBS_CLIENT_PORT}`,
  }));
  const self = all[MEMBERS.indexOf(hostname())]!;
  const node = await createNode({
    ...self,
    peers: all.filter((one) => one !== self),
    cluster: 'jobs',
    data: '/jobs',
    machine: jobs,
    afterHardStop: 'continue',
    insecure: true,
    stateCacheBytes: STATE_CACHE,
    apis: { http: `${hostname()}:${JOBS_HTTP_PORT}` },
    ...(!isTimed(process.env.SCENARIO) && {
      config: { heartbeatInterval: 200, electionTimeoutMin: 600, electionTimeoutMax: 1200 },
      snapshot: { ...(snapshotEntries > 0 && { everyEntries: snapshotEntries }), keep: 5 },
    }),
  });

  let isStopping = false;
  void store.stopped.then(() => {
    isStopping = true;
    return node.stop();
  });
  void node.stopped.then((reason) => isStopping || exit(JSON.stringify(reason)));

  return node;
}

async function accompany(store: Node): Promise<void> {
  // The simulator aims its faults at the node that was announced last.
  process.removeAllListeners(NODE_STARTED);
  // The operator replaces a member that has stopped with good reason. Any other stop is a failure.
  if (isMiscounter)
    void store.stopped.then(({ code }) => code === 'STATE_DIVERGED' && MACHINE.wipe(100));
  const node = isPlain(process.env.SCENARIO) ? null : await startJobs(store);

  const nodes: Record<ClusterName, Node> = { store, jobs: node! };
  const live = { results: 0, open: [] as readonly string[] };
  serveCalls(CONTROL_PORT, {
    ...SPARE_CALLS,
    inspect: async (name: ClusterName): Promise<Inspection> => ({
      metrics: await nodes[name].metrics(),
      status: nodes[name].status(),
      sockets: MACHINE.sockets(),
      snapshotEntries,
    }),
    transfer: ([name, target]: [ClusterName, number]) =>
      nodes[name].request({ type: 'TransferLeadership', target }),
    add: (id: string) => node!.commands.add(id),
    date: () => {
      const machine = (node?.stateMachine as StateMachine | undefined) ?? served;
      return Math.max(Date.now(), machine?.evaluation?.head().date ?? 0);
    },
    advanceDate: (to: number) => MACHINE.stepDate(Math.max(0, to - Date.now())),
    live: () => live,
    wipe: (ms: number) => MACHINE.wipe(ms),
    limitLinks: ({ hosts, roundTrip, ...limits }: LinkLimit) => {
      const mean = roundTrip * 500;
      MACHINE.tuneLinks(hosts, {
        ...limits,
        latency: { distribution: 'uniform', minimum: mean, mean },
      });
    },
    observe: async (name: ClusterName): Promise<Observation> => ({
      slowClients: (await nodes[name].metrics()).transport.clients.slowClients,
      term: nodes[name].status({ digest: false }).term,
      writtenBytes: MACHINE.writtenBytes(),
    }),
  });
  for await (const open of node?.live.open() ?? [])
    Object.assign(live, { results: live.results + 1, open });
}

/** `serve` gets its `--machine` from here, since a run of this campaign has no project. */
export const importMachine = (name: keyof typeof MACHINES) => (): unknown => {
  served = (name === 'class' ? new MACHINES.class() : MACHINES[name]()) as StateMachine;
  return served;
};

/** The simulator accepts this end only after a fault of the disk. */
function exit(reason: unknown): never {
  console.error(`the member with tables has stopped: ${reason}`);
  process.exit(1);
}

(process as EventEmitter).once(NODE_STARTED, (store: Node) => {
  accompany(store).catch(exit);
});
