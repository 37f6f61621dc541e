/**
 * `npm run bench [-- --json] [simulator|programs|servers|check|store|client|machine]` measures
 * each speed beside another implementation or a baseline in the same run. It only prints, and never
 * fails for being slow. `campaigns`, `services`, `search`, `steps`, `protocols`, `tables`,
 * `interfaces`, `archive`, `live`, `pages`, `start` and `failover` take minutes, and run only if
 * they are named.
 */
import { cpus } from 'node:os';
import { parseArgs } from 'node:util';
import { benchArchive } from './archive.ts';
import { benchCampaigns, reportServices } from './campaigns/report.ts';
import { benchSearch } from './campaigns/search.ts';
import { benchClient } from './client.ts';
import { benchFailover } from './failover.ts';
import { benchInterfaces } from './interfaces/bench.ts';
import { benchCheck } from './linearizability.ts';
import { benchCounters, benchPauses } from './machine.ts';
import { benchPages } from './pages.ts';
import { benchPrograms } from './programs.ts';
import { benchProtocols } from './protocols.ts';
import { percentile } from './rounds.ts';
import { benchServers } from './servers.ts';
import { type ByKind, benchSimulator, type Speed } from './simulator.ts';
import { benchStart } from './start.ts';
import { benchSteps } from './steps.ts';
import { benchStore } from './store.ts';
import { benchTables } from './tables/calls.ts';
import { benchLive } from './tables/live.ts';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    json: { type: 'boolean' },
    smoke: { type: 'boolean' },
    rounds: { type: 'string', default: '5' },
    build: { type: 'string' },
    only: { type: 'string' },
    features: { type: 'string' },
    seed: { type: 'string' },
    scale: { type: 'string' },
    rows: { type: 'string' },
    jobs: { type: 'string' },
    trials: { type: 'string', default: '1000' },
  },
});
const wants = (part: string): boolean => positionals.length === 0 || positionals.includes(part);
const rounds = Number(values.rounds);
const whole = (value: number): string => Math.round(value).toLocaleString('en');
const say = (line: string): void => {
  if (!values.json) console.log(line);
};
const report: Record<string, unknown> = { node: process.version, cpu: cpus()[0]?.model ?? '' };

const WITHOUT_ROUNDS = ['campaigns', 'services', 'search', 'steps', 'protocols', 'failover'];
const method = WITHOUT_ROUNDS.includes(positionals.join())
  ? ''
  : `; medians of ${rounds} interleaved rounds`;
say(`Node ${process.version}, ${cpus()[0]?.model ?? 'unknown CPU'}${method}`);
if (positionals.includes('campaigns')) report.campaigns = await benchCampaigns(values, say);
if (positionals.includes('services')) report.services = await reportServices(values, say);
if (positionals.includes('search')) report.search = await benchSearch(values, say);
if (positionals.includes('steps')) report.steps = await benchSteps(values, say);
if (positionals.includes('protocols')) report.protocols = await benchProtocols(values, say);
if (positionals.includes('tables')) report.tables = await benchTables(rounds, values, say);
if (positionals.includes('interfaces'))
  report.interfaces = await benchInterfaces(rounds, values, say);
