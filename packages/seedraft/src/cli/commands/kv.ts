/** `seedraft kv`: the built-in key-value store from a terminal. */

import { isUtf8 } from 'node:buffer';
import { Argument } from 'commander';
import type { Client } from '../../../../client/src/index.ts';
import type { KvItem, KvValue } from '../../../../kv/src/index.ts';
import { parseJsonText } from '../../../../machine/src/index.ts';
import { EXIT, shellWord, UsageError, wholeNumber } from '../../../../support/src/index.ts';
import type { CliCommand } from '../command.ts';
import { STOP_SIGNALS } from '../interrupt.ts';
import { jsonText, note, out, outputClosed } from '../output.ts';
import { addConnectOptions, type ConnectFlags } from '../shared/connect.ts';
import { withKeyValueClient } from '../shared/key-value.ts';
import { parseTime } from '../shared/time.ts';

interface KvFlags extends ConnectFlags {
  readonly namespace: string;
  readonly jsonValue?: boolean;
  readonly ttl?: string;
  readonly ifAbsent?: boolean;
  readonly consistency: 'linearizable' | 'lease' | 'stale';
  readonly absent?: boolean;
  readonly revision?: string;
  readonly expect?: string;
  readonly limit: string;
  readonly after?: string;
}

const CONSISTENCIES = ['linearizable', 'lease', 'stale'];

export function addKv(program: CliCommand): void {
  const kv = program.command('kv');
  const command = (line: string, summary: string): CliCommand =>
    kv
      .command(line)
      .summary(summary)
      .description(summary)
      .use(addConnectOptions)
      .option(
        '-n, --namespace <text>',
        'key namespace; Redis and the other protocols use the default one',
        'default',
      );
  const withReadOptions = (one: CliCommand): CliCommand =>
    one.option('--consistency <how>', CONSISTENCIES.join(', '), 'linearizable');
  const withWriteOptions = (one: CliCommand): CliCommand =>
    one
      .option('--json-value', 'values are JSON, not text')
      .option('--ttl <time>', 'expire after this much cluster time');

  withReadOptions(command('get', 'print the value of a key'))
    .argument('<key>')
    .examples(
      ['kv get greeting', 'prints only the value'],
      ['kv get greeting --json', 'with its revision'],
    )
    .runs((key: string, flags: KvFlags) => withKeyValueClient(flags, get(key, flags)));
  withWriteOptions(command('put', 'store a value'))
    .argument('<key>')
    .argument('<value>')
    .option('--if-absent', 'only if there is no such key')
    .runs((key: string, value: string, flags: KvFlags) =>
      withKeyValueClient(flags, put(key, value, flags)),
    );
  command('delete', 'delete a key')
    .argument('<key>')
    .runs((key: string, flags: KvFlags) => withKeyValueClient(flags, remove(key, flags)));
  withWriteOptions(command('cas', 'store a value only if the key is as expected'))
    .argument('<key>')
    .argument('<value>')
    .option('--expect <value>', 'expected value')
    .option('--revision <n>', 'expected revision')
    .option('--absent', 'expect that the key does not exist')
    .runs((key: string, value: string, flags: KvFlags) =>
      withKeyValueClient(flags, cas(key, value, flags)),
    );
  command('incr', 'add to an integer and print the result; an absent key counts as 0')
    .addArgument(new Argument('<key>'))
    .addArgument(new Argument('[by]').default('1'))
    .examples(
      ['kv incr visits', 'adds 1'],
      ['kv incr stock -- -5', 'subtracts 5; -- ends the options'],
    )
    .runs((key: string, by: string, flags: KvFlags) =>
      withKeyValueClient(flags, increment(key, by, flags)),
    );
  command('expire', 'expire a key after this much cluster time; `never` removes the expiry')
    .argument('<key>')
    .argument('<time>')
    .runs((key: string, time: string, flags: KvFlags) =>
      withKeyValueClient(flags, expire(key, time, flags)),
    );
  withReadOptions(command('scan', 'print the keys that begin with a prefix'))
    .addArgument(new Argument('[prefix]').default(''))
    .option('--limit <n>', 'maximum number of keys', '1000')
    .option('--after <key>', 'start after this key, to continue a scan')
    .examples(
      ['kv scan session: --limit 1000000', 'up to a million, page by page'],
      ['kv scan session: --after session:17', 'the next thousand'],
    )
    .runs((prefix: string, flags: KvFlags) => withKeyValueClient(flags, scan(prefix, flags)));
  command('watch', 'print the keys that begin with a prefix, then each change, until Ctrl-C')
    .addArgument(new Argument('[prefix]').default(''))
    .runs((prefix: string, flags: KvFlags) => withKeyValueClient(flags, watch(prefix, flags)));
}

