import { type ClientIteration, operation } from 'seedraft/programs';

/** One customer's visit. Each client makes one after another. */
export default async function visit({ client, visit }: ClientIteration): Promise<void> {
  const order = `${client}-${visit}`;
  await operation('order', order, async () => {
    const answer = await fetch(`http://shop/orders/${order}`, { method: 'POST' });
    return answer.status;
  });
  await operation('bill', order, async () => {
    const answer = await fetch(`http://bank/charges/${order}`);
    return await answer.json();
  });
}
