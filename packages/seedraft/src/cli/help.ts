/**
 * `seedraft --help`, which fits on one screen, and `seedraft help`, which has the details by topic.
 */
import { bold, commandLine, EXIT, EXIT_MEANINGS, UsageError } from '../../../support/src/index.ts';
import { columns, wrap } from '../../../testbed/src/index.ts';
import type { CliCommand } from './command.ts';
import { out } from './output.ts';

type Row = readonly [left: string, right: string];

/** The help topics. Those that need the simulator import it on demand. */
const TOPICS: ReadonlyMap<string, (program: CliCommand) => string | Promise<string>> = new Map([
  [
    'commands',
    (program: CliCommand): string | Promise<string> =>
      groupsOf(program)
        .map(([title, commands]) => table(title, commands.map(summaryRow)))
        .join('\n\n'),
  ],
  [
    'rules',
    async () =>
      table(
        'Rules (S: after every event; LIN: over the whole history; L: once all faults are over):',
        (await import('../../../testbed/src/rules.ts')).RULE_DEFINITIONS.map(({ id, name }) => [
          id,
          name,
        ]),
      ),
  ],
  [
    'faults',
    async () => {
      const { FAULTS } = await import('../../../../sim/src/index.ts');
      return [...new Set(FAULTS.map(({ group }) => group))]
        .map((group) => {
          const faults = FAULTS.filter((fault) => fault.group === group);
          return table(
            `${group}:`,
            faults.map(({ name, summary }): Row => [name, summary]),
          );
        })
        .join('\n\n');
    },
  ],
  [
    'exit-codes',
    () =>
      table(
        'Exit codes:',
        EXIT_MEANINGS.map(([code, meaning]): Row => [`${code}`, meaning]),
      ),
  ],
]);

/** Adds `help`, and replaces the help of the program itself. */
export function addHelp(program: CliCommand): void {
  const topics = [...TOPICS.keys()].join(', ');
  program
    .helpCommand(false)
    .command('help')
    .argument('[topic...]', `a command, or one of: ${topics}`)
    .examples(
      ['help kv put', 'the same as kv put --help'],
      ['help faults', 'what the simulator can do to a cluster'],
    )
    .runs(async (words: readonly string[]) => {
      const topic = TOPICS.get(words.join(' '));
      if (topic === undefined) commandOf(program, words, topics).outputHelp();
      else out(await topic(program));
      return EXIT.pass;
    });
  program.configureHelp({ formatHelp: () => overview(program) });
}

function commandOf(program: CliCommand, words: readonly string[], topics: string): CliCommand {
  return words.reduce((command, word) => {
    const found = command.commands.find((one) => one.name() === word);
    if (found !== undefined) return found as CliCommand;
    throw new UsageError(`help ${words.join(' ')}: give a command, or one of: ${topics}.`);
  }, program);
}

function overview(program: CliCommand): string {
  const [first, ...others] = groupsOf(program);
  const names = others.map(
    ([title, commands]): Row => [
      title.replace(':', ''),
      commands.map((command) => command.name()).join(', '),
    ],
  );
  return [
    `Usage: ${commandLine()} COMMAND [options]\n\n${program.description()}`,
    table(first![0], first![1].map(summaryRow)),
    table('More commands:', names),
    table('Details:', [
      [commandLine('COMMAND', '--help'), 'options and examples of a command'],
      [commandLine('help', 'TOPIC'), `topics: ${[...TOPICS.keys()].join(', ')}`],
      [commandLine('--version'), 'the version of seedraft'],
    ]),
  ]
    .join('\n\n')
    .concat('\n');
}

/** Groups the commands by title, in the order in which they were added. */
function groupsOf(
  program: CliCommand,
): readonly (readonly [title: string, commands: readonly CliCommand[]])[] {
  const commands = program.commands as readonly CliCommand[];
  const titles = new Set(commands.map((command) => command.helpGroup()));
  return [...titles].map((title) => [
    title,
    commands.filter((command) => command.helpGroup() === title),
  ]);
}

/** Returns a command's row. One with a single subcommand is shown as both words: `cluster up`. */
function summaryRow(command: CliCommand): Row {
  const [only, ...others] = command.commands;
  const isPair = only !== undefined && others.length === 0;
  return [isPair ? `${command.name()} ${only.name()}` : command.name(), command.summary()];
}

function table(title: string, rows: readonly Row[]): string {
  return [wrap(bold(title)), ...columns(rows)].join('\n');
}
