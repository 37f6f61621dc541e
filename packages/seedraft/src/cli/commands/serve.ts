/**
 * `seedraft serve`: runs one member of a cluster until it is stopped, with the built-in key-value
 * store or a user's machine.
 */
import { Option } from 'commander';
import { KvMachine } from 'seedraft/kv';
import { Credentials, type NodeOptions, type RunningNode } from 'seedraft/node';
import type { StateMachine } from 'seedraft/replica';
import type { ReadyMessage } from '../../server/local-cluster/process-member.ts';
import { announce } from '../../server/serve/announce.ts';
import type { Apis } from '../../server/serve/apis.ts';
import type { BackupSchedule } from '../../server/serve/backup-schedule.ts';
import {
  startWithConvertedCluster,
  withConvertedPaths,
} from '../../server/serve/converted-settings.ts';
import { eventWriter } from '../../server/serve/event-log.ts';
import { type HttpListener, openHttpListener } from '../../server/serve/http.ts';
import { createLogger, type Logger } from '../../server/serve/log.ts';
import { MonitoredMember } from '../../server/serve/monitored-member.ts';
import { apiPorts, nodeOptions } from '../../server/serve/node-options.ts';
import { reloadOnSignal } from '../../server/serve/reload.ts';
import {
  BACKUP_SETTINGS,
  type MergedSettings,
  mergeSettings,
  SETTINGS,
  type ServeSettings,
  type SettingName,
  type SettingsFile,
} from '../../server/serve/settings.ts';
import { listenForStop, type StopRequest } from '../../server/serve/stop-request.ts';
import { MEMBER_FLAGS } from '../../server/serve/v8-flags.ts';
import { EXIT, UsageError } from '../../support/exit-codes.ts';
import { readText } from '../../support/read-text.ts';
import { setV8Flags } from '../../support/v8-flags.ts';
import type { CliCommand } from '../command.ts';

/** Error codes of `startNode` that mean wrong arguments. */
const USAGE_CODES: readonly string[] = [
  'INVALID_OPTIONS',
  'DIRECTORY_EMPTY',
  'DIRECTORY_LOCKED',
  'DIRECTORY_UNUSABLE',
  'STORE_MISSING',
  'IDENTITY_MISMATCH',
  'JOIN_UNFINISHED',
  'FORMAT_NEWER',
  'STATE_TOO_LARGE',
  'PORT_TAKEN',
  'PORT_FORBIDDEN',
  'ADDRESS_UNKNOWN',
];

export function addServe(program: CliCommand): void {
  const command = program
    .command('serve')
    .description(
      'Runs a member. On SIGTERM or Ctrl-C it transfers leadership, drains its clients, and exits ' +
        'within 10 s. SIGHUP reloads certificates and tokens. Every flag is also an environment ' +
        'variable (SEEDRAFT_PEER_LISTEN) and a config key (peer-listen). Flags override the ' +
        'environment, which overrides the config file.',
    )
    .option('--config <file>', 'a YAML file of settings (or SEEDRAFT_CONFIG)');

  for (const { name, kind, help, fallback } of SETTINGS) {
    const hidesDefault =
      typeof fallback === 'object' || fallback === '' || fallback === false || fallback === 0;
    const note = hidesDefault ? '' : ` (default: ${kind.show?.(fallback) ?? fallback})`;
    const option = new Option(
      `--${name}${kind.operand === '' ? '' : ` ${kind.operand}`}`,
      help + note,
    );
    if (kind.isMany)
      option.argParser((text: string, before?: string) =>
        before === undefined ? text : `${before},${text}`,
      );
    command.addOption(option);
  }

  command
    .examples(
      ['serve --bootstrap --cluster blue --data d1', 'a cluster of one; others can join it'],
      ['serve --join 127.0.0.1:7401 --data d2 --peer-listen 127.0.0.1:7410 ...', 'one more member'],
      [
        'serve --data d1 --backup s3://backups/seedraft/ --backup-every 6h --backup-keep 28',
        'with a week of backups; use the same flags on every member',
      ],
      ['serve --data d1 --machine seats.ts --api http=8080', 'your machine, also over HTTP'],
      ['serve --config member.yaml', 'settings from a file'],
    )
    .runs(async (_flags: unknown, command: CliCommand) => {
      try {
        return await serve(command);
      } finally {
        // The IPC channel to the parent would keep the process alive.
        if (process.connected) process.disconnect();
      }
    });
}

