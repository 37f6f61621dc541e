/**
 * `seedraft debug entries`: shows the log of a data directory or of a running member, with decoded
 * commands.
 */
import { existsSync } from 'node:fs';
import type { Client } from '../../../../client/src/index.ts';
import type { Entry } from '../../../../core/src/index.ts';
import { inputOf, isRequest, readChange, toJson } from '../../../../machine/src/index.ts';
import { decodeEnvelope, describeCommand } from '../../../../replica/src/index.ts';
import { readMachineMark } from '../../../../store/src/level/index.ts';
import { EXIT, sanitizeLine, UsageError, wholeNumber } from '../../../../support/src/index.ts';
import { table } from '../../../../testbed/src/index.ts';
import type { CliCommand } from '../command.ts';
import { jsonText, out } from '../output.ts';
import { addConnectOptions, type ConnectFlags, withClient } from '../shared/connect.ts';
import { openDirectory } from '../shared/open-directory.ts';

interface EntryFlags extends ConnectFlags {
  readonly from: string;
  readonly to?: string;
}

interface Range {
  readonly from: number;
  readonly to: number;
}

export function addDebugEntries(debug: CliCommand): void {
  debug
    .command('entries')
    .summary('the entries in a log')
    .description(
      'Prints the log entries of a data directory or a running member. Entries compacted into a ' +
        'snapshot are not shown. With tables, it shows the rows that each changes. --json prints one object per line.',
    )
    .argument('<dir or host:port>', "a data directory, or a member's client address")
    .option('--from <index>', 'first index to show', '1')
    .option('--to <index>', 'last index to show')
    .use(addConnectOptions)
    .examples(
      ['debug entries seedraft-data --from 1000 --to 1020', 'with their commands'],
      ['debug entries 127.0.0.1:7401', "from a running member's memory"],
    )
    .runs((source: string, flags: EntryFlags) => printEntries(source, flags));
}

async function printEntries(source: string, flags: EntryFlags): Promise<number> {
  const from = wholeNumber('--from', flags.from);
  const to = flags.to === undefined ? Number.MAX_SAFE_INTEGER : wholeNumber('--to', flags.to);
  const isJson = flags.json === true;

  if (!existsSync(source) && /^(\[[^\]]+\]|[^:\s/]+):\d{1,5}$/.test(source)) {
    return await withClient({ ...flags, endpoints: source, json: false }, async (client) => {
      const { lastIndex, machine } = await client.status({ address: source });
      const entries = await fetchFromMember(client, source, { from, to: Math.min(to, lastIndex) });
      return { text: formatEntries(entries, isJson, machine !== undefined), json: null };
    });
  }

  const entries = readFromDirectory(source, { from, to });
  const text = formatEntries(entries, isJson, readMachineMark(source) !== null);
  if (text !== '') out(text);
  return EXIT.pass;
}

function readFromDirectory(directory: string, { from, to }: Range): readonly Entry[] {
  const { member, sentence } = openDirectory(directory);
  if (member === null) throw new UsageError(`the log cannot be read: ${sentence}`);
  return member.core.entries.filter(({ index }) => index >= from && index <= to);
}

/** Fetches entries page by page. */
async function fetchFromMember(client: Client, address: string, range: Range): Promise<Entry[]> {
  const all: Entry[] = [];
  for (let { from, to } = range; from <= to;) {
    const page = await client.entries({ from, to }, { address });
    if (page.length === 0) break;
    all.push(...page);
    from = page.at(-1)!.index + 1;
  }
  return all;
}

function formatEntries(entries: readonly Entry[], isJson: boolean, isDefined: boolean): string {
  if (isJson) return entries.map((entry) => jsonText(entryJson(entry, isDefined))).join('\n');
  const rows = entries.map((entry) => {
    const { index, term, kind, bytes, session, what, rows = [] } = entryJson(entry, isDefined);
    const changed = rows.length === 0 ? '' : ` changes ${shortened(rows)}`;
    return [`${index}`, `${term}`, kind, `${bytes}`, session, (shortened(what) + changed).trim()];
  });
  return table(['index', 'term', 'kind', 'bytes', 'session', 'what'], rows);
}

function entryJson(entry: Entry, isDefined: boolean) {
  const { index, term, data, configuration } = entry;
  const command = describeCommand(entry);
  const session =
    command === null || command.sessionId === 0 ? '' : `${command.sessionId}/${command.sequence}`;
  const what = command === null ? configuration : command.body;
  const evaluated = command && decodeEnvelope(entry).evaluated;
  const change = evaluated ? readChange(evaluated[2]) : null;
  return {
    index,
    term,
    kind: command?.kind ?? entry.kind,
    bytes: data.length,
    time: command?.time ?? null,
    session,
    what: isDefined ? withInputs(what) : what,
    ...(change && { date: change.date, rows: change.rows.map(toJson) }),
  };
}

/** Decodes the inputs in a command or a batch for a machine of `defineMachine`. */
function withInputs(body: unknown): unknown {
  if (!isRequest(body)) return Array.isArray(body) ? body.map(withInputs) : body;
  try {
    return body.length === 1 ? body : [body[0], toJson(inputOf(body))];
  } catch {
    // A client may send any bytes.
    return body;
  }
}

const MAX_BODY_LENGTH = 100;

function shortened(what: unknown): string {
  if (what === null) return '';
  const text = sanitizeLine(jsonText(what));
  return text.length > MAX_BODY_LENGTH ? `${text.slice(0, MAX_BODY_LENGTH)}...` : text;
}
