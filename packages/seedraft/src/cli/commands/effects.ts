/**
 * `seedraft effects`: the effects of a definition that have been emitted, and have no result yet.
 */
import type { Client } from '../../../../client/src/index.ts';
import {
  type EffectsRequest,
  type ListedEffect,
  needsTables,
  resultOf,
  sendUntilRun,
  storedOwner,
  toJson,
} from '../../../../machine/src/index.ts';
import { EXIT, sanitizeJson, sanitizeLine, UsageError } from '../../../../support/src/index.ts';
import type { CliCommand } from '../command.ts';
import { remark } from '../output.ts';
import { addConnectOptions, type ConnectFlags, withClient } from '../shared/connect.ts';

interface SelectFlags extends ConnectFlags {
  readonly failing?: boolean;
  readonly all?: boolean;
  readonly name?: string;
  readonly owner?: string;
}

type Send = (request: EffectsRequest['effects']) => Promise<unknown>;
type Output = Awaited<ReturnType<Parameters<typeof withClient>[1]>>;

/** Of one command. An effect's row may have 256 KiB, and a retry writes it again. */
const KEYS_PER_COMMAND = 10;
const COMMANDS_AT_ONCE = 50;
const MAX_SHOWN_INPUT = 200;

export function addEffects(program: CliCommand): void {
  const effects = program.command('effects');
  effects
    .command('list')
    .description('Lists the effects that wait, the oldest first. Requires the admin role.')
    .use(addFilters)
    .examples(['effects list --failing', 'with the last error of each'])
    .runs((flags: SelectFlags) =>
      withEffects(flags, async (send) => listed(await select(send, flags), flags)),
    );

  for (const [verb, description] of [
    ['retry', 'Runs effects again now, without waiting for their back-off.'],
    ['drop', 'Deletes effects for good. They may have run, and no command gets their result.'],
  ] as const) {
    effects
      .command(verb)
      .description(`${description} Requires the admin role.`)
      .argument('[keys...]')
      .option('--all', 'all pending effects')
      .use(addFilters)
      .examples([`effects ${verb} --failing --name charge`, 'those of one name that have failed'])
      .runs((keys: string[], flags: SelectFlags) => {
        // An unset variable of the shell must not select all effects of the shared owner.
        if (flags.owner === '')
          throw new UsageError('--owner is empty: give an owner that `effects list` shows.');
        const isSelected = flags.all === true || isFiltered(flags);
        if (isSelected === keys.length > 0)
          throw new UsageError(
            'give either the keys of effects, or --all, --failing, --name NAME or --owner OWNER.',
          );
        return withEffects(flags, async (send) =>
          change(
            send,
            verb,
            isSelected ? (await select(send, flags)).map(({ key }) => key) : keys,
            isSelected,
          ),
        );
      });
  }

  effects
    .command('resume')
    .description('Lets effects run again, like `resume effects`. Requires the admin role.')
    .use(addConnectOptions)
    .examples(['effects resume', 'after you have dropped those that must not run again'])
    .runs((flags: ConnectFlags) =>
      withEffects(flags, async (send) => {
        await send(['resume']);
        return { text: 'Effects run.', json: { isPaused: false } };
      }),
    );
}

const isFiltered = ({ failing, name, owner }: SelectFlags): boolean =>
  failing === true || name !== undefined || owner !== undefined;

function addFilters(command: CliCommand): CliCommand {
  return command
    .option('--failing', 'only effects whose last run failed')
    .option('--name <name>', 'only effects with this name')
    .option('--owner <owner>', 'only effects of this owner')
    .use(addConnectOptions);
}

function withEffects(
  flags: ConnectFlags,
  action: (send: Send) => Promise<Output>,
): Promise<number> {
  return withClient(flags, async (client: Client, timeout) => {
    if ((await client.status()).rows === undefined)
      throw new UsageError(`${needsTables('effects')}.`);
    return action(async (effects) => {
      const send = (options?: { timeout: number }): Promise<unknown> =>
        effects[0] === 'list'
          ? client.query({ effects }, 'linearizable', options)
          : client.command({ effects }, options);
      return resultOf(`effects ${effects[0]}`, await sendUntilRun(send, { timeout }));
    });
  });
}

