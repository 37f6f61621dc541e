import { type ClientIteration, operation } from 'seedraft/programs';

async function ask(method: string, path: string): Promise<unknown> {
  const response = await fetch(`http://shop${path}`, { method, signal: AbortSignal.timeout(5000) });
  if (!response.ok) throw new Error(await response.text());
  return await response.json();
}

/** Orders one seat and checks its bill. Each simulated client calls this in a loop. */
export default async function customer({ client, iteration }: ClientIteration): Promise<void> {
  const order = `${client}-${iteration}`;
  await operation('order', order, () => ask('POST', `/orders/${order}`));
  await operation('bill', order, () => ask('GET', `/orders/${order}/charges`));
}
