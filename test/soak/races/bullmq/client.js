import { operation } from 'seedraft/programs';

export default async function user({ client, iteration }) {
  for (const step of ['mail', 'bounce', 'order', 'welcome', 'rate']) {
    const url = `http://app/${step}/user-${client}-${iteration}`;
    await operation(step, async () => (await fetch(url, { method: 'POST' })).text());
  }
}