async function select(send: Send, { failing, name, owner }: SelectFlags): Promise<ListedEffect[]> {
  // A long owner is stored, and listed, in a short form. Both forms select it.
  const owners = owner === undefined ? null : [owner, storedOwner(owner)];
  const isSelected = (one: ListedEffect): boolean =>
    (name ?? one.name) === one.name &&
    (owners?.includes(String(one.owner ?? '')) ?? true) &&
    (!failing || one.failures > 0);
  const all: ListedEffect[] = [];
  for (let after = ''; ;) {
    const page = (await send(['list', after])) as ListedEffect[];
    if (page.length === 0) return all.sort((one, other) => one.emittedAt - other.emittedAt);
    all.push(...page.filter(isSelected));
    after = page.at(-1)!.key;
  }
}

function listed(effects: readonly ListedEffect[], flags: SelectFlags): Output {
  const date = (time: number): string => new Date(time).toISOString();
  const lines = effects.flatMap((effect) => {
    const { key, name, input, owner = '', emittedAt, dueAt, failures, error, abandoned } = effect;
    const shown = input === undefined ? '' : sanitizeJson(toJson(input));
    const cut = shown.length > MAX_SHOWN_INPUT ? `${shown.slice(0, MAX_SHOWN_INPUT)}…` : shown;
    const whose = owner === '' ? '' : `  for ${sanitizeLine(String(owner))}`;
    const first = `${key}  ${date(emittedAt)}  ${sanitizeLine(name)}(${cut})${whose}`;
    const shownLines = [first];
    if (abandoned !== undefined) {
      const run = abandoned.mayHaveRun ? 'may have run' : 'has not run';
      shownLines.push(
        `  abandoned (${abandoned.reason}), ${run}, and waits for its onAbandoned command`,
      );
    }
    const times = failures === 1 ? 'once' : `${failures} times`;
    if (failures > 0)
      shownLines.push(`  failed ${times}, next at ${date(dueAt)}: ${sanitizeLine(error!)}`);
    return shownLines;
  });
  const json = effects.map(({ input, owner = '', emittedAt, dueAt, expiresAt, ...rest }) => ({
    ...rest,
    ...(owner !== '' && { owner }),
    ...(input !== undefined && { input: toJson(input) }),
    emittedAt: date(emittedAt),
    dueAt: date(dueAt),
    ...(expiresAt !== undefined && { expiresAt: date(expiresAt) }),
  }));
  const none = isFiltered(flags)
    ? 'No waiting effect matches these options.'
    : 'No effects are waiting.';
  return { text: lines.join('\n') || none, json: { effects: json } };
}

async function change(
  send: Send,
  verb: 'retry' | 'drop',
  keys: readonly string[],
  isSelected: boolean,
): Promise<Output> {
  const found = new Set<string>();
  let next = 0;
  const sendSome = async (): Promise<void> => {
    while (next < keys.length) {
      const some = keys.slice(next, next + KEYS_PER_COMMAND);
      next += KEYS_PER_COMMAND;
      for (const key of (await send([verb, some])) as string[]) found.add(key);
    }
  };
  await Promise.all(Array.from({ length: COMMANDS_AT_ONCE }, sendSome));

  // One that was selected may have ended meanwhile.
  const missing = isSelected ? [] : keys.filter((key) => !found.has(key));
  for (const key of missing) remark(`error: no effect with the key ${sanitizeLine(key)} waits.`);
  return {
    text: `${verb === 'retry' ? 'Retrying' : 'Dropped'} ${found.size} ${found.size === 1 ? 'effect' : 'effects'}.`,
    json: { keys: [...found] },
    code: missing.length > 0 ? EXIT.missing : EXIT.pass,
  };
}
