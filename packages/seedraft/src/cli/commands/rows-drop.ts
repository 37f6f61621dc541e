/** `seedraft rows drop`: deletes a table or field that the definition no longer declares. */
import type { Client } from '../../../../client/src/index.ts';
import {
  type DroppedRows,
  dropRequest,
  RejectedError,
  resultOf,
  sendUntilRun,
} from '../../../../machine/src/index.ts';
import { ask } from '../../../../server/src/index.ts';
import { EXIT, sanitizeLine, UsageError } from '../../../../support/src/index.ts';
import type { MemberStatus } from '../../../../wire/src/index.ts';
import type { CliCommand } from '../command.ts';
import { remark } from '../output.ts';
import { addConnectOptions, type ConnectFlags, withClient } from '../shared/connect.ts';

export function addRowsDrop(rows: CliCommand): void {
  rows
    .command('drop')
    .summary('delete a table or field that the machine no longer declares')
    .description(
      'Deletes a table with all its rows, or a field, for good. It refuses one that a running member ' +
        'still declares. Requires the admin role. If it is interrupted, run it again.',
    )
    .argument('<table>')
    .use(addConnectOptions)
    .examples(['rows drop drafts', 'after drafts was removed from state() on every member'])
    .runs((table: string, flags: ConnectFlags) =>
      withClient(flags, async (client, timeout) => {
        const status = await client.status();
        const kind = status.rows?.fields.includes(table) ? 'field' : 'table';
        await assertUndeclared(client, status, table, timeout);
        return drop(client, kind, table, timeout);
      }),
    );
}

/** During a deployment that adds a table, the leader may be the only member that lacks it. */
async function assertUndeclared(
  client: Client,
  first: MemberStatus,
  table: string,
  timeout: number,
): Promise<void> {
  if (first.rows === undefined) throw new UsageError('the machine of this cluster has no tables.');
  const others = first.configuration.members.filter(
    ({ id, clientAddress }) => id !== first.id && clientAddress !== '',
  );
  const answers = await Promise.all(others.map((one) => ask(client, one.clientAddress, timeout)));
  // Only a refused connection shows that a member is not running.
  const silent = answers.find((one) => one.status === null && one.systemCode !== 'ECONNREFUSED');
  if (silent !== undefined)
    throw new UsageError(
      `the member at ${sanitizeLine(silent.address)} does not answer, and may still declare ${sanitizeLine(table)}. Run this again once it answers, or is removed from the cluster.`,
    );
  const statuses = [first, ...answers.flatMap(({ status }) => status ?? [])];
  const isField = statuses.some(({ rows }) => rows?.fields.includes(table));
  for (const { id, rows } of statuses) {
    if (rows === undefined) throw new UsageError(`the machine of member ${id} has no tables.`);
    const lacked = rows.differences[isField ? 'lackedFields' : 'lackedTables'];
    const exists = rows.fields.includes(table) || rows.tables.some(({ name }) => name === table);
    if (!exists || lacked.includes(table)) continue;
    throw new UsageError(
      `member ${id} still declares the ${isField ? 'field' : 'table'} ${sanitizeLine(table)}. Remove it from state(), and deploy that to every member first.`,
    );
  }
}

async function drop(
  client: Client,
  kind: 'table' | 'field',
  table: string,
  timeout: number,
): ReturnType<Parameters<typeof withClient>[1]> {
  const send = (options?: { timeout: number }): Promise<unknown> =>
    client.command(dropRequest(table), options);
  let rows = 0;
  try {
    for (let left = Infinity; left > 0;) {
      const dropped = resultOf('rows drop', await sendUntilRun(send, { timeout })) as DroppedRows;
      rows += dropped.deleted;
      left = dropped.left;
    }
  } catch (error) {
    if (!(error instanceof RejectedError)) throw error;
    const [code, message] = [error.code, sanitizeLine(String(error.details))];
    if (code === 'INVALID_INPUT') throw new UsageError(`${message}.`);
    remark(`error: ${code}: ${message}. Run the command again to delete the remaining rows.`);
    return { text: '', json: { table, rows, error: { code, message } }, code: EXIT.missing };
  }
  if (kind === 'field')
    return { text: `Dropped the field ${sanitizeLine(table)}.`, json: { field: table } };
  const counted = rows === 1 ? '1 row' : `${rows.toLocaleString('en')} rows`;
  return { text: `Dropped ${sanitizeLine(table)} with ${counted}.`, json: { table, rows } };
}
