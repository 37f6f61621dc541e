/** Writes one key of a cluster, and asks nothing once the faults are over. */
import { connect } from 'seedraft/client';
import { operation } from 'seedraft/programs';

let client;

export default async function write() {
  client ??= await connect({ endpoints: ['store-1:7001', 'store-2:7001', 'store-3:7001'] });
  await operation('put', async () => void (await client.kv().put('key', 'value')));
}
