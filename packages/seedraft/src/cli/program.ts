/** All commands of `seedraft`, in the groups of --help. */
import { faultOfStoringNode } from '../../../basics/src/index.ts';
import {
  commandLine,
  preload,
  SIMULATING,
  SIMULATOR_FLAGS,
  UsageError,
  version,
} from '../../../support/src/index.ts';
import { terminalWidth } from '../../../testbed/src/index.ts';
import { CliCommand } from './command.ts';

/** Help is no wider than this, even if the terminal is. */
const WIDTH = 100;

const helpWidth = (stream: NodeJS.WriteStream) => (): number =>
  Math.min(WIDTH, terminalWidth(stream));

const operate = () => import('./commands/operate.ts');

/**
 * Loads `serve`. SIGHUP would end the process before its handler is installed, so it is ignored at
 * first. That is safe, since the files that it reloads have not been read yet.
 */
async function serve() {
  process.on('SIGHUP', () => {});
  // Load in two steps: Node opens all files of an import at once, and the limit may be low.
  await import('../../../store/src/level/index.ts');
  return (await import('./commands/serve.ts')).addServe;
}

/**
 * Each command is loaded only when it is used, so that `kv get` does not wait for the simulator.
 * The CLI is not bundled: a config and the simulator must share one copy of every module, and the
 * build hash in a run folder covers the files that actually run.
 */
const COMMANDS: Readonly<Record<string, () => Promise<(program: CliCommand) => void>>> = {
  init: async () => (await import('./commands/init.ts')).addInit,
  dev: async () => (await import('./commands/dev.ts')).addDev,
  fuzz: async () => (await import('./commands/fuzz.ts')).addFuzz,
  races: async () => (await import('./commands/races.ts')).addRaces,
  explain: async () => (await import('./commands/explain.ts')).addExplain,
  cluster: async () => (await import('./commands/cluster.ts')).addCluster,
  call: async () => (await import('./commands/call.ts')).addCall,
  kv: async () => (await import('./commands/kv.ts')).addKv,
  run: async () => (await import('./commands/run.ts')).addRun,
  replay: async () => (await import('./commands/replay.ts')).addReplay,
  shrink: async () => (await import('./commands/shrink.ts')).addShrink,
  report: async () => (await import('./commands/report.ts')).addReport,
  explore: async () => (await import('./commands/explore.ts')).addExplore,
  check: async () => (await import('./commands/check.ts')).addCheck,
  corpus: async () => (await import('./commands/corpus.ts')).addCorpus,
  chaos: async () => (await import('./commands/chaos.ts')).addChaos,
  serve,
  protocol: async () => (await import('./commands/protocol.ts')).addProtocol,
  compat: async () => (await import('./commands/compat.ts')).addCompat,
  lock: async () => (await import('./commands/lock.ts')).addLock,
  elect: async () => (await import('./commands/lock.ts')).addElect,
  status: async () => (await import('./commands/status.ts')).addStatus,
  member: async () => (await operate()).addMember,
  leader: async () => (await operate()).addLeader,
  snapshot: async () => (await operate()).addSnapshot,
  level: async () => (await operate()).addLevel,
  pause: async () => (await import('./commands/pause.ts')).addPause,
  resume: async () => (await import('./commands/pause.ts')).addResume,
  backup: async () => (await import('./commands/backup.ts')).addBackup,
  restore: async () => (await import('./commands/restore.ts')).addRestore,
  changes: async () => (await import('./commands/changes.ts')).addChanges,
  rows: async () => (await import('./commands/rows.ts')).addRows,
  effects: async () => (await import('./commands/effects.ts')).addEffects,
  migrate: async () => (await import('./commands/migrate.ts')).addMigrate,
  debug: async () => (await import('./commands/debug.ts')).addDebug,
  completion: async () => (await import('./commands/completion.ts')).addCompletion,
  help: async () => (await import('./help.ts')).addHelp,
};

/**
 * The summaries in the groups of --help. The first group has the three main uses in their order:
 * fuzz, replay and deploy.
 */
