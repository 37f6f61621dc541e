/**
 * The identity of a data directory, in the file IDENTITY. It is written once, with the directory.
 * It holds a record (record.ts) in two copies on separate pages, so that one damaged page loses
 * nothing.
 */
import path from 'node:path';
import type { MemberId } from '../../../core/src/index.ts';
import { field } from '../../../wire/src/index.ts';
import { encodeRecord, openRecord } from '../format/record.ts';
import { readWhole } from '../leveldb-reader/directory.ts';
import { type DurableFiles, RealDirectory } from './files.ts';

/** The identity of a data directory. */
export interface Identity {
  readonly clusterId: string;
  /** The member's id, or 0 while it is joining. */
  readonly id: MemberId;
  /** 32 random hex digits, new for each directory. */
  readonly incarnation: string;
  readonly name: string;
}

export const IDENTITY_FILE = 'IDENTITY';
const PAGE_BYTES = 4096;

export type ReadIdentity =
  /** `isWhole`: both copies can be read. */
  | { readonly status: 'intact'; readonly identity: Identity; readonly isWhole: boolean }
  | { readonly status: 'newer'; readonly version: number }
  | { readonly status: 'damaged' | 'missing' };

/** Two copies, each with length (4 bytes, little-endian), record, and zeros up to a full page. */
export function encodeIdentity(identity: Identity): Uint8Array {
  const { clusterId, id, incarnation, name } = identity;
  const record = encodeRecord('identity', [clusterId, id, incarnation, name]);
  const half = Math.ceil((4 + record.length) / PAGE_BYTES) * PAGE_BYTES;
  const bytes = new Uint8Array(2 * half);
  const view = new DataView(bytes.buffer);
  for (const at of [0, half]) {
    view.setUint32(at, record.length, true);
    bytes.set(record, at + 4);
  }
  return bytes;
}

export function readIdentity(directory: string): ReadIdentity {
  const files = new RealDirectory(directory);
  if (!files.list().includes(IDENTITY_FILE)) return { status: 'missing' };
  const { bytes } = readWhole(files, IDENTITY_FILE);
  const copies = [openCopy(bytes, 0), openCopy(bytes, bytes.length >>> 1)];

  const newer = copies.find((copy) => copy.status === 'newer');
  if (newer !== undefined) return newer;
  const intact = copies.filter((copy) => copy.status === 'intact');
  const [first] = intact;
  return first === undefined
    ? { status: 'damaged' }
    : { ...first, isWhole: intact.length === copies.length };
}

export function writeIdentity(files: DurableFiles, directory: string, identity: Identity): void {
  files.write(path.join(directory, IDENTITY_FILE), encodeIdentity(identity));
}

/** Writes both copies again. */
export function repairIdentity(files: DurableFiles, directory: string, identity: Identity): void {
  const temporary = path.join(directory, `${IDENTITY_FILE}.new`);
  files.write(temporary, encodeIdentity(identity));
  files.rename(temporary, path.join(directory, IDENTITY_FILE));
}

function openCopy(bytes: Uint8Array, at: number): ReadIdentity {
  if (bytes.length < at + 4) return { status: 'damaged' };
  const length = new DataView(bytes.buffer, bytes.byteOffset).getUint32(at, true);
  if (length > bytes.length - at - 4) return { status: 'damaged' };

  const opened = openRecord('identity', bytes.subarray(at + 4, at + 4 + length));
  if (opened.status === 'newer') return { status: 'newer', version: opened.version };
  if (opened.status === 'damaged') return { status: 'damaged' };

  const identity = field.readOrNull(() => {
    const [clusterId, id, incarnation, name] = field.tuple(opened.body, 4);
    return {
      clusterId: field.text(clusterId),
      id: field.natural(id),
      incarnation: field.text(incarnation),
      name: field.text(name),
    };
  });
  return identity === null ? { status: 'damaged' } : { status: 'intact', identity, isWhole: true };
}
