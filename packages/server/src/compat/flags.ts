/** Parsing that the imitated command lines share. */
import { createHash } from 'node:crypto';
import { type Address, parseAddress } from '../../../node/src/index.ts';
import { UsageError } from '../../../support/src/index.ts';
import type { Launch } from './launch.ts';

export function addressOf(flag: string, text: string): Address {
  const address = parseAddress(text);
  if (address !== null && address.port > 0) return address;
  throw new UsageError(`${flag} ${text}: write host:port, such as 127.0.0.1:9001.`);
}

/** A short hash, for cluster ids. */
export function digestOf(texts: readonly string[]): string {
  return createHash('sha256').update(texts.join('\n')).digest('hex').slice(0, 16);
}

export function logLevelOf(text: string | undefined): Launch['logLevel'] {
  switch (text?.toLowerCase()) {
    case 'debug':
    case 'trace':
      return 'debug';
    case 'warning':
    case 'warn':
      return 'warn';
    case 'error':
    case 'critical':
    case 'fatal':
      return 'error';
    default:
      return 'info';
  }
}
