/** The load generator for `bare-member.ts`: one client, controlled by JSON lines (load.ts). */
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { createInterface } from 'node:readline';
import { setTimeout as pause } from 'node:timers/promises';
import { measure, respond } from './closed-loop.ts';
import type { Order } from './load.ts';

for await (const line of createInterface({ input: process.stdin })) {
  const order = JSON.parse(line) as Order;
  const leader = order.endpoints[0]!;
  const socket = await dial(leader);
  if (order.do === 'puts') {
    const value = new Uint8Array(order.bytes);
    let onAnswer = (): void => {};
    socket.on('data', () => onAnswer());
    const put = (): Promise<void> =>
      new Promise((resolve) => {
        onAnswer = resolve;
        socket.write(value);
      });
    respond(await measure(order, [put]));
  } else respond({ leader });
  socket.destroy();
}

async function dial(address: string): Promise<Socket> {
  const [host, port] = address.split(':');
  for (let attempt = 1; ; attempt += 1) {
    const socket = connect({ host: host!, port: Number(port), noDelay: true });
    try {
      await once(socket, 'connect');
      return socket;
    } catch (error) {
      if (attempt === 200) throw error;
      await pause(50);
    }
  }
}