type Action = Parameters<typeof withKeyValueClient>[1];

function get(key: string, flags: KvFlags): Action {
  const mode = consistency(flags);
  return async (client) => {
    const item = await client.kv(flags.namespace).get(key, { mode });
    if (item === null) {
      if (!flags.json) note('there is no such key');
      return { text: '', json: { key, found: false }, code: EXIT.missing };
    }
    return { text: formatValue(item.value), json: { ...itemJson(item), found: true } };
  };
}

function put(key: string, text: string, flags: KvFlags): Action {
  const value = parsedValue(text, flags);
  const ttl = ttlOption(flags);
  return async (client) => {
    const options = { ...ttl, ...(flags.ifAbsent && { ifAbsent: true }) };
    return writeOutput(key, await client.kv(flags.namespace).put(key, value, options));
  };
}

function cas(key: string, text: string, flags: KvFlags): Action {
  const value = parsedValue(text, flags);
  const ttl = ttlOption(flags);
  const given = [flags.expect, flags.revision, flags.absent].filter((one) => one !== undefined);
  if (given.length !== 1) throw new UsageError('give one of --expect, --revision and --absent.');

  const expected =
    flags.expect !== undefined
      ? (['value', parsedValue(flags.expect, flags)] as const)
      : flags.revision !== undefined
        ? (['revision', wholeNumber('--revision', flags.revision)] as const)
        : (['absent'] as const);
  return async (client) =>
    writeOutput(key, await client.kv(flags.namespace).cas(key, expected, value, ttl));
}

function remove(key: string, { namespace }: KvFlags): Action {
  return async (client) => {
    const previous = await client.kv(namespace).delete(key);
    const json = { key, deleted: previous !== null };
    return { text: previous === null ? 'there is no such key' : 'deleted', json };
  };
}

function increment(key: string, text: string, { namespace }: KvFlags): Action {
  if (!/^-?\d{1,19}$/.test(text)) throw new UsageError(`${text}: give a whole number of 64 bits.`);
  return async (client) => {
    const value = await client.kv(namespace).increment(key, BigInt(text));
    return { text: `${value}`, json: { key, value: `${value}` } };
  };
}

function expire(key: string, time: string, { namespace }: KvFlags): Action {
  const ttl = time === 'never' ? null : parseTime('<time>', time);
  return async (client) => {
    const kv = client.kv(namespace);
    const updated = await (ttl === null ? kv.persist(key) : kv.expire(key, ttl));
    if (updated === null) {
      return { text: 'there is no such key', json: { key, found: false }, code: EXIT.missing };
    }
    const text = ttl === null ? 'does not expire' : `expires in ${ttl / 1000} s`;
    return { text, json: { key, found: true, expires: updated.expires } };
  };
}

/**
 * The largest page that a member returns. A scan of up to this many keys is one consistent view.
 */
const MAX_PAGE_SIZE = 10_000;
/** Page size for longer lists, small enough not to delay other requests. */
const PAGE_SIZE = 1000;

