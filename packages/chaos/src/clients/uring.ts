/** uring's REST interface: the store, and the ring of vnodes. */
import type { RingNodes } from '../../../check/src/index.ts';
import { type OpenStore, OperationError, randomEndpoint, UnexpectedAnswer } from '../store.ts';
import { exchange, type HttpRequest, tryParseJson } from './http.ts';

interface Reply {
  readonly status: number;
  readonly data: unknown;
}

export const openUring: OpenStore = async (endpoints, timeout) => {
  /** Sends a request. `legal` lists the status codes that it may get. */
  const ask = async (
    method: HttpRequest['method'],
    path: string,
    legal: readonly number[],
    fields?: object,
  ): Promise<Reply> => {
    const body = fields === undefined ? {} : { body: JSON.stringify(fields), type: JSON_TYPE };
    const options = { endpoint: randomEndpoint(endpoints), method, path, ...body };
    const { status, text } = await exchange(options, timeout);
    if (status === 504) throw new OperationError('unknown', text);
    if (status === 503) throw new OperationError('not applied', text);
    const data = tryParseJson(text);
    if (legal.includes(status) && data !== undefined) return { status, data };
    throw new UnexpectedAnswer('uring', `${method} ${path}`, `${status} ${text}`);
  };

  const pathOf = (key: string): string => `/kv/${encodeURIComponent(key)}`;
  return {
    get: async (key) => {
      const { status, data } = await ask('GET', pathOf(key), [200, 404]);
      return status === 200 ? (data as string) : null;
    },
    put: async (key, value) => {
      await ask('POST', pathOf(key), [201], { value });
    },
    cas: async (key, expected, value) => {
      const fields = { ...(expected !== null && { check: expected }), store: value };
      const { status } = await ask('POST', `${pathOf(key)}/cas`, [201, 409], fields);
      return status === 201;
    },
    delete: async (key) => (await ask('DELETE', pathOf(key), [200, 404])).status === 200,
    ring: {
      size: async (size) =>
        (await ask('POST', '/mring', [200, 409], { size, strategy: 'continuous' })).status === 200,
      add: async (node) => nodesOf(await ask('POST', '/mring/node', [200, 412], { node })),
      remove: async (node) => nodesOf(await ask('DELETE', `/mring/node/${node}`, [200, 412])),
      nodes: async () => nodesOf(await ask('GET', '/mring/node', [200, 412])),
    },
    close: async () => {},
  };
};

const JSON_TYPE = 'application/json';

function nodesOf({ status, data }: Reply): RingNodes | null {
  if (status === 412) return null;
  return (data as { id: string; vnodes: number[] }[]).map(({ id, vnodes }) => [id, vnodes]);
}
