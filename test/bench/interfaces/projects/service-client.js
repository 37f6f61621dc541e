import { operation } from 'seedraft/programs';

export default async function order({ client, iteration }) {
  const id = `${client}-${iteration}`;
  await operation('order', id, async () => {
    const signal = AbortSignal.timeout(1000);
    return (await fetch(`http://shop/orders/${id}`, { method: 'POST', signal })).json();
  });
}
