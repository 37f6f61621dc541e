/**
 * The HTTP store of raftify's examples: keys and values as paths, answers in plain text. It only
 * supports reading and writing.
 */
import { type OpenStore, OperationError, randomEndpoint, UnexpectedAnswer } from '../store.ts';
import { exchange } from './http.ts';

export const openRaftify: OpenStore = async (endpoints, timeout) => {
  const ask = async (method: 'GET' | 'PUT', ...operands: string[]) => {
    const path = `/store/${operands.map(encodeURIComponent).join('/')}`;
    const result = await exchange({ endpoint: randomEndpoint(endpoints), method, path }, timeout);
    const { status, text } = result;
    if (status === 504) throw new OperationError('unknown', text);
    if (status === 503) throw new OperationError('not applied', text);
    const isMissing = status === 400 && method === 'GET' && text.startsWith('MISSING');
    if (status === 200 || isMissing) return result;
    throw new UnexpectedAnswer('raftify', `${method} ${path}`, `${status} ${text}`);
  };
  return {
    get: async (key) => {
      const { status, text } = await ask('GET', key);
      return status === 200 ? text : null;
    },
    put: async (key, value) => {
      const { text } = await ask('PUT', key, value);
      if (text !== 'OK') throw new UnexpectedAnswer('raftify', `PUT ${key}`, text);
    },
    close: async () => {},
  };
};
