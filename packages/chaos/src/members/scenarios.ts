/** The scenarios of `seedraft fuzz members`. */
import {
  ANY_MACHINE,
  CUT_OFF,
  DEMOTIONS,
  IMPORTS,
  JOBS_PORT,
  MISCOUNT,
  MIXED,
  OTHER_CLUSTERS,
  PEER_PORTS,
  PIPELINING,
  PORTS,
  ROLLOUT,
  STOPS,
  TIMED_RUNS,
  WRONG_ID,
} from './ports.ts';

type Scenarios = readonly { readonly name: string; readonly [key: string]: unknown }[];

const BRIEF = { clients: 2, rate: 20, for: '2500ms' };
const LIGHT = { clients: 1, rate: 10, for: '2500ms' };

const SPARSE = { clients: 1, rate: 5 };

/** Restarts the members in turn. With tables, none keeps the first version. */
const DEPLOYMENT = ['1100ms', '1700ms', '2300ms'].map((at, position) => ({
  at,
  own: 'SIGTERM',
  target: `n${position + 1}`,
  for: '50ms..500ms',
}));
const DEPLOYING = { clients: 2, rate: 10, for: '3s' };

/** Every seed runs these. */
export const SHORT_SCENARIOS: Scenarios = [
  { name: MIXED, swarm: 'all', workload: { clients: 2, rate: 30, for: '2500ms' } },
  {
    name: 'restarts',
    swarm: ['process', 'disk', 'clock'],
    workload: BRIEF,
    faults: [{ at: '1ms..2s', own: 'SIGTERM', target: 'random', for: '50ms..500ms' }],
  },
  { name: 'cuts', swarm: ['network', 'partition', 'clients'], workload: BRIEF },
  {
    name: 'joins',
    swarm: ['process', 'partition'],
    workload: LIGHT,
    faults: [
      { at: '700ms..900ms', wipe: 'n3', rejoin: '1ms..100ms' },
      { at: '900ms..1500ms', wipe: 'n3', rejoin: '1ms..100ms' },
      { at: '1500ms..2400ms', wipe: 'random', rejoin: '1ms..500ms' },
    ],
  },
  {
    name: 'promotions',
    workload: { ...LIGHT, for: '2s' },
    // The entry that promotes the joiner may reach only the joiner, and then be overwritten.
    faults: [
      { at: '900ms', wipe: 'n3', rejoin: '1ms' },
      { at: '950ms..1150ms', partition: { groups: [['n1'], ['n2']] }, for: '200ms..400ms' },
      { at: '900ms', crash: 'leader', when: 'joint', disk: 'dropped', restart: '1ms..300ms' },
      { at: '1100ms..1400ms', crash: 'n3', restart: '1ms..1s' },
    ],
  },
  {
    name: DEMOTIONS,
    swarm: ['partition'],
    workload: LIGHT,
    // A wipe that comes before the first election does not strike, so a first member is demoted.
    faults: [
      { at: '100ms..1200ms', wipe: 'n3', rejoin: '1ms..100ms' },
      { at: '1500ms..2400ms', crash: 'n3', restart: '1ms..300ms' },
    ],
  },
  { name: ANY_MACHINE, swarm: 'all', workload: DEPLOYING, faults: DEPLOYMENT },
  {
    name: STOPS,
    workload: DEPLOYING,
    faults: [
      { at: '500ms..800ms', own: 'SIGTERM', target: 'leader', for: '50ms..300ms' },
      ...DEPLOYMENT,
    ],
  },
  {
    name: MISCOUNT,
    // After a long outage the other two dispute. After a short one the third voter decides at once.
    workload: { ...SPARSE, rate: 2, for: '20s' },
    faults: [{ at: '1200ms..1500ms', crash: 'n3', restart: '1s..18s' }],
  },
  { name: ROLLOUT, workload: { ...SPARSE, for: '4s' } },
  {
    name: WRONG_ID,
    workload: { ...SPARSE, for: '6500ms' },
    faults: [{ at: '1s..1300ms', crash: 'random', restart: '5s' }],
  },
  {
    name: CUT_OFF,
    workload: { ...SPARSE, clients: 3, for: '6500ms' },
    faults: [{ at: '1s..1300ms', partition: { shape: 'isolate', target: 'random' }, for: '5s' }],
  },
];

/** Resets that reach only one end, while the other goes on believing in the connection. */
const HALF_OPEN = [2000, 4500, 7000, 7400].flatMap((at, round) =>
  [PEER_PORTS[0], JOBS_PORT, PORTS.native].map((port) => ({
    at: `${at}ms`,
    'connection-reset': 'random',
    port,
    side: round % 2 === 0 ? 'server' : 'client',
    for: '3s',
  })),
);

/** These reach long outages, large values and slow links, and cost ten times as much. */
export const LONG_SCENARIOS: Scenarios = [
  {
    name: 'apart',
    workload: { clients: 3, rate: 10, for: '28s' },
    faults: [
      { at: '2s', crash: 'n3', restart: '500ms' },
      { at: '1ms', own: 'SIGHUP', target: 'all' },
      // Clients take their locks at the start, so a fixed time would always fall at the same point
      // between two renewals.
      { at: '3s..5s', partition: { groups: [['n1'], ['n2'], ['n3']] }, for: '3s' },
      // One direction fails first, with no acknowledgement on its way that TCP's keepalive could
      // repeat. Only the members themselves can then revive the connection in time.
      { at: '10s', partition: { from: 'n1' }, for: '1s' },
      { at: '10500ms', partition: { from: 'n2' }, for: '500ms' },
      { at: '11s', partition: { groups: [['n1'], ['n2'], ['n3']] }, for: '17s' },
    ],
  },
  {
    name: 'half-open',
    workload: { clients: 3, rate: 10, for: '10500ms' },
    faults: [{ at: '500ms', crash: 'n2', disk: 'kept', restart: '500ms' }, ...HALF_OPEN],
  },
  ...Object.entries(TIMED_RUNS).map(([name, { lasts }]) => ({
    name,
    workload: { clients: 1, rate: 5, for: `${lasts}ms` },
    liveness: false,
  })),
  {
    name: PIPELINING,
    // The network is much faster than the disk, so that the client can inspect the leader's log
    // while the leader is still busy with a disk write.
    network: { latency: '200us' },
    disk: { fsync: '8ms' },
    workload: { clients: 1, rate: 30, for: '5s' },
    faults: [{ at: '3s', crash: 'random', restart: '500ms' }],
    liveness: false,
  },
  { name: OTHER_CLUSTERS, workload: { clients: 1, rate: 5, for: '35s' }, liveness: false },
  { name: 'members', swarm: 'all', workload: { clients: 6, rate: 60, for: '20s' } },
  {
    name: 'hanging-name',
    workload: { clients: 1, rate: 5, for: '14s' },
    // The name of a dead member hangs as under the defaults of resolv.conf, while another restarts.
    faults: [
      { at: '1s', crash: 'n1', restart: '13s' },
      { at: '1s', 'dns-slow': 'n1', delay: '10s', for: '13s' },
      { at: '1s', 'dns-failure': 'n1', for: '13s' },
      { at: '6s..12s', crash: 'n2', restart: '1ms..500ms' },
    ],
  },
  { name: IMPORTS, workload: { clients: 1, rate: 1, for: '35s' }, liveness: false },
];
