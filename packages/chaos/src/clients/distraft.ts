/**
 * distraft's HTTP interface: keys as paths, values as forms; followers redirect to the leader. It
 * only supports reading and writing.
 */
import { type OpenStore, OperationError, randomEndpoint, UnexpectedAnswer } from '../store.ts';
import { follow, tryParseJson } from './http.ts';

export const openDistraft: OpenStore = async (endpoints, timeout) => {
  const ask = async (key: string, value?: string): Promise<unknown> => {
    const path = `/${encodeURIComponent(key)}`;
    const isRead = value === undefined;
    const body = isRead ? undefined : new URLSearchParams({ value }).toString();
    const { status, text } = await follow(
      {
        endpoint: randomEndpoint(endpoints),
        method: isRead ? 'GET' : 'POST',
        path,
        ...(body !== undefined && { body, type: 'application/x-www-form-urlencoded' }),
      },
      timeout,
    );

    const reply = tryParseJson(text) as
      | { ok?: boolean; code?: string; value?: unknown }
      | undefined;
    if (status === 200 && reply?.ok === true) return reply.value;
    const isRefusal = status === 503 && reply?.ok === false;
    if (isRefusal)
      throw new OperationError(reply.code === 'UNKNOWN' ? 'unknown' : 'not applied', text);
    throw new UnexpectedAnswer('distraft', path, `${status} ${text}`);
  };

  return {
    get: async (key) => (await ask(key)) as string | null,
    put: async (key, value) => {
      await ask(key, value);
    },
    close: async () => {},
  };
};
