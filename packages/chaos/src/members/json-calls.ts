/** Calls between the campaign's own programs: the path names a function, and the body is JSON. */
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { exchange } from '../clients/http.ts';

/** The server does not keep its process alive. */
export function serveCalls(
  port: number,
  functions: Readonly<Record<string, (input: never) => unknown>>,
): void {
  const answer = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    try {
      let body = '';
      for await (const part of request) body += part;
      const output = await functions[request.url!.slice(1)]!(JSON.parse(body) as never);
      response.end(JSON.stringify(output ?? null));
    } catch (error) {
      response.writeHead(500).end((error as Error).message);
    }
  };
  const server = createServer((request, response) => void answer(request, response));
  server.on('connection', (socket) => socket.unref());
  server.listen(port).unref();
}

export async function call<T>(endpoint: string, name: string, input: unknown = null): Promise<T> {
  const body = JSON.stringify(input);
  const { status, text } = await exchange(
    { endpoint, method: 'POST', path: `/${name}`, body },
    3000,
  );
  if (status !== 200) throw new Error(text);
  return JSON.parse(text) as T;
}
