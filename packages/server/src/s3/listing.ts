/** Pages through an S3 listing. It yields every key exactly once, or throws. */
import type { _Object, ListObjectsV2CommandInput } from '@aws-sdk/client-s3';
import { GarbledAnswer } from './answer.ts';
import { S3Failure } from './failure.ts';
import type { Transfer } from './transfer.ts';

export interface ListedObject {
  readonly key: string;
  readonly bytes: number;
  /** The modification time in ms since 1970, by the store's clock. */
  readonly modified: number;
  /** Changes when the object is written again; '' if the store provides none. */
  readonly tag: string;
  /** Whether the object is in cold storage, such as Glacier, and not known to be restored. */
  readonly isCold: boolean;
}

type Query = ListObjectsV2CommandInput & { readonly Prefix: string };

interface Page {
  readonly objects: readonly ListedObject[];
  readonly folders: readonly ListedObject[];
  readonly token: string;
  /** Whether more pages follow. `maybe` means that the store did not say. */
  readonly hasMore: 'yes' | 'maybe' | 'no';
}

const COLD_CLASSES = ['GLACIER', 'DEEP_ARCHIVE'];
/** Appended to a folder's name, this gives a string that sorts after all keys in the folder. */
const LAST_CHARACTER = '\u{10ffff}';

const isBefore = (a: string, b: string): boolean => Buffer.from(a).compare(Buffer.from(b)) < 0;

export async function* listing(
  transfer: Transfer,
  query: Query,
): AsyncGenerator<ListedObject, void> {
  const { Prefix: prefix, StartAfter: after = '' } = query;
  const seen = new Set<string>();
  const positions = new Set<string>();
  /**
   * The folders (without trailing slash) inside which paging resumed by key rather than by token.
   */
  const resumedIn = new Set<string>();
  let last = after;
  let emptyPages = 0;
  for (let position: Partial<Query> = {}; ;) {
    const page = await pageOf(transfer, { ...query, ...position });
    const known = seen.size;
    for (const object of [...page.objects, ...page.folders]) {
      const { key } = object;
      if (seen.has(key)) continue;
      seen.add(key);
      // A store that ignores StartAfter is slow, but not wrong.
      if (key.startsWith(prefix) && isBefore(after, key)) yield object;
    }
    if (page.hasMore === 'no') break;

    last = lastOf(page) ?? last;
    if (page.token !== '') position = { ...position, ContinuationToken: page.token };
    else {
      if (!isSorted(page.objects) || !isSorted(page.folders)) throw unsorted(transfer);
      position = { StartAfter: last };
      for (const { index } of last.matchAll(/\//g))
        if (index >= prefix.length) resumedIn.add(last.slice(0, index));
    }
    emptyPages = seen.size > known ? 0 : emptyPages + 1;
    const name = JSON.stringify(position);
    if (positions.has(name) || emptyPages > transfer.limits.emptyPages)
      throw incomplete(
        transfer,
        'without an end: it keeps announcing more objects, but returns no new ones',
      );
    positions.add(name);
  }
  for (const folder of resumedIn) await assertNoneSkipped(transfer, query, folder, seen);
}

function pageOf(transfer: Transfer, query: Query): Promise<Page> {
  const { client, sdk, isAws } = transfer.connection;
  // Ask only AWS for the restore status, since other stores may reject the unknown header.
  const input: Query = isAws ? { ...query, OptionalObjectAttributes: ['RestoreStatus'] } : query;
  return transfer.request(async (options) => {
    const output = await client.send(new sdk.ListObjectsV2Command(input), options);
    const { IsTruncated, KeyCount, Name, NextContinuationToken: token = '' } = output;
    const objects = (output.Contents ?? []).map(listedObject);
    const folders = (output.CommonPrefixes ?? []).map((one) => listedObject({ Key: one.Prefix }));
    // If the store omits IsTruncated, only an empty page proves that the listing has ended.
    const mayHaveMore = token !== '' || objects.length + folders.length > 0;
    if (!mayHaveMore && (IsTruncated ?? KeyCount ?? Name) === undefined)
      throw new GarbledAnswer('the response is not a listing');
    const hasMore = IsTruncated ? 'yes' : (IsTruncated ?? mayHaveMore) ? 'maybe' : 'no';
    return { objects, folders, token, hasMore };
  });
}

function listedObject(object: _Object): ListedObject {
  const { Key: key, Size: bytes = 0, ETag: tag = '', StorageClass = '', RestoreStatus } = object;
  if (!key) throw new GarbledAnswer('the response lists an object without a key');
  const isCold = COLD_CLASSES.includes(StorageClass) && !RestoreStatus?.RestoreExpiryDate;
  return { key, bytes, modified: object.LastModified?.getTime() ?? 0, tag, isCold };
}

/** The key after which the next page begins. */
function lastOf({ objects, folders }: Page): string | undefined {
  const key = objects.at(-1)?.key;
  const folder = folders.at(-1)?.key;
  return folder !== undefined && !isBefore(folder, key ?? '') ? folder + LAST_CHARACTER : key;
}

function isSorted(objects: readonly ListedObject[]): boolean {
  return objects.every(({ key }, at) => !isBefore(key, objects[at - 1]?.key ?? ''));
}

/**
 * Throws if paging may have skipped a key next to the folder `name`. A store that sorts by folder
 * lists `a/x` before `a-b`, but may omit `a-b` when asked for the keys after `a/x`.
 */
async function assertNoneSkipped(
  transfer: Transfer,
  { Bucket, StartAfter: after = '' }: Query,
  name: string,
  seen: ReadonlySet<string>,
): Promise<void> {
  const page = await pageOf(transfer, { Bucket, Prefix: name, Delimiter: '/' });
  const keys = [...page.objects, ...page.folders].map(({ key }) => key);
  const folder = `${name}/`;
  const isSkipped = (key: string): boolean =>
    isBefore(after, key) && isBefore(key, folder) && ![...seen].some((one) => one.startsWith(key));
  // The store evidently sorts by bytes if the page has a key after the folder, or ends before it.
  const showsOrder = keys.some((key) => isBefore(folder, key) || !keys.includes(folder));
  const mayHideOne = page.hasMore === 'yes' && !showsOrder;
  if (mayHideOne || keys.some(isSkipped)) throw unsorted(transfer);
}

function unsorted(transfer: Transfer): S3Failure {
  return incomplete(
    transfer,
    'only in part: it gives no continuation token, and may not sort by key',
  );
}

function incomplete({ connection, url }: Transfer, how: string): S3Failure {
  const remedy = 'Update the store, or copy the objects to one that supports ListObjectsV2';
  return new S3Failure('S3_FAILED', `${connection.where} lists ${url} ${how}. ${remedy}`);
}