async function serve(command: CliCommand): Promise<number> {
  setV8Flags(MEMBER_FLAGS);
  const merged = mergeSettings({
    flags: flagTexts(command),
    environment: process.env,
    file: await configFile(command),
  });
  const stop = listenForStop();

  const { given, converted } = merged;
  const logger = createLogger(merged.settings.name || 'seedraft', merged.settings);
  const settings = withConvertedPaths(merged, (message) => logger.warn(message));
  const machine = await machineOf(settings);
  const options = nodeOptions(settings, given, machine);
  const credentials = new Credentials(options.security);
  reloadOnSignal(settings, credentials, logger);

  const schedule = await scheduleOf(settings, given, logger);
  const watched = new MonitoredMember(credentials, () => schedule?.metrics ?? null);
  const serving: Serving = {
    settings,
    converted,
    machine,
    credentials,
    logger,
    schedule,
    watched,
    signal: stop.signal,
  };

  const http = await httpListener(serving);
  if (http === 'failed') return stop.signal.aborted ? EXIT.interrupted : EXIT.usage;
  try {
    return await startAndRun(options, serving, http, stop);
  } finally {
    await schedule?.stop();
    await http?.close();
  }
}

// The next three functions import on demand, which saves a third of the startup time.

async function machineOf({ machine }: ServeSettings): Promise<() => StateMachine> {
  if (machine === '') return () => new KvMachine();
  const { loadMachine } = await import('../../server/load-machine.ts');
  return (await loadMachine(machine)).create;
}

async function scheduleOf(
  settings: ServeSettings,
  given: ReadonlySet<SettingName>,
  logger: Logger,
): Promise<BackupSchedule | null> {
  if (!BACKUP_SETTINGS.some((name) => given.has(name))) return null;
  const { openSchedule } = await import('../../server/serve/open-schedule.ts');
  return openSchedule(settings, given, logger);
}

async function apisOf(
  node: RunningNode,
  machine: StateMachine,
  { settings, credentials, logger, signal }: Serving,
): Promise<Apis | 'failed'> {
  if (settings.api.length === 0) return { addresses: {}, stop: () => Promise.resolve() };
  const { openApis } = await import('../../server/serve/apis.ts');
  try {
    const ports = { ...apiPorts(settings, credentials), machine };
    const warn = (message: string): void => logger.warn(message);
    const apis = await openApis(node, ports, warn, { signal, warn });
    for (const [protocol, address] of Object.entries(apis.addresses)) {
      logger.info({ protocol, address }, `serves ${protocol} at ${address}`);
    }
    return apis;
  } catch (error) {
    const { code, message } = error as Error & { readonly code?: string };
    logger.error({ code }, `--api, ${message}`);
    return 'failed';
  }
}

async function startAndRun(
  options: NodeOptions,
  serving: Serving,
  http: HttpListener | null,
  { signal, requested }: StopRequest,
): Promise<number> {
  const { credentials, logger, schedule, watched } = serving;
  const write = eventWriter(logger);
  let machine: StateMachine | undefined;
  const running: NodeOptions = {
    ...options,
    machine: () => {
      machine = serving.machine();
      return machine;
    },
    advertise: { ...options.advertise, ...(http !== null && { http: http.address }) },
    credentials,
    signal,
    log: (event) => {
      write(event);
      watched.onEvent(event);
      schedule?.onEvent(event);
    },
  };

  const earlierName = serving.converted.get('cluster');
  const started = await startWithConvertedCluster(running, earlierName, (message) =>
    logger.warn(message),
  );
  if (!started.ok) {
    if (started.code === 'INTERRUPTED') return EXIT.interrupted;
    if (USAGE_CODES.includes(started.code))
      throw new UsageError(`${started.code}: ${started.sentence}`);
    logger.error({ code: started.code }, started.sentence);
    return started.code === 'JOIN_FAILED' ? EXIT.refused : EXIT.internal;
  }

  announce(started.node);
  const code = await run(started.node, machine!, serving, http, requested);
  if (code !== 'damaged') return code;
  logger.warn('restarting without the damaged state; the other members will replace it');
  return startAndRun(options, serving, http, { signal, requested });
}

