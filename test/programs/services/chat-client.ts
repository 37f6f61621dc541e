import { once } from 'node:events';
import http2 from 'node:http2';
import { setTimeout as sleep } from 'node:timers/promises';
import { request } from 'undici';
import { WebSocket } from 'ws';

/** Connects again whenever the connection is lost. */
async function chat(name: string, lines: number): Promise<number> {
  let heard = 0;
  for (let said = 0; said < lines;) {
    const socket = new WebSocket('ws://server:8080', { handshakeTimeout: 1000 });
    socket.on('message', () => {
      heard += 1;
    });
    const closed = new Promise((resolve) => socket.on('close', resolve));
    socket.on('error', (error) => console.log(`${name}: ${error.message}`));
    let isOpen = true;
    void closed.then(() => {
      isOpen = false;
    });
    const talk = async (): Promise<void> => {
      while (isOpen && said < lines) {
        socket.send(`${name} ${said}`);
        said += 1;
        await sleep(50);
      }
      socket.close();
    };
    socket.on('open', () => void talk());
    await closed;
    await sleep(200);
  }
  return heard;
}

async function page(path: string): Promise<string> {
  const session = http2.connect('http://server:8082');
  session.on('error', () => {});
  const stream = session.request({ ':path': path });
  const [headers] = await once(stream, 'response');
  let text = '';
  for await (const chunk of stream.setEncoding('utf8')) text += chunk;
  session.close();
  return `${headers[':status']} ${headers.date} ${text}`;
}

await sleep(100);
const heard = await Promise.all([chat('ann', 60), chat('bob', 60)]);
console.log(
  'all heard:',
  heard.every((lines) => lines >= 60),
);
console.log(await page('/rules'));
const { statusCode, headers } = await request('http://server:8080/');
console.log(statusCode, headers.date);
console.log('done');
