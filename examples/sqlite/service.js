// `node service.js N` runs member N of three, or from 4 on joins them.
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';
import { createNode } from 'seedraft/server';
import Accounts from './accounts.js';

const id = Number(process.argv[2]);
const firstPort = Number(process.env.FIRST_PORT ?? 7400);
const addresses = (member) => ({
  address: `127.0.0.1:${firstPort + 10 * member}`,
  clientAddress: `127.0.0.1:${firstPort + 10 * member + 1}`,
});
const others = [1, 2, 3].filter((one) => one !== id).map((one) => ({ id: one, ...addresses(one) }));

const node = await createNode({
  ...addresses(id),
  ...(id <= 3 ? { id, peers: others } : { join: others.map((one) => one.clientAddress) }),
  data: `data/n${id}`,
  machine: () => new Accounts(),
});

async function answer(request) {
  const name = decodeURIComponent(request.url.slice(1));
  if (request.method === 'GET') return node.query({ name });
  return node.propose({ ...(await json(request)), name });
}

const server = createServer(async (request, response) => {
  try {
    const result = await answer(request);
    response.writeHead(result.error ? 409 : 200).end(`${JSON.stringify(result)}\n`);
  } catch (error) {
    // After a 503 the command may still take effect.
    const isInvalid =
      error instanceof SyntaxError || error instanceof URIError || error.code === 'BAD_REQUEST';
    response.writeHead(isInvalid ? 400 : 503).end(`${error.message}\n`);
  }
}).listen(firstPort + 10 * id + 2, '127.0.0.1');

for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => node.stop());
const { code } = await node.stopped;
server.close();
server.closeAllConnections();
process.exitCode = code === 'STOPPED' ? 0 : 1;