const GROUPS: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  'Start here:': {
    init: 'create an example state machine with its tests',
    fuzz: 'test scenarios on simulated clusters, under many seeds',
    replay: 'reproduce a failed run exactly',
    explain: 'explain why a run failed',
    'cluster up': 'start a real cluster on this host',
    serve: 'run one member of a cluster in production',
    status: 'show the leader, the members and their problems',
  },
  'Test:': {
    run: 'run one scenario with one seed',
    shrink: 'find the smallest run that fails in the same way',
    report: 'draw a run as an HTML page',
    explore: 'model-check every interleaving of a small cluster',
    check: 'check a recorded history for linearizability',
    corpus: 'merge the results of many hosts',
    chaos: 'inject faults into a real local cluster, and check the client history',
  },
  'Operate a cluster:': {
    member: 'list and change the members',
    leader: 'transfer leadership',
    snapshot: 'take a snapshot now',
    level: 'raise the feature level after an upgrade',
    pause: 'stop commands, timers or effects during an incident',
    resume: 'let paused commands, timers or effects run again',
    backup: 'back up a running cluster to a file or S3, or verify a backup',
    restore: 'create a member of a new cluster from a backup, or as of any moment',
    changes: 'list what has changed between two moments, from the archive of the log',
    rows: 'export, import or drop the rows of a table',
    effects: 'list, retry, drop or resume the effects that wait',
    migrate: 'try a migration on a backup, or convert a backup to tables',
    debug: 'inspect a data directory or a member',
  },
  'Build on it:': {
    dev: 'run the state machine while you edit it, and fuzz each save',
    call: 'call an operation of your state machine on a cluster',
    kv: 'read and write keys of a cluster',
    lock: 'run a command while holding a lock',
    elect: 'elect one of your processes, or show which one is elected',
    races: 'find races between the requests of your service, with no rule to write',
    protocol: 'run or call a member of your own protocol',
    compat: "run a member with another system's command line",
  },
  'Other:': {
    completion: 'print a shell completion script',
    help: 'show the help of a command, or a topic',
  },
};

/** Commands that need all other commands to be loaded. */
const NEED_ALL_COMMANDS = ['completion', 'help'];

/** Commands that write a member's directory. They are refused before they have written anything. */
const STORING = ['serve', 'compat', 'dev', 'up', 'chaos', 'restore', 'force-configuration'];

function assertCanStore(_root: unknown, command: { name(): string }): void {
  const fault = STORING.includes(command.name()) ? faultOfStoringNode() : null;
  if (fault !== null) throw new UsageError(fault);
}

/** Builds the program for the first word of the command line. Without one, loads all commands. */
export async function program(requested: string | undefined): Promise<CliCommand> {
  const root = new CliCommand('seedraft')
    .description('Fuzz Raft in a simulator, replay a failing seed, and deploy the same code.')
    .version(version())
    .helpCommand('help [command]', 'show the help of a command')
    .configureOutput({
      getOutHelpWidth: helpWidth(process.stdout),
      getErrHelpWidth: helpWidth(process.stderr),
    })
    .showSuggestionAfterError(true)
    .showHelpAfterError(`(${commandLine('--help')} lists the commands)`)
    .hook('preAction', assertCanStore)
    .exitOverride();
  if (requested === '--version' || requested === '-V') return root;

  const isSimulating = SIMULATING.includes(requested ?? '');
  if (isSimulating) preload(new URL(`./commands/${requested}.js`, import.meta.url));

  const loadsAll = requested === undefined || NEED_ALL_COMMANDS.includes(requested);
  const loaded = Object.hasOwn(COMMANDS, requested ?? '') ? requested : 'help';
  for (const [title, summaries] of Object.entries(GROUPS)) {
    root.commandsGroup(title);
    for (const [line, summary] of Object.entries(summaries)) {
      const words = line.split(' ');
      const name = words[0]!;
      if (loadsAll || name === loaded) (await COMMANDS[name]!())(root);
      else words.reduce((command, word) => command.command(word), root);
      root.commands.at(-1)!.summary(summary);
    }
  }

  // Set the V8 flags after the imports, because changing a flag makes Node recompile its built-in
  // modules. For the same reason `fuzz` sets them later, once its first worker has started.
  if (isSimulating && requested !== 'fuzz')
    (await import('../../../support/src/v8-flags.ts')).setV8Flags(SIMULATOR_FLAGS);

  for (const command of root.commands) {
    command.allowExcessArguments(false);
    const names = command.commands.map((one) => one.name());
    if (names.length > 0)
      command.showHelpAfterError(`(${command.name()} has: ${names.join(', ')})`);
    else
      command.showHelpAfterError(
        `(${commandLine(command.name(), '--help')} explains the arguments)`,
      );
    for (const one of command.commands) {
      one.showHelpAfterError(
        `(${commandLine(command.name(), one.name(), '--help')} explains the arguments)`,
      );
    }
  }
  return root;
}
