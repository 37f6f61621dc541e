/**
 * `seedraft chaos`: runs a cluster of real processes with faults and a workload, and checks the
 * history.
 */

import { randomBytes } from 'node:crypto';
import { existsSync, readdirSync } from 'node:fs';
import path from 'node:path';
import type { NetworkKnobs, Plan, Scenario } from '../../../../../sim/src/index.ts';
import { faultNamed, UserMistake } from '../../../../../sim/src/index.ts';
import { didYouMean } from '../../../../basics/src/index.ts';
import {
  CHAOS_APIS,
  CHAOS_CLASSES,
  type ChaosApi,
  ChaosFolder,
  type ChaosMachine,
  type ChaosReport,
  type ChaosResult,
  chaosJson,
  chaosMachineOf,
  chaosPlan,
  chaosProgress,
  chaosText,
  DEFAULT_CLASSES,
  drawSchedule,
  flagScenario,
  refusalOfClass,
  refusalsOf,
  runChaos,
  SLOW_CLASS,
  SLOW_SUMMARY,
  SLOW_WORDS,
  whyNoTarget,
} from '../../../../chaos/src/index.ts';
import type { LoadedMachine } from '../../../../server/src/index.ts';
import {
  dim,
  EXIT,
  learnWhileLoading,
  sanitizeLine,
  shownPath,
  UsageError,
  wholeNumber,
} from '../../../../support/src/index.ts';
import {
  assertWritable,
  type Config,
  columns,
  configOf,
  findScenarios,
  loadScenario,
  NO_CONFIG,
  statusLine,
} from '../../../../testbed/src/index.ts';
import type { CliCommand } from '../command.ts';
import { interruptible } from '../interrupt.ts';
import { note, out, outObject } from '../output.ts';
import { givenMachine, type MachineFlag } from '../shared/machine-flag.ts';
import { parseTime } from '../shared/time.ts';

interface ChaosFlags extends MachineFlag {
  readonly for?: string;
  readonly members?: string;
  readonly seed?: string;
  readonly faults?: string;
  readonly every?: string;
  readonly clients?: string;
  readonly api?: string;
  readonly rate?: string;
  readonly state?: string;
  readonly out: string;
  readonly data?: string;
  readonly save?: boolean;
  readonly json?: boolean;
}

const DEFAULTS = { for: '60s', members: '3', every: '2s', clients: '8', rate: '100' } as const;
/** Options that a scenario file defines itself. */
const SCENARIO_OPTIONS = ['for', 'members', 'faults', 'every', 'clients', 'rate', 'state'] as const;
const MAX_MEMBERS = 9;
const MAX_CLIENTS = 256;
const MAX_RATE = 10_000;

