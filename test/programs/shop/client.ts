import { type ClientIteration, operation } from 'seedraft/programs';

/** Places one order and checks its bill. Each simulated client calls this in a loop. */
export default async function customer({ client, iteration }: ClientIteration): Promise<void> {
  const order = `${client}-${iteration}`;
  await operation('order', order, async () => {
    const answer = await fetch(`http://shop/orders/${order}`, { method: 'POST' });
    return answer.status;
  });
  await operation('bill', order, async () => {
    const answer = await fetch(`http://bank/charges/${order}`);
    return await answer.json();
  });
}
