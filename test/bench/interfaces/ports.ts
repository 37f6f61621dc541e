/** Clients of the HTTP, WebSocket and JSON ports, and of etcd's HTTP gateway. Each has one connection. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { Agent, type IncomingMessage, request } from 'node:http';
import { connect } from 'node:net';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { WebSocket } from 'ws';
import type { Store } from './stores.ts';

export type PortClient = Pick<Store, 'put' | 'get' | 'close'>;

const HOST = '127.0.0.1';

export interface HttpClient {
  /** Posts the body as JSON, or makes a GET without one. Resolves with the text of a success. */
  ask(path: string, body?: unknown): Promise<string>;
  close(): Promise<void>;
}

export function openHttp(port: number): HttpClient {
  const agent = new Agent({ keepAlive: true, maxSockets: 1 });
  async function ask(path: string, body?: unknown): Promise<string> {
    const method = body === undefined ? 'GET' : 'POST';
    const sent = request({ host: HOST, port, path, method, agent }).end(JSON.stringify(body));
    const [response] = (await once(sent, 'response')) as [IncomingMessage];
    const answer = await text(response);
    assert.ok(response.statusCode! < 300, answer);
    return answer;
  }
  return { ask, close: async () => agent.destroy() };
}

export async function openUringHttp(port: number): Promise<PortClient> {
  const { ask, close } = openHttp(port);
  return {
    put: (key, value) => ask(`/kv/${key}`, { value }),
    get: (key) => ask(`/kv/${key}`),
    close,
  };
}

export async function openEtcdGateway(address: string): Promise<PortClient> {
  const { ask, close } = openHttp(Number(address.split(':')[1]));
  return {
    put: (key, value) => ask('/v3/kv/put', { key: btoa(key), value: btoa(value) }),
    get: async (key) => assert.match(await ask('/v3/kv/range', { key: btoa(key) }), /"kvs"/),
    close,
  };
}

export async function openUringSocket(port: number): Promise<PortClient> {
  const socket = new WebSocket(`ws://${HOST}:${port}/uring`);
  await once(socket, 'open');
  async function ask(message: object): Promise<void> {
    socket.send(JSON.stringify(message));
    const answer = String((await once(socket, 'message'))[0]);
    assert.match(answer, /"Selected"|"code":20[01]/);
  }
  await ask({ Select: { rid: 1, protocol: 'KV' } });
  return {
    put: (key, store) => ask({ Put: { rid: 1, key, store } }),
    get: (key) => ask({ Get: { rid: 1, key } }),
    close: async () => socket.terminate(),
  };
}

export async function openRaftnode(port: number): Promise<PortClient> {
  const socket = connect({ host: HOST, port, noDelay: true });
  const lines = createInterface({ input: socket })[Symbol.asyncIterator]();
  async function ask(message: object): Promise<void> {
    socket.write(`${JSON.stringify(message)}\n`);
    const answer = String((await lines.next()).value);
    assert.ok(answer.includes('"data"') && !answer.includes('"error"'), answer);
  }
  return {
    put: (key, value) => ask({ type: 'put', key, value }),
    get: (key) => ask({ type: 'get', key }),
    close: async () => void socket.destroy(),
  };
}
