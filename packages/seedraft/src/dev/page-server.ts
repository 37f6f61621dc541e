/**
 * The HTTP server of the `dev` page. Its routes bypass every rule of the application, so they
 * require a token that other web pages cannot obtain. The token is in the fragment of the page's
 * URL, which browsers do not send. A cookie would not do, since browsers share cookies among all
 * ports of a host.
 */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer, type IncomingMessage } from 'node:http';
import { json } from 'node:stream/consumers';
import { NO_SNIFFING, validateRequest } from '../../../api/src/origin.ts';
import { type Address, Credentials, formatAddress } from '../../../node/src/index.ts';
import type { DevRoutes } from '../../../viewer/src/index.ts';

export type PageRoutes = {
  readonly [Name in keyof DevRoutes]: (
    request: Parameters<DevRoutes[Name]>[0],
  ) => Promise<ReturnType<DevRoutes[Name]>>;
};

type Answer = readonly [status: number, type: string, body: string];

const MAX_BODY_BYTES = 1 << 20;
const HEADERS = {
  'cache-control': 'no-store',
  'content-security-policy': "frame-ancestors 'none'",
  'cross-origin-opener-policy': 'same-origin',
  'cross-origin-resource-policy': 'same-origin',
  'x-frame-options': 'DENY',
  ...NO_SNIFFING,
};

/** Returns the URL of the page with its token. Rejects if the port is in use. */
export async function openPage(address: Address, routes: PageRoutes): Promise<string> {
  const token = randomBytes(16).toString('hex');
  const credentials = new Credentials({ clients: { tokens: [{ token, role: 'admin' }] } });
  const server = createServer((request, response) => {
    void answer(request, credentials, routes)
      .catch((error: Error) => failure(400, error.message))
      .then(([status, type, body]) =>
        response
          .writeHead(status, { 'content-type': `${type}; charset=utf-8`, ...HEADERS })
          .end(body),
      );
  });
  await once(server.listen(address), 'listening');
  return `http://${formatAddress(address)}/#${token}`;
}

const failure = (status: number, error: string): Answer => [
  status,
  'application/json',
  JSON.stringify({ error }),
];

async function answer(
  request: IncomingMessage,
  credentials: Credentials,
  routes: PageRoutes,
): Promise<Answer> {
  const { headers, method, url = '' } = request;
  if (validateRequest(request, { origins: [] }) !== null)
    return failure(
      403,
      'Other web pages have no access. Open the link that the development server printed.',
    );
  if (method === 'GET' && url === '/')
    return [200, 'text/html', readFileSync(new URL('../dev.html', import.meta.url), 'utf8')];
  if (credentials.roleOf(headers.authorization?.replace('Bearer ', '') ?? '') !== 'admin')
    return failure(
      401,
      'Each start of the development server prints a new link. Open the latest one.',
    );

  const name = url.slice(1) as keyof PageRoutes;
  if (method !== 'POST' || !Object.hasOwn(routes, name))
    return failure(404, 'There is no such route.');
  if (!(Number(headers['content-length']) <= MAX_BODY_BYTES))
    return failure(413, `A request has at most ${MAX_BODY_BYTES / 2 ** 20} MiB.`);
  const result = await routes[name]((await json(request)) as never);
  return [200, 'application/json', JSON.stringify({ result })];
}
