/** The key-value store and a table behind one interface. */
import { fileURLToPath } from 'node:url';
import { type ConnectOptions, connect } from 'seedraft/client';
import type { KvItem } from '../../../packages/kv/src/index.ts';
import documents from './documents.ts';

/** A value of null deletes the key. */
export type Change = [key: string, value: string | null];

export interface StoreClient {
  /** Makes all changes at once. */
  write(changes: Change[]): Promise<unknown>;
  scan(after: string, limit: number): Promise<readonly (readonly [key: string, value: string])[]>;
  close(): Promise<void>;
}

export interface Store {
  /** The file of the definition, if there is one. */
  readonly definition?: string;
  connect(options: ConnectOptions): Promise<StoreClient>;
  /** Reads each of these keys by itself, all in one query, which it sends with `send`. */
  read(keys: string[], send: (query: unknown) => Promise<unknown>): Promise<(string | null)[]>;
}

const keys: Store = {
  async connect(options) {
    const client = await connect(options);
    const kv = client.kv();
    return {
      write: (changes) =>
        kv.transact(
          [],
          changes.map(([key, value]) => (value === null ? ['delete', key] : ['put', key, value])),
        ),
      scan: async (after, limit) =>
        (await kv.scan('', { after, limit })).items.map(({ key, value }) => [key, value as string]),
      close: () => client.close({ within: 0 }),
    };
  },
  async read(names, send) {
    const { items } = (await send(['getMany', 'default', names])) as { items: (KvItem | null)[] };
    return items.map((item) => item && (item.value as string));
  },
};

const tables: Store = {
  definition: fileURLToPath(new URL('documents.js', import.meta.url)),
  async connect(options) {
    const client = await connect({ ...options, machine: documents });
    return {
      write: (changes) => client.commands.write(changes),
      scan: (after, limit) => client.queries.scan({ after, limit }),
      close: () => client.close({ within: 0 }),
    };
  },
  read: (names, send) => documents.calls({ command: send, query: send }).queries.read(names),
};

export const STORES: Readonly<Record<string, Store>> = { keys, tables };