export function addChaos(program: CliCommand): void {
  const classes = columns([
    ...DEFAULT_CLASSES.map((name) => [name, CHAOS_CLASSES[name]!.summary] as const),
    [SLOW_CLASS, SLOW_SUMMARY],
  ]);
  const others = Object.keys(CHAOS_CLASSES).filter((name) => !DEFAULT_CLASSES.includes(name));
  program
    .command('chaos')
    .description(
      'Runs a local cluster of real processes. Kills, pauses, wipes and replaces members and ' +
        'breaks their links while clients read, write and lock. Then checks that the members ' +
        'converge, no acknowledged write is lost, the history is linearizable, and no lock had two ' +
        'holders. The seed fixes the fault schedule, but runs use real time and are not reproducible.',
    )
    .argument('[scenario...]', 'scenario files, or names of shipped scenarios')
    .option(
      '--machine <file>',
      'your definition, or a config with your machine, workload and model',
    )
    .option('--for <time>', `how long faults are injected (default: ${DEFAULTS.for})`)
    .option('-n, --members <n>', `number of members at the start (default: ${DEFAULTS.members})`)
    .option('--seed <text>', 'seed of the fault schedule (default: random)')
    .option('--faults <class,...>', 'faults to inject, or "none" (default: the common ones)')
    .option('--every <time>', `mean time between faults (default: ${DEFAULTS.every})`)
    .option('--clients <n>', `number of clients (default: ${DEFAULTS.clients})`)
    .option(
      '--api <protocol,...>',
      `client protocols, each with its own keys: ${CHAOS_APIS.join(', ')} (default: native)`,
    )
    .option('--rate <n>', `total operations per second (default: ${DEFAULTS.rate})`)
    .option('--state <memory|disk>', 'where the members keep their state (default: memory)')
    .option('--out <dir>', 'directory for the run folder', 'runs')
    .option('--data <dir>', 'keep the data in this directory (default: the run folder)')
    .option('--save', 'also keep logs and data of a run that passes')
    .option('--json', 'print one JSON object on stdout')
    .addHelpText('after', () =>
      [
        '',
        'Common faults:',
        ...classes,
        '',
        'Further faults:',
        ...others.map((name) => `  ${name}`),
      ].join('\n'),
    )
    .examples(
      ['chaos --for 60s --json', 'one minute with the default faults, as JSON'],
      ['chaos -n 5 --faults crash --every 500ms', 'one kill -9 after another'],
      ['chaos --api redis,uring --faults crash', 'through the Redis and uring protocols'],
      ['chaos --machine seats.ts', 'your state machine, with the workload of fuzz'],
      ['chaos elections/mute-leader', 'a simulator scenario, with real processes'],
    )
    .runs((names: string[], flags: ChaosFlags) => chaos(names, flags));
}

/** The input of one run, validated before anything starts. */
interface ChaosInput {
  readonly plan: Plan;
  readonly network: Partial<NetworkKnobs>;
  readonly hasSlowCallers?: boolean;
  readonly needsFaults: boolean;
}

async function chaos(names: readonly string[], flags: ChaosFlags): Promise<number> {
  const seed = flags.seed ?? randomBytes(4).toString('hex');
  if (seed === '') throw new UsageError('--seed: give some text, such as --seed 1.');
  const loaded = await learnWhileLoading(flags.machine ?? '.', () => givenMachine(flags));
  const inputs =
    names.length === 0
      ? [randomRun(seed, flags, loaded?.form === 'tables')]
      : scenarioRuns(names, seed, flags, loaded);
  const apis = parseApis(flags.api, inputs);
  if (loaded !== null) assertFits(loaded, inputs, apis);
  const machine = loaded === null ? undefined : await chaosMachineOf(loaded);
  assertWritable(flags.out);
  const data = dataFolder(flags.data);

  const reports = await interruptible(async (signal) => {
    const done: ChaosReport[] = [];
    for (const input of inputs) {
      if (signal.aborted && done.length > 0) break;
      const place =
        data !== null && inputs.length > 1 ? path.join(data, `${done.length + 1}`) : data;
      const report = await execute(input, { apis, machine }, place, flags, signal);
      if (!flags.json) out(chaosText(report));
      done.push(report);
    }
    return done;
  });

  if (flags.json) outObject(combinedJson(reports));
  return worstExitCode(reports);
}

