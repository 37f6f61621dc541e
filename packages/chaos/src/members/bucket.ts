/** The object store for the members' backups. s3-client.ts is its client. */
import { serveCalls } from './json-calls.ts';
import { BUCKET } from './ports.ts';

export interface StoredObject {
  readonly Key: string;
  readonly Metadata: Readonly<Record<string, string>>;
  readonly base64: string;
  readonly Size: number;
  readonly writer: string;
  readonly modified: number;
}

export const objects = new Map<string, StoredObject>();
/** The member that made each upload so far. */
export const uploads: string[] = [];

export function serveBucket(): void {
  serveCalls(BUCKET.port, {
    list: (prefix: string) =>
      [...objects.values()]
        .filter(({ Key }) => Key.startsWith(prefix))
        .map(({ Key, Size, modified }) => ({ Key, Size, modified })),
    get: (key: string) => objects.get(key),
    put: (object: StoredObject) => {
      objects.set(object.Key, { ...object, modified: Date.now() });
      uploads.push(object.writer);
    },
    delete: (key: string) => objects.delete(key),
  });
}