if (positionals.includes('archive')) report.archive = await benchArchive(rounds, values, say);
if (positionals.includes('live')) report.live = await benchLive(rounds, say);
if (positionals.includes('pages')) report.pages = await benchPages(rounds, say);
if (positionals.includes('start')) report.start = await benchStart(rounds, values, say);
if (positionals.includes('failover')) {
  say(`\nsimulated ms until writes resume, election timeout 1 s, ${values.trials} trials each`);
  const all: Record<string, number[]> = {};
  for (const how of ['killed', 'silent'] as const) {
    const outages = await benchFailover(how, Number(values.trials));
    const at = (percent: number): string => whole(percentile(outages, percent));
    say(
      `  leader ${how}: least ${at(0)}, median ${at(50)}, p75 ${at(75)}, p95 ${at(95)}, p99 ${at(99)}, most ${at(100)}`,
    );
    all[how] = outages;
  }
  report.failover = all;
}
if (wants('simulator')) {
  say('\nsimulator, by CPU time of one core, every rule on');
  const results = benchSimulator(rounds, 60);
  const line = (what: string, { objects, bytes }: ByKind): void => {
    const of = ({ median, best, simulatedSecondsPerSecond }: Speed): string =>
      `${whole(median)} events/s (best ${whole(best)}; ${whole(simulatedSecondsPerSecond)} simulated seconds a second)`;
    say(`  ${what}: through objects ${of(objects)}, through bytes ${of(bytes)}`);
  };
  say(`  warm: ${results.warmUp} rounds went before those that count`);
  say(
    `  swarm seeds: ${whole(results.eventsPerSecond)} events/s (a bare event loop: ${whole(results.bareEventsPerSecond)}; ratio ${results.ratioToBare.toFixed(3)})`,
  );
  line('  of these', results.swarm);
  line('idle, 5 members', results.idle);
  line('100 operations/s, 5 members', results.loaded);
  report.simulator = results;
}
if (wants('programs')) {
  say('\nthree whole members with their clients on simulated machines, by CPU time');
  const results = await benchPrograms(rounds);
  say(
    `  ${results.simulatedSecondsPerSecond.toFixed(1)} simulated seconds a second, ${whole(results.eventsPerSecond)} events/s; ` +
      `${whole(results.operations)} operations a run`,
  );
  report.programs = results;
}
if (wants('servers')) {
  say('\nthe shop example on real PostgreSQL, with random faults, by CPU time of all processes');
  const seeds = 20 * rounds;
  const results = await benchServers('faults', seeds);
  say(
    `  ${whole(results.seedsPerMinute)} seeds a minute, of ${whole(results.operations)} operations each; a reset takes ${whole(results.resetMillis)} ms, the first use ${results.firstSeconds.toFixed(1)} s`,
  );
  say(
    `  resident after each quarter of ${seeds} seeds: ${results.residentMegabytes.map(whole).join(', ')} MB`,
  );
  report.servers = results;
}
if (wants('check')) {
  say('\nlinearizability, black-box search');
  const results = benchCheck();
  say(
    `  ${whole(results.operations)} operations of 10 clients on one register: ${results.verdict} in ${results.seconds.toFixed(2)} s, ` +
      `${whole(results.steps)} steps, ${whole(results.residentMegabytes)} MB resident`,
  );
  report.check = results;
}
if (wants('store')) {
  say(
    '\nstore on this disk, persists of one 256-byte entry, against plain classic-level in synced chained batches',
  );
  const all = [];
  for (const inFlight of [1, 16, 64, 256]) {
    const results = await benchStore(inFlight, rounds, 1000);
    say(
      `  ${String(inFlight).padStart(3)} in flight: ${whole(results.groupsPerSecond)} groups/s, ${whole(results.entriesPerSecond)} entries/s; ` +
        `plain ${whole(results.plainBatchesPerSecond)} batches/s, ${whole(results.plainPutsPerSecond)} puts/s: ${results.ratio.toFixed(2)}x`,
    );
    all.push(results);
  }
  report.store = all;
}
if (wants('client')) {
  say('\nclient, 256-byte values, one connection to a server that does nothing else');
  const all = [];
  for (const callers of [1, 64, 1000]) {
    for (const operation of ['put', 'put in groups', 'get'] as const) {
      const results = await benchClient(callers, operation, 1500);
      say(
        `  ${String(callers).padStart(4)} callers, ${operation}: ${whole(results.perCpuSecond)} a second of the client's CPU (${whole(results.perSecond)}/s)`,
      );
      all.push(results);
    }
  }
  report.client = all;
}
if (wants('machine')) {
  say('\ndefineMachine: a counter on three members in one process, against the same as a class');
  const counters = await benchCounters(rounds, 1500);
  say(
    `  ${counters.callers} callers: ${whole(counters.definition)} commands per CPU second, class ${whole(counters.class)}: ${counters.ratio.toFixed(2)}x`,
  );
  const pauses = [1000, 10_000, 100_000, 500_000].map((records) => {
    const figures = benchPauses(records, rounds);
    say(
      `  ${whole(records).padStart(7)} records (${(figures.bytes / 1e6).toFixed(2)} MB): a snapshot pauses ${figures.snapshot.toFixed(1)} ms, status ${figures.status.toFixed(1)} ms, a comparison ${figures.comparison.toFixed(1)} ms, measuring the size ${figures.measurement.toFixed(1)} ms`,
    );
    return figures;
  });
  report.machine = { counters, pauses };
}
if (values.json) console.log(JSON.stringify(report));
