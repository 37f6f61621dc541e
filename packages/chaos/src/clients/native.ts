/**
 * The native protocol, with `seedraft/client`: one client with a session, which finds the leader
 * and repeats requests where that is safe.
 */
import { type Client, connect, SeedraftError } from '../../../client/src/index.ts';
import { type OpenStore, OperationError } from '../store.ts';

/** The clients of other systems use this namespace too. */
export const NAMESPACE = 'default';

/** Connects to the cluster. Returns null if no member answers. */
export async function tryConnect(
  endpoints: readonly string[],
  call: number,
): Promise<Client | null> {
  try {
    return await connect({
      endpoints,
      name: 'chaos',
      timeouts: { call, connect: 2000, silence: 500 },
    });
  } catch (error) {
    if (error instanceof SeedraftError) return null;
    throw error;
  }
}

export const openNative: OpenStore = async (endpoints, timeout) => {
  const client = await tryConnect(endpoints(), timeout);
  if (client === null) return null;
  const kv = client.kv(NAMESPACE);
  return {
    get: async (key) => ((await answerOf(kv.get(key)))?.value ?? null) as string | null,
    put: async (key, value) => {
      await answerOf(kv.put(key, value));
    },
    cas: async (key, expected, value) => {
      const { status } = await answerOf(
        kv.cas(key, expected === null ? ['absent'] : ['value', expected], value),
      );
      return status === 'stored';
    },
    delete: async (key) => (await answerOf(kv.delete(key))) !== null,
    close: () => client.close({ within: 0 }),
  };
};

export async function answerOf<T>(answer: Promise<T>): Promise<T> {
  try {
    return await answer;
  } catch (error) {
    if (!(error instanceof SeedraftError)) throw error;
    throw new OperationError(error.outcome, error.message, error.code === 'TIMEOUT');
  }
}
