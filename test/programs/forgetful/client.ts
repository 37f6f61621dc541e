import { type ClientIteration, operation } from 'seedraft/programs';

const ask = async (path: string): Promise<unknown> =>
  (await fetch(`http://store/${path}`, { signal: AbortSignal.timeout(1000) })).json();

export default async function visit({ client, iteration }: ClientIteration): Promise<void> {
  const [key, value] = ['a', `${client}-${iteration}`];
  if (Math.random() < 0.5) await operation('get', { key }, () => ask(key));
  else await operation('put', { key, value }, () => ask(`${key}=${value}`));
}
