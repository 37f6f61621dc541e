/**
 * Every campaign of `npm run soak`. A campaign is code that the tests also run, with more seeds,
 * time or data.
 */
import { randomInt } from 'node:crypto';

export interface Campaign {
  readonly title: string;
  /** The program, relative to the repository, and the arguments of both sizes. */
  readonly command: string;
  /** The arguments of the full size, where the program's defaults are not that. */
  readonly full?: string;
  /**
   * The arguments of the smallest size that still does and checks the work, or the reason why no
   * test runs the campaign. No bound on real time may decide a smoke run.
   */
  readonly smoke: string | { readonly none: 'installs from the registry' | 'is the test suite' };
  /**
   * Names a test or a page of the manual that already fuzzes the same config. If this is set, the
   * tests skip the smoke run.
   */
  readonly provenBy?: string;
}

const SEEDRAFT = 'packages/seedraft/bin/seedraft.js';
const FUZZ = `${SEEDRAFT} fuzz`;
const VITEST = 'node_modules/vitest/vitest.mjs run -c .config/vitest.config.ts';
const ONE_SEED = '--seeds 1 --workers 1';
const SMOKE_SCENARIO = 'test/soak/smoke-scenario.yaml';
const SMOKE_SWARM = 'test/soak/smoke-swarm.yaml';
const SHORT_SWARM = `${SMOKE_SWARM} ${ONE_SEED}`;
const FRESH_SEEDS = `--root ${randomInt(2 ** 31)}`;
const INSTALLS = { none: 'installs from the registry' } as const;

export const PROPERTY_SEED = process.env.SEEDRAFT_PROPERTIES ?? `${randomInt(2, 2 ** 31)}`;

const program = (name: string): string => `test/dist/soak/${name}.js`;

const example = (name: string): Campaign => ({
  title: `the example ${name}`,
  command: `${FUZZ} --config examples/${name}/seedraft.config.ts`,
  full: '--seeds 100',
  smoke: ONE_SEED,
});

