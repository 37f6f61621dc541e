import { setTimeout as sleep } from 'node:timers/promises';
import { operation } from 'seedraft/programs';

async function ask(method, note) {
  const signal = AbortSignal.timeout(500);
  return (await fetch(`http://notes/${note}`, { method, signal })).text();
}

export default async function write({ client, iteration }) {
  const note = `note-${client}-${iteration}`;
  if ((await operation('save', note, () => ask('PUT', note))) === undefined) return;
  await sleep(1000);
  // A kept connection may be dead by now.
  await operation('load', note, () => ask('GET', note).catch(() => ask('GET', note)));
}
