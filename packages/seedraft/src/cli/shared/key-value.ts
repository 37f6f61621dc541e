/** Connects the commands that need the key-value store. */
import { type Client, SeedraftError } from '../../../../client/src/index.ts';
import { commandLine, UsageError } from '../../../../support/src/index.ts';
import { withClient } from './connect.ts';

/** Like `withClient`, but sends no command to another machine, whose `apply` might throw on it. */
export const withKeyValueClient: typeof withClient = (flags, action, connectUntil) =>
  withClient(
    flags,
    async (client, timeout) => {
      await assertKeyValueStore(client);
      return action(client, timeout);
    },
    connectUntil,
  );

/** Asks with a query, which stops no member, and which classes that wrap the store answer too. */
async function assertKeyValueStore(client: Client): Promise<void> {
  try {
    await client.kv().get('seedraft', { mode: 'stale' });
  } catch (error) {
    if (!(error instanceof SeedraftError)) throw error;
    if (error.code === 'TIMEOUT' || error.code === 'UNAUTHORIZED') throw error;
    if (error.code !== 'BAD_REPLY' && error.code !== 'MACHINE_ERROR') return;
    throw new UsageError(
      `this cluster runs another machine than the key-value store. For its operations: ${commandLine('call')}`,
    );
  }
}
