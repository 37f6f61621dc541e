/**
 * The thread in which programs run. It runs only as compiled code. The caller is in remote.ts.
 */

import { performance } from 'node:perf_hooks';
import { fileURLToPath } from 'node:url';
import { type MessagePort, workerData } from 'node:worker_threads';
import type { RaceFinding, RecordedEvent, RunResult } from '../../../../sim/src/index.ts';
import { identityText, Run, rangeOf } from '../../../../sim/src/index.ts';
import type { ProgramsConfig } from '../../../programs/src/index.ts';
import {
  drive,
  Program,
  ProgramRecorder,
  ProgramsSystem,
  type ProgramWorld,
  ProjectCode,
  playReplies,
  RealServers,
  realPathOf,
  ScriptCache,
  ServerError,
  withAddonsSummarized,
} from '../../../programs/src/index.ts';
import type { Attached } from '../../../support/src/index.ts';
import {
  importBundle,
  loadWithStandIns,
  ownCode,
  UsageError,
  useStandIns,
} from '../../../support/src/index.ts';
import { runBundle } from '../config/load.ts';
import { PROJECT_FILE, REPLIES_FILE, SERVERS_FILE } from '../run-folder/record.ts';
import { rootFor } from '../run-folder/secret-files.ts';
import type { Added } from './bundle.ts';
import { envFilesAmong, readCopies } from './copies.ts';
import { freshRules } from './fresh-rules.ts';
import { encodeSaved, projectOf } from './project.ts';
import {
  type Answer,
  type FaultEvent,
  notify,
  type Progress,
  type Request,
  type RunAnswer,
  type RunRequest,
  type Work,
} from './work.ts';

const { bundle, port, signal } = workerData as Work & { readonly port: MessagePort };

const SERVER = fileURLToPath(import.meta.resolve('seedraft/server'));
const OWN_MODULES = {
  seedraft: SERVER,
  'seedraft/server': SERVER,
  'seedraft/http-thread.js': fileURLToPath(
    new URL('../../../server/dist/serve/http-thread.js', import.meta.url),
  ),
};

/** Real servers are checked in the first runs, in one of so many, and in each that may be saved. */
const VERIFIED_FIRST = 2;
const VERIFIED_EVERY = 16;
/** How often a long run reports its activity to the calling thread, in real ms. */
const EXCHANGE_EVERY = 1_000;
/** With a trace it also reports after this many events, so Ctrl-C describes what was printed. */
const EXCHANGE_EVERY_TRACED = 500;

async function load() {
  useStandIns(rootFor(bundle.file), bundle.file);
  const config = (await loadWithStandIns(() => runBundle(bundle))) as ProgramsConfig;
  const added = (await importBundle(bundle.module, '')) as Added;
  const { seedraftPrograms, seedraftSources, seedraftLayout: layout } = added;
  const programs = new Map(
    Object.entries(seedraftPrograms).map(([file, text]) => [
      file,
      new Program(text, ['SEEDRAFT', 'MACHINE']),
    ]),
  );

  const files = projectOf(added.seedraftLocation, layout);
  for (const file of envFilesAmong(seedraftSources, config)) files.envFiles.add(file);
  const copies = readCopies(seedraftSources, files);
  const { replace = {}, addons = [] } = config;
  const packages = { replace, addons, configFolder: layout.configFolder };
  const scripts = new ScriptCache(added.seedraftLocation.root);
  const project = { ...layout, code: new ProjectCode(files, OWN_MODULES, packages, scripts) };
  const realFolder = realPathOf(added.seedraftLocation.root, layout.configFolder)!;
  const servers = new RealServers(config, { ...project, realFolder });
  return { loaded: { config, programs, copies, project }, files, servers };
}

let loading: ReturnType<typeof load> | null = null;
/** The plan that ran last, as JSON. The project has kept all that it read. */
let lastPlan = '';
let isLast = false;
let runs = 0;

/** Shows the caller that this thread is not stuck. */
function countStep(): void {
  signal[1]! += 1;
  signal[2] = 0;
}

let rules: ReturnType<typeof freshRules> | null = null;

/**
 * A run goes on after a known crash or rule. If it finds nothing else, it is repeated up to that
 * finding, so that the user can still replay and shrink it.
 */
async function execute(request: RunRequest): Promise<RunAnswer> {
  const { sought, stopAt } = request.options;
  const known = sought?.known ?? (await loading!).loaded.config.known;
  const seeking = (more: NonNullable<typeof sought>): RunRequest => ({
    ...request,
    options: { ...request.options, sought: { known, ...more } },
  });
  const whole = await executeOnce(seeking({ ...sought, passesKnown: true }));
  const isCounted = request.isOfCampaign || sought?.passesKnown;
  if (isCounted || sought?.wanted !== undefined || stopAt !== undefined) return whole;

  const { knownCrashes = [], identity, verdict } = whole.result;
  // The history before a crash that has cut the run short may have another finding.
  const crash = knownCrashes.find((one) =>
    identity ? identityText(one.identity) === identityText(identity) : verdict === 'pass',
  );
  if (crash !== undefined && crash.restarts > 0) {
    const cut = await executeOnce(seeking({ wanted: crash.identity }), false);
    return { ...cut, result: { ...cut.result, knownCrashes } };
  }
  const hasMuted = verdict === 'pass' && whole.result.known !== undefined;
  return hasMuted ? await executeOnce(seeking({}), false) : whole;
}

