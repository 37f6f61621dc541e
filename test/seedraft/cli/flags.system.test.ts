/**
 * Proves that every command which connects to a cluster obeys the connection flags, and that some
 * test passes each other flag of --help to its command.
 */
import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { program } from '../../../packages/seedraft/src/cli/program.ts';
import { ROOT } from '../../mutants/root.ts';
import { freeAddress, startMember } from '../../tools/members.ts';
import { commandLinesIn } from './command-lines.ts';
import { terminal } from './commands/terminal.ts';

const CONNECTION_FLAGS = ['--endpoints', '--token', '--tls-ca', '--timeout', '--json'];

const descendants = (parent, prefix = '') =>
  parent.commands.flatMap((command) => {
    const name = prefix + command.name();
    const connects = command.options.some(({ long }) => long === '--endpoints');
    return [{ name, command, connects }, ...descendants(command, `${name} `)];
  });
const COMMANDS = descendants(await program(undefined));
// Loading `serve` has added a listener that ignores this signal.
process.off('SIGHUP', process.listeners('SIGHUP').at(-1));

test('some test passes each flag to its command', () => {
  const folder = path.join(ROOT, 'test');
  const lines = readdirSync(folder, { recursive: true })
    .filter((file) => file.endsWith('.test.ts'))
    .flatMap((file) => commandLinesIn(readFileSync(path.join(folder, file), 'utf8')));
  const untested = COMMANDS.flatMap(({ name, command, connects }) => {
    const own = lines.filter((line) => line.startsWith(`${name} `));
    const passed = [
      ...own.flatMap((line) => line.split(/[ =]/)),
      ...(connects ? CONNECTION_FLAGS : []),
    ];
    return command.options
      .filter(({ long, short }) => !passed.includes(long) && !passed.includes(short))
      .map(({ long }) => `${name} ${long}`);
  });
  expect(untested, 'Test these flags, with the command in the same string, list or call').toEqual(
    [],
  );
});

test('a flag counts for the command beside it, and not in a title, a comment or an expectation', () => {
  const lines = commandLinesIn(`const more = ['--b'];
    test('one --title', () => expect(go({ cwd }, 'one', '--a', ...more)).toBe('one --expected'));
    go('two --c'); // one --comment`);
  expect(lines.filter((line) => line.startsWith('one '))).toEqual(['one --a --b']);
});

/** The shortest valid line of a command, for the member at `address`. */
function lineFor({ name, command }, address) {
  const special = {
    'kv cas': 'k v --absent',
    'member add': `--peer ${address} --client ${address}`,
    'member update': '1 --name one',
    'rows import': 'users -',
    pause: 'commands',
    resume: 'commands',
    'effects retry': '--all',
    'effects drop': '--all',
    'debug entries': address,
    'debug node': address,
  };
  const operands = command.registeredArguments.filter(({ required }) => required).map(() => '1');
  return `${name} ${special[name] ?? operands.join(' ')} --endpoints ${address}`;
}

test('each command that connects obeys the connection flags', async () => {
  const files = ['member.pem', 'member.key', 'ca.pem'].map((name) =>
    path.join(ROOT, 'test/node/certificates', name),
  );
  const [cert, key, ca] = files.map((file) => readFileSync(file, 'utf8'));
  const tokens = [{ role: 'admin', token: 'the-one-right-token' }];
  const node = await startMember({ security: { clients: { tls: { cert, key, ca }, tokens } } });
  const nobody = await freeAddress();
  const { seedraft, text } = terminal({ env: { SEEDRAFT_TOKEN: 'the-one-right-token' } });
  await text(`member list --endpoints ${node.clientAddress} --tls-ca ${files[2]}`);

  for (const one of COMMANDS.filter(({ connects }) => connects)) {
    // The member can refuse this token only if the address and the CA have led the command to it.
    const refused = await seedraft(
      `${lineFor(one, node.clientAddress)} --tls-ca ${files[2]} --token wrong --json`,
    );
    // These two print a line for each row or entry, and nothing else.
    const printsLines = ['rows export', 'debug entries'].includes(one.name);
    expect(refused, one.name).toEqual({
      code: 69,
      stdout: printsLines ? '' : expect.stringMatching(/^{"error":{"code":"UNAUTHORIZED".*}\n$/),
      stderr: expect.stringContaining('UNAUTHORIZED'),
    });
    // With the default timeout, a note that the command is still trying would come first.
    expect(await seedraft(`${lineFor(one, nobody)} --timeout 7ms`), one.name).toMatchObject({
      code: 69,
      stderr: expect.stringMatching(/^error: (TIMEOUT|.*ECONNREFUSED)/),
    });
  }
});