function scan(prefix: string, flags: KvFlags): Action {
  const mode = consistency(flags);
  const limit = wholeNumber('--limit', flags.limit, 1);
  const pageSize = limit <= MAX_PAGE_SIZE ? limit : PAGE_SIZE;
  return async (client) => {
    const kv = client.kv(flags.namespace);
    const items: ReturnType<typeof itemJson>[] = [];
    let { after } = flags;
    for (let left = limit; ;) {
      const from = after === undefined ? {} : { after };
      const page = await kv.scan(prefix, { mode, limit: Math.min(left, pageSize), ...from });
      left -= page.items.length;
      after = page.items.at(-1)?.key;

      if (flags.json) items.push(...page.items.map(itemJson));
      else if (page.items.length > 0) out(page.items.map(lineOf).join('\n'));
      if (outputClosed.aborted) return { text: '', json: null };
      if (page.more && left > 0) continue;
      if (page.more) note(`more keys follow: continue with --after ${shellWord(after!)}`);
      return { text: '', json: { items, more: page.more, index: page.index } };
    }
  };
}

const lineOf = ({ key, value }: KvItem): string => `${key}\t${formatValue(value)}`;

/** Interval of progress messages while the first answer takes long, ms. */
const PROGRESS_INTERVAL = 5000;

function watch(prefix: string, flags: KvFlags): Action {
  return async (client: Client) => {
    const stop = (): void => void client.close({ within: 0 });
    for (const name of STOP_SIGNALS) process.once(name, stop);
    outputClosed.addEventListener('abort', stop);

    const kv = client.kv(flags.namespace);
    note(`listing the current keys first: the namespace has ${await kv.count()} keys`);
    const progress = setInterval(
      () => note('still listing the current keys ...'),
      PROGRESS_INTERVAL,
    );
    try {
      for await (const event of kv.watch(prefix)) {
        clearInterval(progress);
        out(flags.json ? jsonText(event) : formatEvent(event));
      }
    } finally {
      clearInterval(progress);
    }
    return { text: '', json: null };
  };
}

function formatEvent(
  event: { readonly type: string; readonly index: number } & Record<string, unknown>,
): string {
  switch (event.type) {
    case 'reset': {
      const items = event.items as readonly KvItem[];
      return [`@${event.index} now`, ...items.map((item) => `  ${lineOf(item)}`)].join('\n');
    }
    case 'put': {
      const item = event.item as KvItem;
      return `@${event.index} put ${item.key}\t${formatValue(item.value)}`;
    }
    default:
      return `@${event.index} delete ${event.key as string}`;
  }
}

function writeOutput(key: string, result: { readonly status: string } & Record<string, unknown>) {
  if (result.status === 'stored') {
    return {
      text: `stored, revision ${result.revision}`,
      json: { key, stored: true, revision: result.revision },
    };
  }
  const current = result.current as KvItem | null;
  return {
    text:
      current === null
        ? 'not stored: there is no such key'
        : `not stored: the value is ${formatValue(current.value)}, revision ${current.revision}`,
    json: { key, stored: false, current: current === null ? null : itemJson(current) },
    code: EXIT.missing,
  };
}

function consistency({ consistency: mode }: KvFlags): KvFlags['consistency'] {
  if (CONSISTENCIES.includes(mode)) return mode;
  throw new UsageError(`--consistency ${mode}: give one of ${CONSISTENCIES.join(', ')}.`);
}

function ttlOption({ ttl }: KvFlags): { ttl?: number } {
  return ttl === undefined ? {} : { ttl: parseTime('--ttl', ttl) };
}

function parsedValue(text: string, { jsonValue }: KvFlags): KvValue {
  if (!jsonValue) return text;
  try {
    return parseJsonText(text) as KvValue;
  } catch (error) {
    throw new UsageError(`${text} is not JSON: ${(error as Error).message}`);
  }
}

/**
 * Formats a value for the terminal. Text is printed as is, even if a Redis client stored it as
 * bytes. Other values are printed as JSON, with bytes in base64.
 */
function formatValue(value: KvValue): string {
  const text = value instanceof Uint8Array ? printable(value) : value;
  return typeof text === 'string' ? text : jsonText(value);
}

/** Decodes bytes as UTF-8. Returns null if they are invalid or contain invisible characters. */
function printable(bytes: Uint8Array): string | null {
  const text = Buffer.from(bytes).toString('utf8');
  const isText = isUtf8(bytes) && !/[^\P{C}\n\t]/u.test(text);
  return isText ? text : null;
}

function itemJson({ key, value, revision, expires }: KvItem) {
  return { key, value, revision, expires };
}
