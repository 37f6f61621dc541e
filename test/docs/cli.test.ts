/**
 * The command reference is generated from the program's help. After changing the help, update it:
 * `npx vitest run -c .config/vitest.config.ts test/docs/cli.test.ts -u`.
 */
import { expect, test } from 'vitest';
import { program } from '../../packages/seedraft/src/cli/program.ts';

const TESTING = 'init fuzz run replay shrink explain report explore check corpus chaos races'.split(
  ' ',
);
/** An option that this many commands have is listed once per page. */
const MIN_SHARING = 3;

const { commands } = await program(undefined);
const testing = TESTING.map((name) => commands.find((command) => command.name() === name));
const operating = commands.filter((command) => !testing.includes(command));

test.each([
  ['cli-testing.md', 'Commands for testing', testing],
  ['cli-operating.md', 'Commands for operating', operating],
])('docs/reference/%s is current', async (file, title, listed) => {
  await expect(page(title, listed)).toMatchFileSnapshot(`../../docs/reference/${file}`);
});

function page(title, listed) {
  const leaves = listed.flatMap(leavesOf);
  const options = leaves.flatMap((command) => command.options);
  const shared = [...Map.groupBy(options, describeOption)]
    .filter(([, same]) => same.length >= MIN_SHARING)
    .map(([line]) => line);

  const blocks = [
    `# ${title}`,
    'Generated from `seedraft COMMAND --help`, which also has examples. See also the [exit codes](../fuzzing/testing.md#exit-codes).',
    ...listed.flatMap((command) => [
      `## seedraft ${command.name()}`,
      ...leavesOf(command).flatMap((leaf) => describeCommand(leaf, shared)),
    ]),
    '## Shared options',
    ...[...Map.groupBy(shared, (line) => commandsWith(line, listed))].flatMap(([names, lines]) => [
      `For ${names}:`,
      lines.join('\n'),
    ]),
  ];
  return `${blocks.join('\n\n')}\n`;
}

function describeCommand(command, shared) {
  const help = command.createHelp();
  const usage = help.commandUsage(command).replace('seedraft ', '').replace(' [options]', '');
  const operands = help
    .visibleArguments(command)
    .filter(({ description }) => description !== '')
    .map((operand) => `- \`${operand.name()}\`: ${escaped(help.argumentDescription(operand))}`);
  const options = command.options.map(describeOption).filter((line) => !shared.includes(line));

  return [
    `**\`${usage}\`**: ${escaped(command.description() || command.summary())}`,
    [...operands, ...options].join('\n'),
  ].filter(Boolean);
}

function describeOption({ flags, description, defaultValue, defaultValueDescription }) {
  const value = defaultValueDescription ?? defaultValue;
  const hasDefault = value !== undefined && value !== '' && typeof value !== 'boolean';
  return `- \`${flags}\`: ${escaped(hasDefault ? `${description} (default: ${value})` : description)}`;
}

/** Names the commands that have an option. A group stands for its subcommands if all have it. */
function commandsWith(line, listed) {
  const hasOption = (leaf) => leaf.options.map(describeOption).includes(line);
  const names = listed.flatMap((command) => {
    const leaves = leavesOf(command);
    if (leaves.every(hasOption)) return [command.name()];
    return leaves.filter(hasOption).map((leaf) => `${command.name()} ${leaf.name()}`);
  });
  return names.map((name) => `\`${name}\``).join(', ');
}

function leavesOf(command) {
  return command.commands.length === 0 ? [command] : command.commands.flatMap(leavesOf);
}

/** Keeps Markdown from reading `<name>` as a tag, or `*` as emphasis. */
function escaped(text) {
  return text.replaceAll(/(?<!`)<[^<>`]+>/g, '`$&`').replaceAll('*', '\\*');
}
