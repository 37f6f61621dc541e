/**
 * `seedraft serve`: runs one member of a cluster until it is stopped, with the built-in key-value
 * store or a user's machine.
 */
import { Option } from 'commander';
import type { ReadyMessage, TracedMachine } from '../../../../server/src/index.ts';
import {
  BACKUP_SETTINGS,
  type BackupSchedule,
  createLogger,
  eventWriter,
  type Logger,
  listenForStop,
  MEMBER_FLAGS,
  type Member,
  mergeSettings,
  nodeOptions,
  onlyInAbsolute,
  type Refusal,
  reloadOnSignal,
  SETTINGS,
  type ServeSettings,
  type SettingName,
  type SettingsFile,
  type StopRequest,
  startWithConvertedCluster,
  withConvertedPaths,
} from '../../../../server/src/index.ts';
import { EXIT, readText, setV8Flags, UsageError } from '../../../../support/src/index.ts';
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
  'BACKUPS_EXIST',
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
      'Runs a member. On SIGTERM or Ctrl-C it finishes its effects, transfers leadership, drains its clients, and exits ' +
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
      ['serve --bootstrap --cluster blue --data /srv/d1', 'a cluster of one; others can join it'],
      [
        'serve --join 127.0.0.1:7401 --data /srv/d2 --peer-listen 127.0.0.1:7410 ...',
        'one more member',
      ],
      [
        'serve --data /srv/d1 --backup s3://backups/seedraft/ --backup-every 6h --backup-keep 28',
        'with a week of backups; use the same flags on every member',
      ],
      ['serve --data /srv/d1 --machine seats.ts --api http=8080', 'your machine, also over HTTP'],
      ['serve --config member.yaml', 'settings from a file'],
    )
    .runs(async (_flags: unknown, command: CliCommand) => {
      try {
        return await serve(command);
      } finally {
        // The IPC channel to the parent would keep the process alive.
        if (process.connected) process.disconnect?.();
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
  const warn = (message: string): void => logger.warn(message);
  const settings = withConvertedPaths(merged, warn);
  const machine = await machineOf(settings, logger);
  let backups: BackupSchedule | null = null;
  try {
    const options = { ...nodeOptions(settings, given), ...machine?.options };
    options.start = onlyInAbsolute(settings.data, options.start);
    reloadOnSignal(settings, options.credentials, logger);

    backups = await scheduleOf(settings, given, logger);
    const started = await startWithConvertedCluster(
      { ...options, backups, logger, log: eventWriter(logger), signal: stop.signal },
      converted.get('cluster'),
      warn,
    );
    return await run(started, logger, stop);
  } finally {
    await backups?.stop();
    await machine?.stop();
  }
}

// The next two functions import on demand, which shortens the start.

async function machineOf(settings: ServeSettings, logger: Logger): Promise<TracedMachine | null> {
  if (settings.machine === '') return null;
  const { loadTraced } = await import('../../../../server/src/serve/user-code/traced-machine.ts');
  return loadTraced(settings, logger);
}

async function scheduleOf(
  settings: ServeSettings,
  given: ReadonlySet<SettingName>,
  logger: Logger,
): Promise<BackupSchedule | null> {
  if (!BACKUP_SETTINGS.some((name) => given.has(name))) return null;
  const { openSchedule } = await import('../../../../server/src/serve/open-schedule.ts');
  return openSchedule(settings, given, logger);
}

/** Runs the member until it stops or is told to, and returns the exit code. */
async function run(started: Member | Refusal, logger: Logger, stop: StopRequest): Promise<number> {
  let member = started;
  while (member.ok) {
    notifyParent(member);
    const end = await endOf(member, stop);
    if (end !== 'damaged') {
      await member.stop();
      return end;
    }
    logger.warn('restarting, so that the other members can replace the damaged state');
    member = await member.restart();
  }
  return exitCodeOf(member, logger, stop.signal);
}

async function endOf({ node }: Member, { requested }: StopRequest): Promise<number | 'damaged'> {
  const first = await Promise.race([node.stopped, requested]);
  if (first === 'interrupted' || first.code === 'STOPPED') return EXIT.pass;

  const isAlone = node.status({ digest: false }).configuration.members.length === 1;
  if (first.code === 'STATE_DAMAGED' && !isAlone) return 'damaged';
  // deploy/seedraft.service restarts a member after this code, and not after an internal error.
  if (first.code === 'RESTART_NEEDED') return 1;
  return first.code === 'STATE_TOO_LARGE' ? EXIT.usage : EXIT.internal;
}

/** Reports a refusal. Throws UsageError if the arguments are wrong. */
function exitCodeOf({ step, code, sentence }: Refusal, logger: Logger, stop: AbortSignal): number {
  if (step === 'options') throw new UsageError(sentence);
  if (step !== 'node') {
    const message =
      step === 'apis' ? `--api, ${sentence}` : `--http-listen: ${sentence}. Give another, or off.`;
    logger.error({ code }, message);
    return stop.aborted ? EXIT.interrupted : EXIT.usage;
  }

  if (code === 'INTERRUPTED') return EXIT.interrupted;
  if (USAGE_CODES.includes(code)) throw new UsageError(`${code}: ${sentence}`);
  logger.error({ code }, sentence);
  return code === 'JOIN_FAILED' ? EXIT.refused : EXIT.internal;
}

/**
 * Sends the ready message that `cluster up` and `chaos` wait for. Such a member also stops when its
 * parent exits, since nothing else would stop it.
 */
function notifyParent({ node, probes, apis }: Member): void {
  if (process.send === undefined) return;
  const { id, peerAddress, clientAddress } = node;
  const ready: ReadyMessage = {
    type: 'ready',
    id,
    peerAddress,
    clientAddress,
    httpAddress: probes?.address ?? '',
    apis: apis.addresses,
  };
  process.send(ready);
}

/** Returns the unparsed text of each given flag, by setting name. */
export function flagTexts(command: CliCommand): Record<string, string> {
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
  const { readSettingsFile } = await import('../../../../server/src/serve/settings-file.ts');
  return readSettingsFile(name, text);
}
