/** `seedraft rows drop`: deletes a table that the definition no longer declares. */
import type { Client } from 'seedraft/client';
import { type DroppedRows, dropRequest, RejectedError, resultOf, sendUntilRun } from '#machine';
import { ask } from '#server/cluster-view';
import { sanitizeLine } from '#support/escape';
import { EXIT, UsageError } from '#support/exit-codes';
import type { CliCommand } from '../command.ts';
import { remark } from '../output.ts';
import { addConnectOptions, type ConnectFlags, withClient } from '../shared/connect.ts';

export function addRowsDrop(rows: CliCommand): void {
  rows
    .command('drop')
    .summary('delete a table that the machine no longer declares')
    .description(
      'Deletes a table with all its rows, for good. It refuses a table that a running member ' +
        'still declares. Requires the admin role. If it is interrupted, run it again.',
    )
    .argument('<table>')
    .use(addConnectOptions)
    .examples(['rows drop drafts', 'after drafts was removed from state() on every member'])
    .runs((table: string, flags: ConnectFlags) =>
      withClient(flags, async (client, timeout) => {
        await assertUndeclared(client, table, timeout);
        return drop(client, table, timeout);
      }),
    );
}

/** During a deployment that adds a table, the leader may be the only member that lacks it. */
async function assertUndeclared(client: Client, table: string, timeout: number): Promise<void> {
  const first = await client.status();
  if (first.rows === undefined) throw new UsageError('the machine of this cluster has no tables.');
  const others = first.configuration.members.filter(
    ({ id, clientAddress }) => id !== first.id && clientAddress !== '',
  );
  const answers = await Promise.all(others.map((one) => ask(client, one.clientAddress, timeout)));
  for (const { id, rows } of [first, ...answers.flatMap(({ status }) => status ?? [])]) {
    if (rows?.differences === undefined)
      throw new UsageError(`member ${id} cannot drop tables. Upgrade it to seedraft 0.5.0 first.`);
    const exists = rows.tables.some(({ name }) => name === table);
    if (!exists || rows.differences.lackedTables.includes(table)) continue;
    throw new UsageError(
      `member ${id} still declares the table ${sanitizeLine(table)}. Remove it from state(), and deploy that to every member first.`,
    );
  }
}

async function drop(
  client: Client,
  table: string,
  timeout: number,
): ReturnType<Parameters<typeof withClient>[1]> {
  const send = (options?: { timeout: number }): Promise<unknown> =>
    client.command(dropRequest(table), options);
  let rows = 0;
  try {
    for (let left = Infinity; left > 0; ) {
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
  const counted = rows === 1 ? '1 row' : `${rows.toLocaleString('en')} rows`;
  return { text: `Dropped ${sanitizeLine(table)} with ${counted}.`, json: { table, rows } };
}
