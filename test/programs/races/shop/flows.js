// What users do in the shop, each as a client.
import { operation } from 'seedraft/programs';

const step = (name, route, input) =>
  operation(name, async () => {
    const body = JSON.stringify(input);
    const options = { method: 'POST', body, signal: AbortSignal.timeout(1000) };
    return (await fetch(`http://shop/${route}`, options)).json();
  });
const userOf = ({ client, iteration }) => `user-${client}-${iteration}`;

export async function everything(iteration) {
  const user = userOf(iteration);
  await step('sign up', 'signUp', { email: user });
  await step('count', 'count', {});
  const { token } = await step('send link', 'sendLink', { email: user });
  await step('log in', 'logIn', { token });
  await step('deposit', 'deposit', { account: 'account 1', amount: 10 });
  await step('open ward', 'openWard', { ward: user });
  await step('ann leaves', 'leave', { ward: user, name: 'ann' });
  await step('bob leaves', 'leave', { ward: user, name: 'bob' });
  await step('vote', 'vote', { poll: user });
  await step('charge', 'charge', { key: user });
  await step('bill', 'bill', { buyer: user });
}

export const print = (iteration) => step('buy', 'buy', { item: 'print', buyer: userOf(iteration) });

export async function queue(iteration) {
  await step('enqueue', 'enqueue', { queue: userOf(iteration) });
  await step('work', 'work', { queue: userOf(iteration) });
}