export const CAMPAIGNS: Readonly<Record<string, Campaign>> = {
  swarm: {
    title: 'random clusters, loads and faults',
    command: `${FUZZ} swarm`,
    full: '--seeds 10000',
    smoke: ONE_SEED,
  },
  bare: {
    title: 'about one CPU hour of bare cores, without a false alarm',
    command: `${FUZZ} bare`,
    full: `--seeds 8000 ${FRESH_SEEDS}`,
    smoke: ONE_SEED,
  },
  steady: {
    title: 'temporary states under a steady load: each is held, and none lasts',
    command: program('steady'),
    smoke: '--seeds 8 --root smoke',
  },
  classes: {
    title: 'classes without a digest: no sound member stops, and diverged ones do',
    command: program('classes'),
    smoke: '--seeds 10 --root smoke',
  },
  scenarios: {
    title: 'every shipped scenario, including the regressions',
    command: FUZZ,
    full: '--seeds 20',
    smoke: `paper/figure-8 ${ONE_SEED}`,
  },
  counter: example('counter'),
  driver: { ...example('driver'), full: '--seeds 1000' },
  'job-queue': { ...example('job-queue'), provenBy: 'examples/job-queue/job-queue.test.ts' },
  'multi-paxos': {
    ...example('multi-paxos'),
    full: '--seeds 1000',
    provenBy: 'examples/multi-paxos/README.md',
  },
  'paxos-mistakes': {
    title: 'eight mistakes in examples/multi-paxos, each found and shrunk',
    command: program('paxos'),
    smoke: '--only durable',
  },
  'correct-protocols': {
    title: 'correct protocols under the default swarm, without a false alarm',
    command: program('correct-protocols'),
    smoke: '--only lease --runs 50 --root smoke',
  },
  'two-phase-commit': {
    ...example('two-phase-commit'),
    provenBy: 'test/examples/examples.system.test.ts',
  },
  tests: {
    title: `all tests, with SEEDRAFT_PROPERTIES=${PROPERTY_SEED}`,
    command: `${VITEST} --project=!ci --project=!smoke`,
    smoke: { none: 'is the test suite' },
  },
  smoke: {
    title: 'campaigns and benchmarks at their smallest size',
    command: `${VITEST} --project=smoke`,
    smoke: { none: 'is the test suite' },
  },
  newest: {
    title: 'the packed package with the newest test tools',
    command: 'scripts/packing.mjs --with vitest@latest fast-check@latest typescript@latest',
    smoke: INSTALLS,
  },
  'test-tools': {
    title: 'a failing test and its replay on the oldest and newest Vitest and fast-check',
    command: program('test-tools'),
    smoke: '--installed',
  },
  tables: {
    title: 'a definition with tables against its model, through a migration',
    command: `${FUZZ} --config test/machine/shop.ts`,
    full: `swarm --seeds 2000 ${FRESH_SEEDS}`,
    smoke: SHORT_SWARM,
  },
  applications: {
    title: 'a definition with effects, callers, keys and live queries, through a migration',
    command: `${FUZZ} --config test/machine/box-office.ts`,
    full: `swarm --seeds 1000 ${FRESH_SEEDS}`,
    smoke: SHORT_SWARM,
  },
  archive: {
    title: 'restores from the archive of the log, with a faulty store',
    command: `${FUZZ} archive`,
    full: `--seeds 1000 ${FRESH_SEEDS}`,
    smoke: '--seeds 3 --workers 1',
  },
  'faulty-store': {
    title: 'restores from SeaweedFS, through a proxy that breaks one request in twenty',
    command: program('faulty-store'),
    smoke: '--segments 40 --members 1 --short --retention --locked',
  },
  members: {
    title: 'three whole members',
    command: `${FUZZ} members`,
    full: '--seeds 10000',
    smoke: `${SMOKE_SCENARIO} ${ONE_SEED}`,
    provenBy: 'test/programs/findings.sim.test.ts',
  },
  releases: {
    title: 'successes and outages under each kind of fault, against the previous release',
    command: program('releases/main'),
    smoke: '--only kv/leader-stop --seeds 1 --root smoke',
  },
  level: {
    title: 'each major version of classic-level on the simulated LevelDB',
    command: program('level'),
    smoke: INSTALLS,
  },
  stores: {
    title: 'the log and the rows on the real LevelDB, against every model of them',
    command: program('stores'),
    full: '--seeds 300',
    smoke: '--seeds 1',
  },
  scripts: {
    title: 'drawn Lua scripts against a real Redis',
    command: program('scripts/main'),
    smoke: '--scripts 600 --root smoke',
  },
  'script-libraries': {
    title: 'libraries for locks and rate limits, on a member and on a real Redis',
    command: program('scripts/libraries'),
    smoke: INSTALLS,
  },
  coverage: {
    title: 'the lines that swarm and members reach',
    command: program('coverage'),
    smoke: `--swarm 1 --swarm-scenario ${SMOKE_SWARM} --members 1 --scenario ${SMOKE_SCENARIO}`,
  },
  libraries: {
    title: 'services with third-party libraries',
    command: program('libraries'),
    smoke: INSTALLS,
  },
  servers: {
    title: 'bugs on real PostgreSQL and Redis, and their fixes, each seed twice',
    command: program('servers'),
    smoke: '--seeds 2 failover',
  },
  'server-bugs': {
    title: 'public bug reports of libraries for these servers',
    command: program('server-bugs'),
    smoke: INSTALLS,
  },
  'replica-bugs': {
    title: 'reported bugs of ShareDB and y-websocket',
    command: program('replica-bugs'),
    smoke: INSTALLS,
  },
  races: {
    title: 'the known races of public applications',
    command: program('races'),
    smoke: INSTALLS,
  },
  mutants: {
    title: 'the planted bugs',
    command: 'test/dist/mutants/main.js',
    smoke: '--smoke',
  },
  flips: {
    title: 'changed bytes in each database of real members',
    command: program('flips'),
    smoke: '--flips 24',
  },
  'power-cuts': {
    title: 'a lone member starts from the states that a power cut may leave',
    command: program('power-cuts/main'),
    smoke: '--states 48',
  },
  alerts: {
    title: 'the alert rules on series of real members, healthy and in each situation',
    command: program('monitoring/alerts'),
    smoke: '--only all-down,paused',
  },
  probes: {
    title: '/readyz under steady writes, with one slow disk',
    command: program('monitoring/probes'),
    smoke: '--seconds 2 --election-timeout 4s',
  },
  damage: {
    title: 'one flipped bit on one disk, or in one record on several',
    command: program('damage'),
    smoke: '--trials 30',
  },
  chaos: {
    title: 'kills of real members under load, then all faults',
    command: program('chaos'),
    smoke: '--kills 1 --for 2s --members 3',
  },
  'chaos-disk': {
    title: 'kills and all faults, with the state on disk',
    command: `${program('chaos')} --state disk`,
    smoke: '--kills 1 --for 2s --members 1',
  },
  'chaos-api': {
    title: 'faults, through every client protocol',
    command: `${SEEDRAFT} chaos --api native,raftnode,distraft,uring,raftify,redis`,
    full: '--for 60s --clients 24 --rate 300',
    smoke: '--for 7s --clients 12 --faults kill,partition --every 2s --seed 7',
  },
  cuts: {
    title: 'real partitions between hosts',
    command: program('cuts'),
    smoke: '--seconds 4 --within 60 --only peers',
  },
  frames: {
    title: 'mutated frames at a running member',
    command: program('frames'),
    smoke: '--frames 200 --short',
  },
  protocols: {
    title: 'every other protocol under attack',
    command: program('protocols'),
    smoke: '--short',
  },
  typing: {
    title: 'typing in a page that goes offline, while the leader is killed',
    command: program('typing'),
    smoke: '--rounds 1 --short',
  },
  'snapshot-gap': {
    title: 'heartbeats while a large state is snapshotted and sent',
    command: program('snapshot-gap'),
    smoke: '--megabytes 2 --rounds 1 --short',
  },
  join: {
    title: 'new members and restarts with a large state on disk',
    command: program('join'),
    smoke: '--keys 3000 --short',
  },
  rollouts: {
    title: 'rollouts on empty volumes that obey /readyz',
    command: program('rollouts'),
    smoke: '--rollouts 1 --short',
  },
  'large-tables': {
    title: 'a large table with a small heap',
    command: program('large-tables'),
    smoke: '--rows 200 --short',
  },
  sqlite: {
    title: 'the example sqlite: planted mistakes, faults, and the restore of a large state',
    command: program('sqlite/main'),
    smoke: '--database stand-in --kills 1 --megabytes 3 --short',
  },
  handlers: {
    title: 'ordinary calls beside slow and careless handlers',
    command: program('handlers'),
    smoke: '--seconds 20 --short',
  },
  backlog: {
    title: 'overdue rows drain past bad ones, and through a kill of the leader',
    command: program('backlog'),
    smoke: '--rows 4000 --rounds 1 --election-timeout 2s',
  },
  'hard-stops': {
    title: 'answers and memory after hard stops',
    command: program('hard-stops'),
    smoke: '--stops 20 --members 1 --election-timeout 600ms',
  },
  'bad-rows': {
    title: 'rows that exhaust the heap, freeze their member or never return',
    command: program('bad-rows'),
    smoke: '--members 1 heap',
  },
  webhooks: {
    title: 'webhooks of 50 tenants through rollouts, while one tenant hangs',
    command: program('webhooks'),
    smoke: '--jobs 600 --restarts 0 --effect-grace 2s --election-timeout 2s',
  },
  month: {
    title: 'a month in an hour: keys and tables on disk, with small thresholds',
    command: program('month/main'),
    smoke: '--seconds 0 --rate 10 --short',
  },
  certificates: {
    title: 'SIGHUP against a new member and a real connection, for many setups of certificates',
    command: program('certificates'),
    smoke: '--every 7',
  },
  incidents: {
    title: "twelve incidents, whose causes the members' logs must show",
    command: program('incidents/main'),
    smoke: '--only pause-leader --short',
  },
  platforms: {
    title: "a user's first steps on Windows, and a replay on arm64",
    command: program('platforms'),
    smoke: '--on host replay fuzz shell cluster dev',
  },
  runtimes: {
    title: 'imports, seeds and members on Bun and Deno',
    command: program('runtimes'),
    smoke: { none: 'installs from the registry' },
  },
  managers: {
    title: "a user's first steps with npm, pnpm and Yarn",
    command: program('managers'),
    smoke: INSTALLS,
  },
  readme: {
    title: 'the README with each Node and npm, as a user who is not root',
    command: program('readme'),
    smoke: INSTALLS,
  },
  site: {
    title: "the manual's site in Chromium",
    command: program('site'),
    smoke: INSTALLS,
  },
  endurance: {
    title: 'writes at full speed, while a member catches up',
    command: program('endurance'),
    smoke: '--minutes 0 --short',
  },
};