async function execute(
  { plan, network, hasSlowCallers = false, needsFaults }: ChaosInput,
  {
    apis,
    machine,
  }: { readonly apis: readonly ChaosApi[]; readonly machine: ChaosMachine | undefined },
  data: string | null,
  flags: ChaosFlags,
  signal: AbortSignal,
): Promise<ChaosReport> {
  const folder = new ChaosFolder(flags.out, plan, data);
  const isQuiet = flags.json === true && !process.stderr.isTTY;
  const status = statusLine(isQuiet);

  let result: ChaosResult;
  try {
    result = await runChaos({
      plan,
      network,
      apis,
      machine,
      hasSlowCallers,
      needsFaults,
      folder,
      signal,
      onEvent: (line) => isQuiet || status.print(dim(sanitizeLine(line))),
      onProgress: (now) => status.update(() => chaosProgress(now, plan.duration / 1e6)),
    });
  } catch (error) {
    throw error instanceof UserMistake ? new UsageError(error.message) : error;
  } finally {
    status.stop();
  }

  const { scenario, seed } = plan;
  const { histories } = folder;
  const report = { scenario, seed, result, folder: shownPath(folder.path), histories, machine };
  folder.writeEnd(chaosJson(report), result.story);
  if (['pass', 'untested'].includes(result.verdict) && !flags.save) folder.dropEvidence();
  else if (folder.dropSecretData())
    note(
      "The members' data holds a secret, so it is not kept. To keep it outside of the run folder, add --data chaos-data.",
    );
  return report;
}

// --- the plan

function randomRun(seed: string, flags: ChaosFlags, hasTables: boolean): ChaosInput {
  const milliseconds = parseTime('--for', flags.for ?? DEFAULTS.for);
  const every = parseTime('--every', flags.every ?? DEFAULTS.every);
  const scenario = flagScenario({
    members: wholeNumber('--members', flags.members ?? DEFAULTS.members, 1, MAX_MEMBERS),
    clients: wholeNumber('--clients', flags.clients ?? DEFAULTS.clients, 1, MAX_CLIENTS),
    rate: wholeNumber('--rate', flags.rate ?? DEFAULTS.rate, 1, MAX_RATE),
    milliseconds: Math.round(milliseconds),
    state: parseState(flags.state),
  });
  const plan = chaosPlan(scenario, seed);
  const classes = parseClasses(flags.faults, hasTables);
  const unready = whyNoTarget(classes, plan.members.length);
  if (unready !== null) throw new UsageError(`--faults: ${unready}.`);
  const scheduled = classes.filter((word) => !SLOW_WORDS.includes(word));
  const faults = drawSchedule(seed, scheduled, plan.duration, every * 1000);
  return {
    plan: { ...plan, faults },
    network: {},
    hasSlowCallers: scheduled.length < classes.length,
    needsFaults: classes.length > 0,
  };
}

function parseState(text = 'memory'): 'memory' | 'disk' {
  if (text === 'memory' || text === 'disk') return text;
  throw new UsageError(`--state ${text}: give memory or disk.`);
}

/** Parses --api. Each protocol needs at least one client. */
function parseApis(text: string | undefined, inputs: readonly ChaosInput[]): readonly ChaosApi[] {
  const apis = [...new Set(parseNames('--api', 'protocol', text ?? 'native', CHAOS_APIS))];
  const fewest = Math.min(...inputs.map(({ plan }) => plan.workload.clients));
  if (text === undefined || fewest >= apis.length) return apis;
  throw new UsageError(
    `--api ${text}: ${fewest} clients are too few for ${apis.length} protocols, since each protocol needs a client. Raise --clients.`,
  );
}

function assertFits(
  { file, create }: LoadedMachine,
  inputs: readonly ChaosInput[],
  apis: readonly ChaosApi[],
): void {
  if (apis.some((api) => api !== 'native')) {
    throw new UsageError(
      '--api: these protocols need the key-value store, and cannot call your machine. Leave out --api.',
    );
  }
  if (inputs.some(({ plan }) => plan.state === 'disk') && create().disk === undefined) {
    throw new UsageError(
      `${file} cannot keep its state on disk. Give --state memory, or write state: memory under cluster in the scenario.`,
    );
  }
}

