/** Retries requests that time out, and then checks the bill. */
import { connect } from 'node:net';
import { type ClientIteration, operation } from 'seedraft/programs';

function ask(text: string): Promise<string> {
  return new Promise((resolve, reject) => {
    const socket = connect(80, 'bank');
    let answer = '';
    socket.setTimeout(500, () => socket.destroy(new Error('no answer')));
    socket.on('error', reject);
    socket.on('data', (data) => {
      answer += data;
    });
    socket.on('end', () => resolve(answer.trim()));
    socket.write(`${text}\n`);
  });
}

export default async function buy({ client, iteration }: ClientIteration): Promise<void> {
  const order = `${client}-${iteration}`;
  for (let attempt = 0; attempt < 3; attempt += 1) {
    const answer = await operation('charge', order, () => ask(`charge ${order}`));
    if (answer !== undefined) break;
  }
  await operation('bill', order, async () => Number(await ask(`show ${order}`)));
}
