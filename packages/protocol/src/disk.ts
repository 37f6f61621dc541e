/** A member's data directory: the protocol's records, and what the driver must remember. */

import { randomBytes } from 'node:crypto';
import { frozen, lossLimitOf, roleOf } from '../../../sim/src/index.ts';
import { decodeOrThrow, encode } from '../../codec/src/index.ts';
import { NodeStartError } from '../../server/src/index.ts';
import { type OpenRecords, openRecords, type RecordChange } from '../../store/src/level/index.ts';
import type { Settings } from './options.ts';

/** The keys of the protocol's records get this prefix, which no key of `Metadata` has. */
const PREFIX = '/';

export interface Metadata {
  readonly identity: {
    readonly from: string;
    readonly cluster: string;
    readonly incarnation: string;
  };
  /** The incarnation with which each other member was last seen. */
  readonly peers: Readonly<Record<string, string>>;
  /** The end of the reserved part of the counter in `Ids`. */
  readonly ids: number;
  /** The member's clock at its last write. */
  readonly at: number;
}

export class Disk {
  readonly #store: OpenRecords['store'];
  metadata: Metadata;

  constructor(store: OpenRecords['store'], metadata: Metadata) {
    this.#store = store;
    this.metadata = metadata;
  }

  /** Resolves when this write and all earlier ones are durable. */
  write(
    metadata: Partial<Metadata>,
    records: Readonly<Record<string, unknown>> = {},
  ): Promise<void> {
    this.metadata = { ...this.metadata, ...metadata };
    const changesOf = (values: object, prefix: string): RecordChange[] =>
      Object.entries(values).map(([key, value]) => [
        prefix + key,
        value === null ? null : encode(value),
      ]);
    return this.#store.write([...changesOf(metadata, ''), ...changesOf(records, PREFIX)]);
  }

  close(): Promise<void> {
    return this.#store.close();
  }
}

export interface OpenDisk {
  readonly disk: Disk;
  readonly records: ReadonlyMap<string, unknown>;
}

/** Opens the member's data directory, or throws NodeStartError if it cannot be used. */
export async function openDisk(settings: Settings): Promise<OpenDisk> {
  const { protocol, roster, name, data, bootstrap, log } = settings;
  const opened = await openRecords(data, bootstrap);
  if (opened.outcome === 'refused')
    throw new NodeStartError(opened.code, `${opened.sentence}.${remedyOf(opened.code, settings)}`);

  const records = new Map<string, unknown>();
  const found: Record<string, unknown> = {};
  for (const [key, bytes] of opened.records) {
    const value = frozen(decodeOrThrow(bytes));
    if (key.startsWith(PREFIX)) records.set(key.slice(PREFIX.length), value);
    else found[key] = value;
  }

  const cluster = `${protocol.name} (${roster.members.join(', ')})`;
  const fresh = { from: name, cluster, incarnation: randomBytes(16).toString('hex') };
  const disk = new Disk(opened.store, { identity: fresh, peers: {}, ids: 0, at: 0, ...found });
  const { identity } = disk.metadata;
  try {
    if (identity.from !== name || identity.cluster !== cluster)
      throw new NodeStartError(
        'IDENTITY_MISMATCH',
        `${data} belongs to ${identity.from} of ${identity.cluster}, not to ${name} of ${cluster}. Give this member its own directory.`,
      );
    await disk.write({ identity }).catch((cause: Error) => {
      throw new NodeStartError('STORE_FAILED', writeFailure(data, cause), { cause });
    });
  } catch (error) {
    await disk.close();
    throw error;
  }
  if (bootstrap && identity !== fresh)
    log(
      'warn',
      `${data} already holds this member: leave out bootstrap from now on, or the member would start empty if its directory were lost`,
    );
  return { disk, records };
}

export const writeFailure = (data: string, { message }: Error): string =>
  `A write to ${data} failed: ${message}. Check the disk and its free space, and start the member again.`;

function remedyOf(code: string, { protocol, roster, name }: Settings): string {
  if (code === 'DIRECTORY_EMPTY')
    return ' Is its volume mounted? For the first start, give bootstrap: true (--bootstrap).';
  if (code !== 'DIRECTORY_DAMAGED') return '';
  return lossLimitOf(protocol, roleOf(roster, name)) > 0
    ? ' Start the member on an empty directory with bootstrap: true (--bootstrap).'
    : ' Leave this member down, since the protocol is not declared to survive a lost disk. The member may start on an empty directory once the protocol sets mayLose and passes fuzzing.';
}
