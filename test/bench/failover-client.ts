/** The simulated client of failover.ts: `seedraft/client` with its default timeouts and backoff. */
import { type Client, connect } from 'seedraft/client';
import { operation } from 'seedraft/programs';

/** A leader fails at each multiple of this, in ms. It leaves time for a second election. */
export const PERIOD = 6000;
/** It writes only for this long before and after a failure, in ms, since writes cost the most. */
const NEAR = 150;

let client: Client | undefined;

export default async function iterate(): Promise<void> {
  if ((performance.now() + NEAR) % PERIOD > 2 * NEAR) return;
  client ??= await connect({ endpoints: ['store-1:7001', 'store-2:7001', 'store-3:7001'] });
  const kv = client.kv();
  await operation('put', async () => {
    await kv.put('key', 'value');
  });
}
