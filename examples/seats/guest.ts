/** A guest books a seat at one office, and looks at it at another. */
import { type ClientIteration, operation } from 'seedraft/programs';

async function ask(method: string, path: string): Promise<unknown> {
  const signal = AbortSignal.timeout(3000);
  const answer = await fetch(`http://office/seats/${path}`, { method, signal });
  if (!answer.ok) throw new Error(await answer.text());
  return await answer.json();
}

export default async function guest({ client, iteration }: ClientIteration): Promise<void> {
  const seat = String(iteration);
  await operation('book', seat, () => ask('POST', `${seat}?guest=guest-${client}`));
  await operation('look', seat, () => ask('GET', seat));
}
