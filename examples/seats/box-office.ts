/** One of three box offices: a web server with a member of the cluster inside. */
import { createServer } from 'node:http';
import { hostname } from 'node:os';
import { createNode } from 'seedraft/server';
import { Seats } from './seats.ts';

const members = [1, 2, 3].map((id) => ({ id, address: `office-${id}:7400` }));
const own = members.find(({ address }) => address.startsWith(hostname()))!;
const node = await createNode({
  ...own,
  peers: members.filter((member) => member !== own),
  data: '/data',
  machine: () => new Seats(),
  insecure: true,
});
const reads = process.env.READS === 'stale' ? 'stale' : 'linearizable';

/** `GET /seats/12`, `POST /seats/12?guest=ann`: answers with the guest who has the seat. */
const server = createServer(async ({ method, url }, response) => {
  const { pathname, searchParams } = new URL(url!, 'http://office');
  const seat = pathname.slice('/seats/'.length);
  try {
    const guest =
      method === 'POST'
        ? await node.propose([seat, searchParams.get('guest')])
        : await node.query(seat, reads);
    response.end(JSON.stringify(guest));
  } catch (error) {
    response.writeHead(503).end(String(error));
  }
});
server.listen(80);

process.once('SIGTERM', async () => {
  server.close();
  await node.stop();
});
