import { createSocket } from 'node:dgram';
import { operation } from 'seedraft/programs';

const waiting = new Map();
const socket = createSocket('udp4').on('message', (bytes) => {
  const answer = JSON.parse(bytes);
  waiting.get(answer.id)(answer);
});

async function call(id, value) {
  const answer = await new Promise((resolve, reject) => {
    waiting.set(id, resolve);
    setTimeout(() => reject(new Error('timeout')), 300);
    socket.send(
      JSON.stringify({ id, value }),
      7000,
      Math.random() < 0.5 ? 'member-1' : 'member-2',
      () => {},
    );
  });
  // A copy of a refused datagram may still take effect.
  if (answer.isRefused) throw new Error('not the leader');
  return answer.value;
}

export default function iterate({ client, iteration }) {
  const id = `${client}-${iteration}`;
  return Math.random() < 0.5
    ? operation('read', () => call(id))
    : operation('write', `v${id}`, () => call(id, `v${id}`));
}
