/** `seedraft call`: calls an operation of a user's state machine with JSON. */
import { Option } from 'commander';
import { didYouMean } from '../../../../basics/src/index.ts';
import type { Client } from '../../../../client/src/index.ts';
import {
  culpritIn,
  encodeCheck,
  encodeRequest,
  needsTables,
  onBehalfOf,
  RejectedError,
  resultOf,
  sendUntilRun,
  toJson,
  UnstorableError,
} from '../../../../machine/src/index.ts';
import type { MachineInfo, ReadMode } from '../../../../replica/src/index.ts';
import { machineLabel } from '../../../../server/src/index.ts';
import {
  commandLine,
  EXIT,
  sanitize,
  sanitizeJson,
  sanitizeLine,
  shellWord,
  UsageError,
} from '../../../../support/src/index.ts';
import type { CliCommand } from '../command.ts';
import { remark } from '../output.ts';
import { addConnectOptions, type ConnectFlags, withClient } from '../shared/connect.ts';
import { parseInput } from '../shared/json-input.ts';

interface CallFlags extends ConnectFlags {
  readonly consistency: ReadMode;
  readonly callerToken?: string;
}

type Output = Awaited<ReturnType<Parameters<typeof withClient>[1]>>;

export function addCall(program: CliCommand): void {
  program
    .command('call')
    .description(
      'Calls a command or a query of the machine that the cluster runs, and prints the result as ' +
        'JSON. Without a name, lists the operations. Exits with 1 if the machine rejects the ' +
        'operation. A class has two operations, command and query, which take the whole value.',
    )
    .argument('[name]')
    .argument('[json]', 'the input, or - to read it from stdin')
    .use(addConnectOptions)
    .option('--caller-token <text>', "call on behalf of this token's caller")
    .addOption(
      new Option('--consistency <how>', 'consistency level of a query')
        .choices(['linearizable', 'lease', 'stale'])
        .default('linearizable'),
    )
    .examples(
      [`call book ${shellWord('{"seat": 7, "guest": "Ada"}')}`, 'a command with its input'],
      ['call free', 'a query without input'],
      [`call due ${shellWord('{"$date": "2030-01-01"}')}`, 'a value that JSON lacks'],
      [`call command ${shellWord('["add", 5]')}`, 'a command of a class'],
    )
    .runs((name: string | undefined, text: string | undefined, flags: CallFlags) => {
      const input = text === undefined ? undefined : parseInput(text);
      return withClient(flags, async (client, timeout) => {
        const { machine } = await client.status();
        if (name === undefined) return listOperations(machine);
        if (flags.callerToken !== undefined && machine?.hasTables !== true)
          throw new UsageError(`--caller-token: ${needsTables('callers')}.`);
        return machine === undefined
          ? callClass(client, name, input, flags.consistency)
          : callDefinition(client, machine, name, input, flags, timeout);
      });
    });
}

const notDefined = (): string =>
  `This cluster runs the key-value store (${commandLine('kv', '--help')}) or a class, whose operations have no names: use \`call command JSON\` or \`call query JSON\`.`;

function listOperations(machine: MachineInfo | undefined): Output {
  if (machine === undefined) return { text: notDefined(), json: null };
  const lines = [
    `machine ${machineLabel(machine)}`,
    `commands: ${machine.commands.join(', ')}`,
    `queries: ${machine.queries.join(', ') || 'none'}`,
    `To call one: ${commandLine('call', 'NAME', 'JSON')}`,
  ];
  return { text: sanitize(lines.join('\n')), json: machine };
}

async function callClass(
  client: Client,
  name: string,
  input: unknown,
  mode: ReadMode,
): Promise<Output> {
  if (name === 'command') return success(await client.command(input ?? null));
  if (name === 'query') return success(await client.query(input ?? null, mode));
  throw new UsageError(`there is no operation ${name}. ${notDefined()}`);
}

async function callDefinition(
  client: Client,
  { commands, queries }: MachineInfo,
  name: string,
  input: unknown,
  { consistency: mode, callerToken }: CallFlags,
  timeout: number,
): Promise<Output> {
  const known = [...commands, ...queries];
  if (!known.includes(name)) {
    throw new UsageError(
      `there is no operation ${name}; the machine has ${known.join(', ')}.${didYouMean(name, known)}`,
    );
  }

  try {
    const request = encodeRequest(name, input);
    const isCommand = commands.includes(name);
    // Only members have the schemas. An invalid input must not cost an entry of the log.
    if (isCommand) resultOf(name, await client.query(encodeCheck(request), 'stale'));
    const call = onBehalfOf(
      callerToken === undefined ? undefined : { token: callerToken },
      request,
    );
    const answer = await sendUntilRun(
      (left) => (isCommand ? client.command(call, left) : client.query(call, mode, left)),
      { timeout },
    );
    return success(resultOf(name, answer));
  } catch (error) {
    if (error instanceof UnstorableError) throw new UsageError(error.message);
    if (error instanceof RejectedError) return rejection(error as RejectedError);
    throw error;
  }
}

function success(value: unknown): Output {
  if (value === undefined) return { text: '', json: {} };
  const result = toJson(value);
  return { text: sanitizeJson(result), json: { result } };
}

function rejection(error: RejectedError): Output {
  const { code, message, details } = error;
  const shown = details === undefined ? undefined : toJson(details);
  const isInMessage = shown === undefined || typeof shown === 'string';
  remark(`error: ${sanitizeLine(message)}${isInMessage ? '' : ` ${sanitizeJson(shown)}`}`);
  return {
    text: '',
    json: { error: { code, message, outcome: 'not applied', details: shown, ...culpritIn(error) } },
    code: code === 'INVALID_INPUT' ? EXIT.usage : EXIT.missing,
  };
}
