/** One member, with `GET /KEY` and `PUT /KEY` over HTTP. README.md explains its environment. */
import { createServer } from 'node:http';
import { hostname } from 'node:os';
import { text } from 'node:stream/consumers';
import { Member, stop } from './member.js';
import { Storage } from './storage.js';
import { Transport } from './transport.js';

const MAX_VALUE_BYTES = 1 << 20;
const STATUS = { committed: 200, ready: 200, rejected: 503, superseded: 503, unknown: 504 };

const {
  PEERS = '127.0.0.1:7001,127.0.0.1:7002,127.0.0.1:7003',
  LISTEN = '127.0.0.1',
  DATA,
  RAFT = '{}',
} = process.env;
const peers = PEERS.split(',').map((address) => address.split(':'));
const addresses = new Map(peers.map(([host, port], at) => [at + 1, { host, port: Number(port) }]));
const id = Number(process.argv[2] ?? peers.findIndex(([host]) => host === hostname()) + 1);
if (!addresses.has(id)) stop(`Give an id from 1 to ${addresses.size}: node main.js 1`);

const storage = new Storage(DATA ?? `data-${id}`);
const transport = new Transport(addresses);
const options = {
  id,
  voters: [...addresses.keys()],
  config: { forwardProposals: true, ...JSON.parse(RAFT) },
};
const member = new Member({
  ...options,
  storage,
  transport,
  ...(await storage.open().catch(stop)),
});
transport.listen({ host: LISTEN, port: addresses.get(id).port }, (rpc) =>
  member.step({ type: 'Receive', rpc }),
);

async function answer(request, response) {
  const { method, url: key, headers } = request;
  const isPut = method === 'PUT' && Number(headers['content-length']) <= MAX_VALUE_BYTES;
  if (!isPut && method !== 'GET') return response.writeHead(400).end();
  const result = await (isPut ? member.put(key, await text(request)) : member.get(key));
  response.writeHead(STATUS[result.outcome]).end(`${JSON.stringify(result)}\n`);
}

createServer((request, response) =>
  answer(request, response).catch(() => response.destroy()),
).listen(Number(process.env.PORT ?? 8000 + id), LISTEN);