function parseClasses(text: string | undefined, hasTables: boolean): readonly string[] {
  if (text === 'none') return [];
  if (text === undefined) {
    const unfit = DEFAULT_CLASSES.filter((name) => refusalOfClass(name) !== null);
    for (const name of unfit) note(`The fault ${name} is left out, since this platform lacks it.`);
    const fitting = DEFAULT_CLASSES.filter((name) => !unfit.includes(name));
    return hasTables ? [...fitting, SLOW_CLASS] : fitting;
  }
  return text.split(',').map((written) => {
    const word = written.trim();
    if (SLOW_WORDS.includes(word)) {
      if (hasTables) return word;
      throw new UsageError(
        `--faults: ${word} needs a definition with tables; give one with --machine, or leave ${word} out.`,
      );
    }
    const refusal = refusalOfClass(word);
    if (refusal !== null) throw new UsageError(`--faults: ${refusal}.`);
    const known = [...Object.keys(CHAOS_CLASSES), SLOW_CLASS];
    parseNames('--faults', 'class', faultNamed(word)?.name ?? word, known);
    return word;
  });
}

/** Parses a comma-separated list of names. Throws UsageError for an unknown name. */
function parseNames<T extends string>(
  flag: string,
  what: string,
  text: string,
  known: readonly T[],
): readonly T[] {
  return text.split(',').map((written) => {
    const name = known.find((one) => one === written.trim());
    if (name !== undefined) return name;
    throw new UsageError(
      `${flag}: there is no ${what} ${written.trim()}; there are ${known.join(', ')}.${didYouMean(written, known)}`,
    );
  });
}

function scenarioRuns(
  names: readonly string[],
  seed: string,
  flags: ChaosFlags,
  loaded: LoadedMachine | null,
): ChaosInput[] {
  const given = SCENARIO_OPTIONS.find((name) => flags[name] !== undefined);
  if (given !== undefined) {
    throw new UsageError(
      `--${given}: the scenario file sets this itself. Leave out either this flag or the scenario.`,
    );
  }

  // Pass the machine's config along, since a scenario's `mix` may refer to its operations.
  const exported = loaded && configOf(loaded.exported);
  const config = 'machine' in Object(exported) ? (exported as Config) : null;
  const sources = findScenarios(names, { ...NO_CONFIG, config });
  const scenarios = sources.map(loadScenario);
  const wrong = scenarios.flatMap((scenario, at) =>
    refusalsOf(scenario, loaded !== null).map((why) => `${sources[at]!.file}: ${why}`),
  );
  if (wrong.length > 0) {
    throw new UsageError(`this cannot run on real processes:\n${wrong.join('\n')}`);
  }
  return scenarios.map((scenario) => ({
    plan: chaosPlan(scenario, seed),
    network: networkOf(scenario),
    needsFaults: scenario.faults.length > 0 && !waivesFault(scenario),
  }));
}

const waivesFault = ({ waive = {} }: Scenario): boolean =>
  Object.keys(waive).some((item) => item.startsWith('fault '));

function networkOf({ network: { latency, drop } }: Scenario): Partial<NetworkKnobs> {
  return { ...(latency !== undefined && { latency }), ...(drop !== undefined && { drop }) };
}

/** Resolves --data. Returns null if the data belongs in the run folder. */
function dataFolder(data: string | undefined): string | null {
  if (data === undefined) return null;
  if (existsSync(data) && readdirSync(data).length > 0) {
    throw new UsageError(`--data ${data}: the directory is not empty. Choose an empty one.`);
  }
  return path.resolve(data);
}

// --- the result

/** Exit codes, from most to least severe. */
const SEVERITY = [
  EXIT.safety,
  EXIT.liveness,
  EXIT.interrupted,
  EXIT.inconclusive,
  EXIT.vacuity,
  EXIT.pass,
];

function worstExitCode(reports: readonly ChaosReport[]): number {
  const exits = new Set(reports.map(({ result }) => result.exit));
  return SEVERITY.find((exit) => exits.has(exit)) ?? EXIT.internal;
}

function combinedJson(reports: readonly ChaosReport[]): unknown {
  const [only, ...others] = reports.map(chaosJson);
  return others.length === 0 ? only : { exitCode: worstExitCode(reports), runs: [only, ...others] };
}