/** The settings and services of a running member. */
interface Serving {
  readonly settings: ServeSettings;
  readonly converted: MergedSettings['converted'];
  readonly machine: () => StateMachine;
  readonly credentials: Credentials;
  readonly logger: Logger;
  readonly schedule: BackupSchedule | null;
  readonly watched: MonitoredMember;
  /** Aborted when the member is told to stop. */
  readonly signal: AbortSignal;
}

async function run(
  node: RunningNode,
  machine: StateMachine,
  serving: Serving,
  http: HttpListener | null,
  interrupted: Promise<'interrupted'>,
): Promise<number | 'damaged'> {
  const { schedule, watched } = serving;
  const apis = await apisOf(node, machine, serving);
  if (apis === 'failed') {
    await node.stop();
    return serving.signal.aborted ? EXIT.interrupted : EXIT.usage;
  }

  // The member counts as ready only when all its ports are open.
  watched.begin(node);
  http?.started();
  schedule?.begin(node);
  notifyParent(node, http, apis);

  try {
    const first = await Promise.race([node.stopped, interrupted]);
    if (first === 'interrupted') {
      await schedule?.stop();
      await apis.stop();
      await node.stop();
      return EXIT.pass;
    }

    const isAlone = node.status({ digest: false }).configuration.members.length === 1;
    if (first.code === 'STATE_DAMAGED' && !isAlone) return 'damaged';
    if (first.code === 'STATE_TOO_LARGE') return EXIT.usage;
    return first.code === 'STOPPED' ? EXIT.pass : EXIT.internal;
  } finally {
    await apis.stop();
  }
}

async function httpListener({
  settings,
  logger,
  watched,
  signal,
}: Serving): Promise<HttpListener | null | 'failed'> {
  const address = settings['http-listen'];
  if (address === null) return null;
  try {
    const warn = (message: string): void => logger.warn(message);
    const listener = await openHttpListener(address, watched, { signal, warn });
    logger.info(
      { address: listener.address },
      `metrics at http://${listener.address}/metrics, status page at http://${listener.address}/`,
    );
    return listener;
  } catch (error) {
    const { code, message } = error as Error & { readonly code?: string };
    logger.error({ code }, `--http-listen: ${message}. Give another, or off.`);
    return 'failed';
  }
}

/**
 * Sends the ready message that `cluster up` and `chaos` wait for. Such a member also stops when its
 * parent exits, since nothing else would stop it.
 */
function notifyParent(node: RunningNode, http: HttpListener | null, apis: Apis): void {
  if (process.send === undefined) return;
  const { id, peerAddress, clientAddress } = node;
  const ready: ReadyMessage = {
    type: 'ready',
    id,
    peerAddress,
    clientAddress,
    httpAddress: http?.address ?? '',
    apis: apis.addresses,
  };
  process.send(ready);
}

/** Returns the unparsed text of each given flag, by setting name. */
function flagTexts(command: CliCommand): Record<string, string> {
  const texts: Record<string, string> = {};
  for (const option of command.options) {
    const name = option.long!.slice(2);
    const value: unknown = command.getOptionValue(option.attributeName());
    if (name === 'config' || value === undefined) continue;
    texts[name] = String(value);
  }
  return texts;
}

async function configFile(command: CliCommand): Promise<SettingsFile | null> {
  const name =
    (command.getOptionValue('config') as string | undefined) ?? process.env.SEEDRAFT_CONFIG;
  if (name === undefined) return null;
  const text = readText(name, { name: `--config ${name}` });
  const { readSettingsFile } = await import('../../server/serve/settings-file.ts');
  return readSettingsFile(name, text);
}
