/**
 * Encryption that a request demands by its headers, for buckets whose policy refuses requests
 * without them.
 */
import type { PutObjectCommandInput } from '@aws-sdk/client-s3';

export type Encryption = Pick<PutObjectCommandInput, 'ServerSideEncryption' | 'SSEKMSKeyId'>;

export const ENCRYPTION_FORM = 'AES256, aws:kms, or aws:kms=KEY with the id of a key';

/** Returns null for invalid text. Empty text gives no headers, so the bucket's default applies. */
export function parseEncryption(text: string): Encryption | null {
  if (text === '') return {};
  if (text === 'AES256') return { ServerSideEncryption: text };
  const key = /^aws:kms(?:=(\S+))?$/.exec(text);
  if (key === null) return null;
  return {
    ServerSideEncryption: 'aws:kms',
    ...(key[1] !== undefined && { SSEKMSKeyId: key[1] }),
  };
}
