/** `seedraft --help`, which fits on one screen, and `seedraft help`, which has the details by topic. */
import pc from 'picocolors';
import { EXIT, EXIT_MEANINGS, UsageError } from '../support/exit-codes.ts';
import { commandLine } from '../support/shell.ts';
import { columns } from '../testbed/reporters/table.ts';
import type { Verb } from './command.ts';
import { out } from './output.ts';

type Row = readonly [left: string, right: string];

/** What the simulator knows is loaded for its topics alone. */
const TOPICS: ReadonlyMap<string, (program: Verb) => string | Promise<string>> = new Map([
  [
    'commands',
    (program: Verb): string | Promise<string> =>
      groupsOf(program)
        .map(([title, verbs]) => table(title, verbs.map(described)))
        .join('\n\n'),
  ],
  [
    'rules',
    async () =>
      table(
        'Rules (S: after every event; LIN: over the whole history; L: once all faults are over):',
        (await import('../testbed/rules.ts')).RULE_DEFINITIONS.map(({ id, name }) => [id, name]),
      ),
  ],
  [
    'faults',
    async () => {
      const { FAULTS } = await import('seedraft/sim');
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
export function addHelp(program: Verb): void {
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

function commandOf(program: Verb, words: readonly string[], topics: string): Verb {
  return words.reduce((verb, word) => {
    const found = verb.commands.find((one) => one.name() === word);
    if (found !== undefined) return found as Verb;
    throw new UsageError(`help ${words.join(' ')}: give a command, or one of: ${topics}.`);
  }, program);
}

function overview(program: Verb): string {
  const [first, ...others] = groupsOf(program);
  const names = others.map(
    ([title, verbs]): Row => [title.replace(':', ''), verbs.map((verb) => verb.name()).join(', ')],
  );
  return [
    `Usage: ${commandLine()} COMMAND [options]\n\n${program.description()}`,
    table(first![0], first![1].map(described)),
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

/** In the order in which the commands were added. */
function groupsOf(program: Verb): readonly (readonly [title: string, verbs: readonly Verb[]])[] {
  const verbs = program.commands as readonly Verb[];
  const titles = new Set(verbs.map((verb) => verb.helpGroup()));
  return [...titles].map((title) => [title, verbs.filter((verb) => verb.helpGroup() === title)]);
}

/** A command with a single subcommand is shown as both words: `cluster up`. */
function described(verb: Verb): Row {
  const [only, ...others] = verb.commands;
  const isPair = only !== undefined && others.length === 0;
  return [isPair ? `${verb.name()} ${only.name()}` : verb.name(), verb.summary()];
}

function table(title: string, rows: readonly Row[]): string {
  return [pc.bold(title), ...columns(rows)].join('\n');
}