async function executeOnce(request: RunRequest, sendsTrace = true): Promise<RunAnswer> {
  const { plan, isRecorded, replies, wantsProgress } = request;
  const onProgress = (races: string | RaceFinding): void => answer({ progress: { races } });
  const options = { ...request.options, ...(wantsProgress && { onProgress }) };
  const { loaded: first, servers } = await loading!;
  rules ??= freshRules(bundle.module, first.config);
  const loaded = { ...first, config: await (await rules)() };
  const links = replies === undefined ? await servers.begin() : playReplies(replies);
  const faults: FaultEvent[] = [];
  const system = new ProgramsSystem(plan, { ...loaded, ...(links && { servers: links }) }, options);
  const { world } = system;
  world.onEnter = ({ id }) => {
    signal[2] = id;
  };
  const onFault = (...fault: FaultEvent['fault']): void =>
    void faults.push({ at: world.now, fault });
  const range = rangeOf(options.record?.trace);
  const recorder = isRecorded || range !== null ? new ProgramRecorder(plan, system) : null;
  const reportExchange = (): void =>
    answer({ progress: { exchange: system.exchanges.describe() } });
  if (range !== null && sendsTrace) {
    recorder!.onEvent = (event) => {
      if (event.number < range.from || event.number >= range.to) return;
      answer({ progress: { trace: linesOf(event) } });
      if (event.number % EXCHANGE_EVERY_TRACED === 0) reportExchange();
    };
  }
  const earlyObservers = () => recorder?.observers() ?? [];
  const observers = () => [{ onFault }];

  const run = new Run(plan, { ...options, earlyObservers, observers }, () => system);
  let toldAt = performance.now();
  const ran = await drive(world, () => {
    countStep();
    if (performance.now() - toldAt >= EXCHANGE_EVERY) {
      toldAt = performance.now();
      reportExchange();
    }
    return run.step();
  }).finally(() => system.races?.stop());
  recorder?.finish();
  runs += 1;
  // Before the answer, since the process may end right after it.
  ownCode?.scripts.save();
  if ('project' in first) first.project?.code.scripts.save();
  const isSampled = runs <= VERIFIED_FIRST || runs % VERIFIED_EVERY === 0;
  // A search for races is long, and a replay of its finding shows an unsteady server as well.
  const isVerified =
    plan.races === undefined && (isSampled || (options.record?.choices && !isRecorded));
  const unrepeatable = isVerified && replies === undefined ? servers.verify(countStep) : null;
  const result = { ...ran, ...caveatsOf(world, ran), ...(unrepeatable && { unrepeatable }) };
  lastPlan = options.stopAt === undefined && replies === undefined ? JSON.stringify(plan) : '';
  isLast ||= !world.sharedChanges.isUndone;

  return { result, faults, recording: isRecorded ? recorder!.recording(result) : null };
}

function caveatsOf(
  world: ProgramWorld,
  { reason, verdict, outcomes = [] }: RunResult,
): Pick<RunResult, 'limits' | 'sharedChanges'> {
  // A limit begins with the name of a program, where a reason has that of its machine.
  const isTold = (limit: string): boolean =>
    reason?.includes(limit.slice(limit.indexOf(' '))) === true;
  const untold = new Map([...world.limits].filter(([limit]) => !isTold(limit)));
  const hasWorked = outcomes.length > 0 ? outcomes.every(({ ok }) => ok > 0) : verdict === 'pass';
  const limits = hasWorked ? withAddonsSummarized(untold) : [...untold.keys()];
  const { names } = world.sharedChanges;
  return {
    ...(limits.length > 0 && { limits }),
    ...(names.length > 0 && { sharedChanges: names }),
  };
}

async function valueFor(request: Request): Promise<unknown> {
  loading ??= load();
  const { files, servers } = await loading;
  if ('prepare' in request) return await servers.prepare();
  if (!('attachmentsOf' in request)) {
    const ran = await execute(request);
    return request.isOfCampaign ? { ...ran, filesRead: files.takeHashes() } : ran;
  }

  const { attachmentsOf: plan } = request;
  if (JSON.stringify(plan) !== lastPlan) await execute({ plan, options: {}, isRecorded: false });
  const saved = servers.saved();
  const project = files.divide();
  return {
    files: {
      [PROJECT_FILE]: encodeSaved(project.saved),
      ...(saved && {
        [SERVERS_FILE]: Buffer.from(`${JSON.stringify(saved.versions, null, 2)}\n`),
        [REPLIES_FILE]: saved.replies,
      }),
    },
    secretFiles: project.secretFiles,
  } satisfies Attached;
}

/** Formats an event like the lines of other traces. */
function linesOf({ number, time, what, did }: RecordedEvent): readonly string[] {
  const at = `#${number} t=${(time / 1e6).toFixed(6)}`;
  const lines = new Set([what, ...did.map(({ line }) => line)]);
  return [...lines].map((line) => `${at} ${line}`.trimEnd());
}

function answer(given: Answer | Progress): void {
  port.postMessage(given);
  notify(signal);
}

function fail(error: unknown): void {
  if (error instanceof ServerError)
    answer({ error: `${bundle.file}: ${error.message}`, isUsage: true });
  else if (error instanceof UsageError) answer({ error: error.message, isUsage: true });
  else answer({ error: error instanceof Error ? (error.stack ?? error.message) : String(error) });
}

/**
 * `seedraft races` asks for the attachments of its findings next. A new thread would have to repeat
 * the whole search for them.
 */
function awaitsSaving(request: Request, value: unknown): boolean {
  if (!('plan' in request && request.wantsProgress)) return false;
  return Boolean((value as RunAnswer).result.races?.findings.length);
}

port.on('message', (request: Request) => {
  valueFor(request).then(
    (value) => answer({ value, isLast: isLast && !awaitsSaving(request, value) }),
    fail,
  );
});
