/** Reads and writes a few keys with the published client, whatever the version of the members. */
import { type Client, connect } from 'seedraft/client';
import { type ClientIteration, expose, operation } from 'seedraft/programs';

const MEMBERS = ['store-1', 'store-2', 'store-3'];
const KEYS = ['a', 'b', 'c'];
const endpoints = MEMBERS.map((name) => `${name}:7001`);
let connected: Client | null = null;

export default async function visit({ client, iteration }: ClientIteration): Promise<void> {
  connected ??= await connect({ endpoints }).catch(() => null);
  if (connected === null) return;
  const store = connected.kv('default');
  const key = KEYS[Math.floor(Math.random() * KEYS.length)]!;
  const value = `${client}-${iteration}`;
  if (Math.random() < 0.5)
    await operation('get', { key }, async () => (await store.get(key))?.value ?? null);
  else await operation('put', { key, value }, () => store.put(key, value));
}

export async function afterwards(): Promise<void> {
  const levels = await Promise.all(
    MEMBERS.map(async (name) => {
      const answer = await fetch(`http://${name}:7002/status`);
      return ((await answer.json()) as { readonly level?: number }).level;
    }),
  );
  expose('levels', levels);
}
