/** The registry behind a thread's `URL.createObjectURL`. Its URLs are derived from the seed. */
import { invalidType } from '../kernel/errors.ts';
import type { ThreadHost } from './thread-host.ts';

const blobs = new WeakMap<ThreadHost, Map<string, Blob>>();

export function createObjectUrl(host: ThreadHost, blob: unknown): string {
  if (!(blob instanceof Blob)) throw invalidType('obj', 'an instance of Blob', blob);
  const { randomUUID } = host.builtin('crypto') as typeof import('node:crypto');
  const url = `blob:nodedata:${randomUUID()}`;
  blobs.set(host, (blobs.get(host) ?? new Map()).set(url, blob));
  return url;
}

export function resolveObjectUrl(host: ThreadHost, url: unknown): Blob | undefined {
  const blob = blobs.get(host)?.get(String(url));
  return blob?.slice(0, blob.size, blob.type);
}

export function revokeObjectUrl(host: ThreadHost, url: unknown): void {
  blobs.get(host)?.delete(String(url));
}
