/**
 * The kinds of faults under which releases are compared. The seed determines their timing and
 * severity.
 */
import type { ScenarioInput } from 'seedraft/sim';
import { LOAD_BEGINS, RUN_ENDS } from './setting.ts';

type Fault = NonNullable<ScenarioInput['faults']>[number];
/** Returns a whole number between the two, inclusive. */
type Between = (least: number, most: number) => number;

/** A scenario calls the hosts n1, n2 and so on, in the order in which the config lists them. */
const MEMBERS = ['n1', 'n2', 'n3'];
const BUSY_CLIENT = 'n4';

/**
 * The list may include a fault on a link from a member to itself. The simulator skips that fault.
 */
const linksFrom = (from: string, knobs: object): Fault[] =>
  MEMBERS.map((to) => ({ network: { from, to, ...knobs } }));
const linksInto = (to: string, knobs: object): Fault[] =>
  MEMBERS.map((from) => ({ network: { from, to, ...knobs } }));
const linksOf = (host: string, knobs: object): Fault[] => [
  ...linksFrom(host, knobs),
  ...linksInto(host, knobs),
];
const kilobits = (rate: number): object => ({ bandwidth: `${rate}kbit/s` });
const peerLinks = (knobs: object): Fault[] => MEMBERS.flatMap((from) => linksFrom(from, knobs));
const CUT = { drop: '100%' };

export const FAULTS: Readonly<Record<string, (between: Between) => readonly Fault[]>> = {
  none: () => [],
  'leader-crash': () => [{ crash: 'leader' }],
  'leader-stop': () => [{ own: 'SIGTERM', target: 'leader' }],
  'leader-hang': () => [{ hang: 'leader' }],
  'follower-crash': () => [{ crash: 'follower' }],
  'power-loss': (between) => [{ 'crash-all': { restart: `${between(500, 3000)}ms` } }],
  'leader-partition': () => linksOf('leader', CUT),
  'client-partition': () => linksOf(BUSY_CLIENT, CUT),
  'packet-loss': (between) => [{ network: { drop: `${between(2, 10)}%` } }],
  latency: (between) => [{ network: { latency: `${between(50, 150)}ms` } }],
  'high-latency': (between) => [{ network: { latency: `${between(160, 220)}ms` } }],
  'slow-uplink': (between) => linksFrom('leader', kilobits(between(600, 1000))),
  'shared-uplink': (between) => [
    ...linksFrom('leader', kilobits(between(600, 1000))),
    // A client treats a silent member differently if the round trip is below 10 ms.
    { at: 0, for: `${RUN_ENDS}ms`, network: { latency: `${between(1, 20)}ms` } },
  ],
  'slow-links': (between) => [{ network: kilobits(between(2000, 6000)) }],
  'one-importer': (between) => peerLinks(kilobits(between(1700, 2100))),
  'many-importers': (between) => peerLinks(kilobits(between(1700, 2100))),
  'too-many-imports': (between) => peerLinks(kilobits(between(600, 800))),
  'slow-client': (between) => linksOf(BUSY_CLIENT, kilobits(between(1500, 3000))),
  'slow-leader': (between) => [{ slow: 'leader', delay: `${between(5, 30)}ms` }],
  'disk-stall': (between) => [{ 'disk-stall': 'leader', stall: `${between(5, 14)}s` }],
  'disk-full': () => [{ 'disk-full': 'leader' }],
};

/** Large values cost much CPU time, so they are used only with faults that slow down the links. */
export const WITH_LARGE_VALUES = [
  'packet-loss',
  'latency',
  'high-latency',
  'slow-uplink',
  'shared-uplink',
  'slow-links',
  'slow-client',
];

/** The number of clients that share the callers of an import, by kind of fault. */
export const IMPORTERS: Readonly<Record<string, number>> = {
  'one-importer': 1,
  'many-importers': 8,
  'too-many-imports': 2,
};

/** The bytes of the buffer that the slow links share with those to clients, or 0 if none. */
export function drawBuffer(kind: string, between: Between): number {
  return kind === 'shared-uplink' ? 1024 * between(32, 128) : 0;
}

/** The faults end before the load does, so that a slow recovery counts too. */
export function drawFaults(kind: string, between: Between): Fault[] {
  const times = { at: `${between(5000, 6000)}ms`, for: `${between(12_000, 14_000)}ms` };
  // An import needs several timeouts to show whether a write starves.
  if (kind in IMPORTERS) Object.assign(times, { at: `${LOAD_BEGINS}ms`, for: '19s' });
  // A `disk-stall` fault takes its duration from `stall`, and does not accept `for`.
  const when = kind === 'disk-stall' ? { at: times.at } : times;
  return FAULTS[kind]!(between).map((fault) => ({ ...when, ...fault }));
}
