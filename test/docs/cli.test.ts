/**
 * docs/cli.md is what `seedraft --help` says of every command. After a change of the help write it
 * anew: `npx vitest run -c .config/vitest.config.ts test/docs/cli.test.ts -u`.
 */
import { stripVTControlCharacters } from 'node:util';
import { expect, test } from 'vitest';
import { program } from '../../packages/seedraft/src/cli/program.ts';

test('docs/cli.md is current', async () => {
  await expect(await page()).toMatchFileSnapshot('../../docs/cli.md');
});

async function page() {
  const root = await program(undefined);
  const groups = groupBy(root.commands, (verb) => verb.helpGroup());
  const index = [...groups].map(([title, verbs]) =>
    table(
      [title.replace(':', ''), ''],
      verbs.map((verb) => [link(verb), prose(verb.summary())]),
    ),
  );
  const commands = root.commands.flatMap(withChildren).filter((one) => one.commands.length === 0);
  const shared = sharedOptions(commands);
  return [
    '# Command line',
    "Written from the program's own help: `seedraft COMMAND --help` shows the same.",
    ...index,
    '## Common options',
    'Commands that ask a cluster, and commands that run simulations, share these options:',
    optionTable([...shared.values()]),
    'Every command ends with one of these [exit codes](testing.md#exit-codes).',
    ...commands.flatMap((one) => sectionOf(one, shared)),
  ]
    .join('\n\n')
    .concat('\n');
}

function withChildren(command) {
  return [command, ...command.commands.flatMap(withChildren)];
}

const nameOf = (command) =>
  command.parent === null ? command.name() : `${nameOf(command.parent)} ${command.name()}`;

function link(command) {
  const first = withChildren(command).find((one) => one.commands.length === 0);
  return `[\`${command.name()}\`](#${nameOf(first).replaceAll(' ', '-')})`;
}

/** Those that many commands have, word for word. */
function sharedOptions(commands) {
  const all = commands.flatMap((one) => one.options);
  const alike = groupBy(all, keyOf);
  return new Map(
    [...alike].filter(([, same]) => same.length >= 5).map(([key, [one]]) => [key, one]),
  );
}

/** Map.groupBy, which Node 20 lacks. */
function groupBy(all, keyOfOne) {
  const groups = new Map();
  for (const one of all) groups.set(keyOfOne(one), [...(groups.get(keyOfOne(one)) ?? []), one]);
  return groups;
}

const keyOf = ({ flags, description }) => `${flags} ${description}`;

function sectionOf(command, shared) {
  const help = command.createHelp();
  const isShared = (option) => shared.has(keyOf(option));
  const own = command.options.filter((option) => !isShared(option));
  const common = command.options.filter(isShared).map(({ long }) => `\`${long}\``);
  const operands = help.visibleArguments(command);
  return [
    `## ${nameOf(command)}`,
    prose(sentence(command.description() || command.summary())),
    `\`\`\`text\n${help.commandUsage(command)}\n\`\`\``,
    operands.length > 0 &&
      table(
        ['argument', ''],
        operands.map((one) => [`\`${one.name()}\``, cell(help.argumentDescription(one))]),
      ),
    own.length > 0 && optionTable(own),
    common.length > 0 && `[Common options](#common-options): ${common.join(' ')}`,
    afterwards(command) && `\`\`\`text\n${afterwards(command)}\n\`\`\``,
  ].filter(Boolean);
}

/** Examples and the like, below the options. */
function afterwards(command) {
  let whole = '';
  command.configureOutput({
    writeOut: (text) => {
      whole += text;
    },
  });
  command.outputHelp();
  return stripVTControlCharacters(whole).slice(command.helpInformation().length).trim();
}

function optionTable(options) {
  const help = options.map(({ flags, description, defaultValue, defaultValueDescription }) => {
    // The number of CPUs is this machine's.
    const usual = defaultValueDescription?.replace(/, here \d+/, '') ?? defaultValue;
    const isSaid = usual === undefined || usual === '' || typeof usual === 'boolean';
    return [
      `\`${flags.replaceAll('|', '\\|')}\``,
      `${cell(description)}${isSaid ? '' : ` (default: ${cell(String(usual))})`}`,
    ];
  });
  return table(['option', ''], help);
}

function table(head, rows) {
  return [head, head.map(() => '---'), ...rows]
    .map((cells) => `| ${cells.join(' | ')} |`)
    .join('\n');
}

const sentence = (text) =>
  /[.:]\)?$/.test(text) ? text : `${text[0].toUpperCase()}${text.slice(1)}.`;
/** Operands in angle brackets are no tags. */
const prose = (text) => text.replaceAll(/(?<!`)<[^<>`]+>/g, '`$&`').replaceAll('*', '\\*');
const cell = (text) => prose(text).replaceAll('|', '\\|');
